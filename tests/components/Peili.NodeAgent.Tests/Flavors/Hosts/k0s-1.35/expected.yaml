flavor: k0s
containerd: 1.7.34
verdict: NeedsConfiguration
findings: [ConfigPathUnset]
remedy: Create /etc/k0s/containerd.d/cri-registry.toml
