flavor: talos
containerd: 2.3.3
verdict: NeedsConfiguration
findings: [HostsDirectoryOwned]
remedy: add it as a mirror to the machine configuration
