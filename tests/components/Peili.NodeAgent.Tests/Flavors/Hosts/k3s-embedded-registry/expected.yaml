flavor: k3s
containerd: v2.1.5-k3s1
verdict: NeedsConfiguration
findings: [EmbeddedRegistry]
remedy: Disable embedded-registry
