flavor: cri-o
verdict: Unsupported
findings: [RuntimeNotContainerd]
remedy: Exclude these nodes
