flavor: rke2
containerd: v2.1.5-k3s1
verdict: Compatible
findings: []
