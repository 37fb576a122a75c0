flavor: talos
containerd: 2.2.4
verdict: NeedsConfiguration
findings: [HostsDirectoryOwned]
remedy: Add the agent as a mirror to the machine configuration
