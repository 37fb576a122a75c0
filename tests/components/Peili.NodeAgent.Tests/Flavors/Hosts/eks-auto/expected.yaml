flavor: eks-auto
named: true
verdict: Unsupported
findings: [AgentNotAdmitted]
remedy: Use a managed node group
