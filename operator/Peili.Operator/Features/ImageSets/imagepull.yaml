# Has a kubelet pull images. A container needs nothing of its image and runs none of its code: its program comes from the volume and exits at once.
apiVersion: v1
kind: Pod
spec:
  restartPolicy: Never
  activeDeadlineSeconds: 21600
  terminationGracePeriodSeconds: 0
  hostNetwork: true
  serviceAccountName: peili-agent
  automountServiceAccountToken: false
  enableServiceLinks: false
  tolerations:
  - {operator: Exists}
  containers:
  - command: [/peili-pull/exit]
    workingDir: /
    # Used only where the cluster rejects a pod without resources.
    resources:
      requests: {cpu: 1m, memory: 4Mi}
      limits: {cpu: 100m, memory: 32Mi}
    securityContext:
      runAsUser: 65532
      runAsGroup: 65532
      runAsNonRoot: true
      allowPrivilegeEscalation: false
      readOnlyRootFilesystem: true
      capabilities: {drop: [ALL]}
    volumeMounts:
    - {name: program, mountPath: /peili-pull, readOnly: true}
  volumes:
  - name: program
    configMap: {name: peili-pull, defaultMode: 0555}
