# Runs a command of peili-agent once on one node, as root of the host: `remediate` edits containerd's configuration and restarts its unit over D-Bus, `cleanup` restores its hosts files.
# The operator fills in names, node, image and arguments.
apiVersion: v1
kind: Pod
spec:
  restartPolicy: Never
  activeDeadlineSeconds: 600
  hostPID: true
  hostNetwork: true
  serviceAccountName: peili-agent
  automountServiceAccountToken: false
  enableServiceLinks: false
  tolerations:
  - {operator: Exists}
  containers:
  - name: agent
    imagePullPolicy: IfNotPresent
    terminationMessagePolicy: FallbackToLogsOnError
    # Used only where the cluster rejects a pod without resources.
    resources:
      requests: {cpu: 20m, memory: 64Mi}
      limits: {cpu: 500m, memory: 256Mi}
    securityContext:
      privileged: true
      runAsUser: 0
      readOnlyRootFilesystem: true
    volumeMounts:
    - {name: host, mountPath: /host}
    - {name: tmp, mountPath: /tmp}
  volumes:
  - name: host
    hostPath: {path: /, type: Directory}
  - name: tmp
    emptyDir: {sizeLimit: 64Mi}
