flavor: kubeadm
containerd: 1.7.28
verdict: NeedsConfiguration
findings: [ConfigPathUnset, CriDisabled]
remedy: Remove the CRI plugin from disabled_plugins
