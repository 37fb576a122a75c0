# For the operator's pods and Helm's Jobs. All other pods of Peili are on the host's network, which no NetworkPolicy is about.
# In: probes and metrics. Out: DNS, the API server and the agents, whose addresses and ports are not known beforehand.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: peili-operator
  namespace: peili-system
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: peili
      app.kubernetes.io/part-of: peili
  policyTypes: [Ingress, Egress]
  ingress:
  - ports:
    - port: health
    - port: metrics
  egress:
  - {}
