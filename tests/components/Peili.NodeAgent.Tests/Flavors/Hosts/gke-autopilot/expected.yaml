flavor: gke-autopilot
named: true
verdict: Unsupported
findings: [AgentNotAdmitted]
remedy: Use a Standard cluster
