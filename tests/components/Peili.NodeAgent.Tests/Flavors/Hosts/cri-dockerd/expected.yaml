flavor: cri-dockerd
verdict: Unsupported
findings: [RuntimeNotContainerd]
remedy: Switch the node to containerd
