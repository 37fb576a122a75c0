flavor: eks-fargate
named: true
verdict: Unsupported
findings: [AgentNotAdmitted]
remedy: Exclude these nodes
