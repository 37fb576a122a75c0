flavor: gke
containerd: 2.1.5
verdict: Compatible
findings: []
