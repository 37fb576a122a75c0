flavor: eks-al2023
containerd: 2.2.4
verdict: Compatible
findings: []
