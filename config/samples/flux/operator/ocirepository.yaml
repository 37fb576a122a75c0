apiVersion: source.toolkit.fluxcd.io/v1
kind: OCIRepository
metadata:
  name: peili
  namespace: flux-system
spec:
  interval: 1h
  url: oci://registry.example/team/charts/peili # as make publish prints it
  ref: {tag: 0.10.0}
  layerSelector:
    mediaType: application/vnd.cncf.helm.chart.content.v1.tar+gzip
    operation: copy
  # secretRef: {name: registry-login} # a Secret of type docker-registry, if the registry needs a login
