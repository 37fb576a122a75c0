flavor: kubeadm
containerd: 1.7.28
verdict: NeedsConfiguration
findings: [ConfigPathUnset]
remedy: Set config_path to "/etc/containerd/certs.d" in /etc/containerd/config.toml
