# EKS with Amazon Linux 2023. Its containerd discards unpacked layers. The agents keep them, without a restart.
apiVersion: peili.dev/v1alpha1
kind: RegistryMirror
metadata:
  name: default
spec:
  nodeSelector:
    eks.amazonaws.com/nodegroup: general
  filters:
  - ^[0-9]+\.dkr\.ecr\.[^/]+/secret/ # never shared with other nodes
  keepLayers:
    maxPercent: 20 # of the disk; the default is 10, and the layers of ImageSets do not count
  updateStrategy:
    maxUnavailable: 20%
