flavor: kubeadm
containerd: 2.2.0
verdict: Compatible
findings: []
