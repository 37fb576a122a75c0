name: Bug report
description: Something does not work, or Peili reports something that is not true.
body:
- type: markdown
  attributes:
    value: Do not report a vulnerability here. Use **Report a vulnerability** in the tab **Security**.
- type: textarea
  id: problem
  attributes:
    label: What happened?
    description: Include the commands that you ran, their output, and what you expected.
  validations:
    required: true
- type: input
  id: platform
  attributes:
    label: Versions and platform
    description: Peili, Kubernetes and containerd, the distribution, and how you installed Peili.
  validations:
    required: true
- type: textarea
  id: bundle
  attributes:
    label: Support archive
    description: >-
      Run `kubectl peili bundle`, and attach the archive. It contains Peili's resources, events and logs, and the reports of up to
      20 agents. It reads no Secrets, and removes anything that looks like a credential.
      **Addresses and the names of images, nodes and registries remain, and this issue is public: read the archive first.**
      Without Kubernetes, paste the output of `peili-agent check` and `peili-agent status`.
