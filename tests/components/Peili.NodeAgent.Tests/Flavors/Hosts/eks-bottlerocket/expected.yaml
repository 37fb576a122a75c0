flavor: eks-bottlerocket
containerd: 2.2.4
verdict: NeedsConfiguration
findings: [HostsDirectoryOwned]
remedy: Add this mirror to the user data
