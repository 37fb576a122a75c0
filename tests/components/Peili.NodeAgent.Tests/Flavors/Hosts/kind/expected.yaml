flavor: kind
containerd: 2.3.4
verdict: Compatible
findings: []
