apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: peili
  namespace: flux-system
spec:
  interval: 10m
  timeout: 15m
  chartRef: {kind: OCIRepository, name: peili}
  releaseName: peili
  targetNamespace: peili-system
  storageNamespace: peili-system # the Job that uninstalls looks for Helm's record there
  # Flux retries nothing by default. These retries keep the release, so the agents go on running.
  install: {createNamespace: true, strategy: {name: RetryOnFailure}}
  upgrade: {strategy: {name: RetryOnFailure}}
  driftDetection: {mode: enabled}
  values:
    metrics: # needs the Prometheus Operator; remove it if you have none
      serviceMonitor: {enabled: true}
      prometheusRules: {enabled: true}
      dashboards: {enabled: true}
