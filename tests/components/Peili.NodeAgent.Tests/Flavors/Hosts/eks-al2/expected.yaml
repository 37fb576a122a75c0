flavor: eks-al2
containerd: 1.7.34
verdict: Compatible
findings: []
