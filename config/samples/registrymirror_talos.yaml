# Only for Talos nodes that report HostsDirectoryOwned. Add the mirror to their machine configuration first (talosctl patch):
#
#   machine:
#     registries:
#       mirrors:
#         "*":
#           endpoints: ["http://127.0.0.1:29950"]
#
# Talos enforces the Pod Security level baseline. The operator sets the level of its own namespace to privileged.
apiVersion: peili.dev/v1alpha1
kind: RegistryMirror
metadata:
  name: talos
spec:
  podSecurity: Apply
  ports:
    registry: 29950 # as in the machine configuration
  containerd:
    remediation: "Off" # the files on the node are read-only
