apiVersion: peili.dev/v1alpha1
kind: RegistryMirror
metadata:
  name: default
spec:
  mode: Inspect # change it to Mirror when kubectl get nodemirrorstatus looks right
  metrics: {mode: Node} # lets Prometheus scrape the agents
