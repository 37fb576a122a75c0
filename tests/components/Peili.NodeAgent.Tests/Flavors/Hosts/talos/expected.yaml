flavor: talos
containerd: 2.2.4
verdict: NeedsConfiguration
findings: [HostsDirectoryOwned]
remedy: add it as a mirror to the machine configuration
