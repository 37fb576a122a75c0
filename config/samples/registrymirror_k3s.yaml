# k3s. The paths of its containerd are detected. Disable the embedded registry mirror of k3s first (embedded-registry: false), because it writes the same hosts.toml files.
# At each start, k3s rewrites the hosts.toml files of the registries in registries.yaml. The agent then adds itself again.
#
# A mirror for every registry in /etc/rancher/k3s/registries.yaml, such as
#   mirrors:
#     "*":
#       endpoint: ["http://10.0.0.10:5000"]
# is still used for the registries below, after the agent.
apiVersion: peili.dev/v1alpha1
kind: RegistryMirror
metadata:
  name: default
spec:
  registries:
  - docker.io
  - registry.k8s.io
  - quay.io
  agent:
    resources:
      limits:
        memory: 128Mi # edge nodes are small
