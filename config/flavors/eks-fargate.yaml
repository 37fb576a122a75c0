name: eks-fargate
title: 'EKS Fargate'
priority: 128
node:
- 'label:eks.amazonaws.com/compute-type': '^fargate$'
paths: {}
remediation:
  edits: None
  why: 'Fargate has no nodes that can be configured.'
verdict: Unsupported
why: 'Fargate does not run DaemonSets.'
registryAuth: none
podSecurity: 'Not enforced by default. On hardened clusters, the namespace needs the level privileged.'
steps:
- finding: AgentNotAdmitted
  text: 'Exclude these nodes from the RegistryMirror.'
confidence: Unconfirmed
sources:
- https://docs.aws.amazon.com/eks/latest/userguide/fargate.html
