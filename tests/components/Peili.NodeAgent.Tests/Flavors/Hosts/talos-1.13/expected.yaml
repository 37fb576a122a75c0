flavor: talos
containerd: 2.2.7
verdict: NeedsConfiguration
findings: [HostsDirectoryOwned]
remedy: add it as a mirror to the machine configuration
