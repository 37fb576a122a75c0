flavor: eks-al2023
containerd: 2.2.4
verdict: NeedsConfiguration
findings: [LazySnapshotter]
remedy: Disable the feature gate FastImagePull
