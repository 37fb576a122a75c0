# Gives `exec` a way to containerd on a node that can pull nothing. The container runs in any image that the node has, and runs none of that
# image's code: its program comes from a ConfigMap. PipePod.cs fills in names, node, image and socket.
apiVersion: v1
kind: Pod
metadata:
  labels:
    app.kubernetes.io/name: peili-pipe
    app.kubernetes.io/part-of: peili
spec:
  restartPolicy: Never
  activeDeadlineSeconds: 900
  terminationGracePeriodSeconds: 0
  # A new node may have no network plugin yet.
  hostNetwork: true
  automountServiceAccountToken: false
  enableServiceLinks: false
  tolerations:
  - {operator: Exists}
  securityContext:
    seccompProfile: {type: RuntimeDefault}
    seLinuxOptions: {type: spc_t}
  containers:
  - name: pipe
    imagePullPolicy: Never
    command: [/peili-pipe/pipe]
    workingDir: /peili-socket
    # Used only where the cluster rejects a pod without resources.
    resources:
      requests: {cpu: 10m, memory: 16Mi}
      limits: {cpu: 500m, memory: 64Mi}
    securityContext:
      # containerd's socket is root's.
      runAsUser: 0
      runAsGroup: 0
      readOnlyRootFilesystem: true
      allowPrivilegeEscalation: false
      capabilities: {drop: [ALL]}
    volumeMounts:
    - {name: program, mountPath: /peili-pipe, readOnly: true}
    - {name: socket, mountPath: /peili-socket/containerd.sock}
  volumes:
  - name: program
    configMap: {defaultMode: 0555}
  - name: socket
    hostPath: {type: Socket}
