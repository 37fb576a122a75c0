flavor: k0s
containerd: 2.3.4
verdict: NeedsConfiguration
findings: [ConfigPathList]
remedy: Create /etc/k0s/containerd.d/cri-registry.toml
