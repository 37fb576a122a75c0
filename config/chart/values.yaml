# Made by `make chart` from the kustomizations below config; do not edit. values.schema.json has the type of each value.

# RegistryMirrors to create, as a map from name to spec, such as `default: {}`. docs/reference/api.md lists the fields.
registryMirrors: {}

# Number of replicas of the operator. One of them is the leader.
replicas: 2

# Registry of the images peili-operator and peili-agent, such as `registry.example/team`. Without it, import them into every node.
imageRegistry: ""

image:
  # Image of the operator. Another value than the default overrides imageRegistry.
  repository: placeholder.peili.invalid/peili-operator
  # Tag of the image. Defaults to the appVersion of the chart.
  tag: ""
  # Digest of the image, such as sha256:.... Can be combined with the tag.
  digest: ""
  # Pull policy of the image. Defaults to IfNotPresent, or to Never for a repository under placeholder.peili.invalid.
  pullPolicy: ""

agentImage:
  # Image of the agents, for RegistryMirrors without spec.agent.image. Another value than the default overrides imageRegistry.
  repository: placeholder.peili.invalid/peili-agent
  # Tag of the image. Defaults to the appVersion of the chart.
  tag: ""
  # Digest of the image, such as sha256:.... Can be combined with the tag.
  digest: ""

# Secrets in the release's namespace for pulling the images of operator and agents, such as `[{name: login}]`.
imagePullSecrets: []

# Log level of the operator. Defaults to Information.
logLevel: ""

# Log format of the operator. Defaults to logfmt.
logFormat: ""

# Key of one more startup taint that your nodes register with. The operator tolerates and removes it. First read the warning in
# docs/configure.md#startup-taint.
startupTaint: ""

# Maximum rate of the operator's writes to the API server. 0 selects the default of 20.
writesPerSecond: 0

leaderElection:
  # Time until a standby replaces a silent leader. Defaults to 15s.
  leaseDuration: ""
  # Time for which the leader retries a renewal. Defaults to 10s.
  renewDeadline: ""
  # Time between attempts to acquire or renew the Lease. Defaults to 2s.
  retryPeriod: ""

crds:
  # Whether the chart installs the definitions of RegistryMirror, ImageSet, LoadedImage and NodeMirrorStatus. They remain after `helm
  # uninstall`, and if you set this to false later.
  install: true

workloads:
  # Whether the operator may read pods, Deployments, StatefulSets, DaemonSets and CronJobs in all namespaces. ImageSets with spec.workloads
  # require it.
  enabled: false

# Resource requests and limits of the operator.
resources:
  requests:
    cpu: "10m"
    memory: "64Mi"
  limits:
    cpu: "500m"
    memory: "256Mi"

# Node selector of the operator's pods.
nodeSelector:
  kubernetes.io/os: linux

# Tolerations of the operator's pods. Keep peili.dev/agent-not-ready, because only the operator removes this taint.
tolerations:
- key: peili.dev/agent-not-ready
  operator: Exists
- key: startup-taint.cluster-autoscaler.kubernetes.io/peili-agent-not-ready
  operator: Exists
- key: node-role.kubernetes.io/control-plane
  operator: Exists
- key: node-role.kubernetes.io/master
  operator: Exists

# Affinity of the operator's pods. The Jobs get its node affinity. Both always require amd64 or arm64.
affinity:
  podAntiAffinity:
    preferredDuringSchedulingIgnoredDuringExecution:
    - weight: 100
      podAffinityTerm:
        topologyKey: kubernetes.io/hostname
        labelSelector:
          matchLabels:
            app.kubernetes.io/name: peili
            app.kubernetes.io/component: operator

# Topology spread constraints of the operator's pods.
topologySpreadConstraints:
- maxSkew: 1
  topologyKey: topology.kubernetes.io/zone
  whenUnsatisfiable: ScheduleAnyway
  labelSelector:
    matchLabels:
      app.kubernetes.io/name: peili
      app.kubernetes.io/component: operator

# PriorityClass of the operator's pods.
priorityClassName: system-cluster-critical

# Additional labels of the operator's pods and the Jobs. The defaults opt out of service meshes.
podLabels:
  sidecar.istio.io/inject: "false"
  istio.io/dataplane-mode: none
  kuma.io/sidecar-injection: disabled

# Additional annotations of the same pods.
podAnnotations:
  linkerd.io/inject: disabled
  consul.hashicorp.com/connect-inject: "false"

# Additional labels of all objects.
commonLabels: {}

# Additional annotations of all objects.
commonAnnotations: {}

networkPolicy:
  # Whether to create a NetworkPolicy for the operator's pods and the Jobs. It allows probes and metrics as ingress, and all egress.
  enabled: true

podDisruptionBudget:
  # Whether to create a PodDisruptionBudget for the operator.
  enabled: true
  # Maximum number or percentage of the operator's pods that can be evicted at the same time.
  maxUnavailable: 1

metrics:
  serviceMonitor:
    # Whether to create ServiceMonitors for the operator and for the agents of RegistryMirrors with metrics.mode Node. Requires the Prometheus
    # Operator.
    enabled: false
    # Scrape interval.
    interval: "30s"
    # Labels that your Prometheus uses to select ServiceMonitors.
    labels: {}
  prometheusRules:
    # Whether to create a PrometheusRule with the alerts. docs/reference/alerts.md has a runbook for each. Requires the Prometheus Operator.
    enabled: false
    # Labels that your Prometheus uses to select PrometheusRules.
    labels: {}
  dashboards:
    # Whether to create a ConfigMap with the two dashboards for Grafana's sidecar.
    enabled: false
    # Labels of that ConfigMap besides grafana_dashboard.
    labels: {}

uninstall:
  # Whether the chart has the Job that deletes every RegistryMirror before `helm uninstall` removes the rest. Set it to false for Argo CD,
  # which would run that Job too.
  hook: true
  # Timeout for restoring the nodes during `helm uninstall`, such as 10m. The --timeout of helm must be longer.
  timeout: "10m"
