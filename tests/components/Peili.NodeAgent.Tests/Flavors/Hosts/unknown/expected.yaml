flavor: unknown
containerd: 1.6.20~ds1
verdict: NeedsConfiguration
findings: [ConfigPathUnset]
remedy: Set config_path to "/etc/containerd/certs.d" in /etc/containerd/config.toml
