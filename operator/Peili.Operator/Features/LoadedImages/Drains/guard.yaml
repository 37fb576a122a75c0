# Gives a drain something to evict on a node with loaded images, because drains skip the agent's pod. Its program only sleeps.
# The operator fills in names, node, image and the two durations.
apiVersion: v1
kind: Pod
spec:
  restartPolicy: Always
  terminationGracePeriodSeconds: 0
  hostNetwork: true
  serviceAccountName: peili-agent
  automountServiceAccountToken: false
  enableServiceLinks: false
  tolerations:
  # A pod with nodeName needs no toleration of NoSchedule, and Karpenter would not wait for one that has it.
  # kubelet enforces activeDeadlineSeconds. On a node that is down, tolerationSeconds ends the pod instead.
  - {operator: Exists, effect: NoExecute}
  securityContext:
    seccompProfile: {type: RuntimeDefault}
  containers:
  - name: guard
    imagePullPolicy: IfNotPresent
    command: [/peili-guard/sleep]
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
    - {name: program, mountPath: /peili-guard, readOnly: true}
  volumes:
  - name: program
    configMap: {name: peili-guard, defaultMode: 0555}
