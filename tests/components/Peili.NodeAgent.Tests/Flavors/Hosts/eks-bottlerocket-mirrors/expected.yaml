flavor: eks-bottlerocket
containerd: 2.2.4
verdict: Compatible
findings: []
