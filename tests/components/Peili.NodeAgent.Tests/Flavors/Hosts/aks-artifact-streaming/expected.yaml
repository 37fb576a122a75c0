flavor: aks
containerd: 2.3.3
verdict: NeedsConfiguration
findings: [LazySnapshotter]
remedy: Disable artifact streaming
