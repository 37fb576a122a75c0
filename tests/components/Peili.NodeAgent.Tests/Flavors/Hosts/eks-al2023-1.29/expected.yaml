flavor: eks-al2023
containerd: 1.7.34
verdict: Compatible
findings: []
