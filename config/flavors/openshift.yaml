name: openshift
title: 'OpenShift'
priority: 220
node:
- 'label:node.openshift.io/os_id': '.'
host:
- 'file:/etc/os-release': '^(ID|VARIANT_ID)="?(rhcos|coreos)"?$'
  'file:/etc/crio': ''
paths: {}
remediation:
  edits: None
  why: 'CRI-O pulls the images, and the node has no containerd.'
verdict: Unsupported
why: 'CRI-O pulls the images, not containerd, and stores them in another format (containers/storage).'
registryAuth: none
podSecurity: 'Security context constraints. The agent does not run on OpenShift.'
steps:
- finding: RuntimeNotContainerd
  text: 'Exclude these nodes from the RegistryMirror. OpenShift has its own mirror settings, ImageDigestMirrorSet and ImageTagMirrorSet.'
confidence: Documented
sources:
- https://docs.openshift.com/
