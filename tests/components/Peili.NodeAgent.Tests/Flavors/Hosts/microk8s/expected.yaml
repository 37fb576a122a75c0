flavor: microk8s
containerd: 2.2.3
verdict: Compatible
findings: []
