name: eks-al2023
title: 'EKS on Amazon Linux 2023'
priority: 122
node:
- 'kubeletVersion': '-eks-'
  'osImage': '^Amazon Linux 2023'
host:
- 'file:/etc/os-release': '^PRETTY_NAME="?Amazon Linux 2023'
  'file:/etc/eks': ''
paths:
  socket: /run/containerd/containerd.sock
  config: /etc/containerd/config.toml
  hosts: /etc/containerd/certs.d
  moreHosts: /etc/docker/certs.d
  root: /var/lib/containerd
  state: /run/containerd
  units: /etc/systemd/system
restart: 'systemctl restart containerd'
remediation:
  edits: Config
  units: [containerd.service]
  # nodeadm renders config.toml at each boot, from user data and from the files in this directory.
  bootFile: /etc/eks/nodeadm.d/90-peili.yaml
  bootSettings: /run/eks/nodeadm/config.json
bootstrap:
  edits: Hosts
  text: 'Add it to the user data as a MIME part of type text/x-shellscript. The AMI has the sandbox image. These nodes discard the
    layers of the agent''s image, so keep it with an ImageSet.'
verdict: Compatible
why: 'The agent keeps the layers that containerd would discard.'
registryAuth: header
podSecurity: 'Not enforced by default. On hardened clusters, the namespace needs the level privileged.'
steps:
# remediate writes this snippet to bootFile. No snippet has a version, because nodeadm would put that over the version of its template.
- findings: [LayersDiscarded, ConfigPathList]
  text: 'Add this to the user data (launch template, EC2NodeClass) or to /etc/eks/nodeadm.d. Use the plugin names cri.v1 only if your user data has them already: they make nodeadm ignore your settings under grpc.v1.cri. Change both settings together, because containerd ignores the list once it no longer discards layers.{remediate}'
  snippets:
  - config: 2
    text: |
      # For user data without the plugin names cri.v1, whatever version config.toml has.
      apiVersion: node.eks.aws/v1alpha1
      kind: NodeConfig
      spec:
        containerd:
          config: |
            [plugins."io.containerd.grpc.v1.cri".containerd]
              discard_unpacked_layers = false
            [plugins."io.containerd.grpc.v1.cri".registry]
              config_path = "{hosts}"
  - config: 3
    text: |
      # Only for user data that has the plugin names cri.v1 already.
      apiVersion: node.eks.aws/v1alpha1
      kind: NodeConfig
      spec:
        containerd:
          config: |
            [plugins."io.containerd.cri.v1.images"]
              discard_unpacked_layers = false
            [plugins."io.containerd.cri.v1.images".registry]
              config_path = "{hosts}"
- finding: ConfigPathUnset
  text: 'Set config_path to "{hosts}" in {config}. If the file has the table below, do not repeat its header. nodeadm writes that file at each boot, so also set config_path in the user data, under the plugin names that it has already. Then, one node at a time: {restart}.{remediate}'
  snippets:
  - config: 2
    text: |
      [plugins."io.containerd.grpc.v1.cri".registry]
        config_path = "{hosts}"
  - config: 3
    text: |
      [plugins."io.containerd.cri.v1.images".registry]
        config_path = "{hosts}"
- finding: LazySnapshotter
  text: 'Disable the feature gate FastImagePull. The SOCI snapshotter keeps no layers in the content store.'
# remediate writes this snippet, with its own number, to a file beside bootFile.
- finding: UnpackingInTurn
  text: 'Add this to the user data or to /etc/eks/nodeadm.d, with the number of spare processors.{remediate-unpacks}'
  snippet: |
    apiVersion: node.eks.aws/v1alpha1
    kind: NodeConfig
    spec:
      containerd:
        config: |
          [plugins."io.containerd.transfer.v1.local"]
            max_concurrent_unpacks = 4
- finding: UnpackingUnsafe
  text: 'Use a newer AMI, or remove max_concurrent_unpacks from the user data and from /etc/eks/nodeadm.d. Then replace the node, because images that it has unpacked may be wrong.'
confidence: SourceRead
sources:
- https://github.com/awslabs/amazon-eks-ami
- https://github.com/containerd/containerd/issues/12415
- https://github.com/containerd/containerd/issues/12636
- https://github.com/containerd/containerd/issues/12808
