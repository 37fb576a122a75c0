flavor: eks-bottlerocket
containerd: 2.1.6
verdict: NeedsConfiguration
findings: [ConfigPathUnset, LegacyMirrors]
remedy: Update to Bottlerocket 1.56 or later
