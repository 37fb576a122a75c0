# A patch of the machine configuration, only for Talos nodes that report HostsDirectoryOwned. Read docs/platforms.md first.
#   talosctl patch machineconfig --nodes NODE --patch @config/samples/talos_machine_patch.yaml
# The port is spec.ports.registry of the RegistryMirror.
machine:
  registries:
    mirrors:
      "*":
        endpoints: ["http://127.0.0.1:29950"]
