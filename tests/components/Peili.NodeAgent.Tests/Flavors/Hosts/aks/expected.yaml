flavor: aks
containerd: 2.3.3
verdict: Compatible
findings: []
