# The agents of one RegistryMirror on the nodes of one flavor. The operator fills in names, image, arguments, host paths, resources and tolerations.
apiVersion: apps/v1
kind: DaemonSet
spec:
  revisionHistoryLimit: 3
  updateStrategy:
    type: RollingUpdate
  template:
    metadata:
      annotations:
        kubectl.kubernetes.io/default-container: agent
        # The agent serves its node's images until the node is gone, and may have the last copy of one.
        cluster-autoscaler.kubernetes.io/enable-ds-eviction: "false"
    spec:
      # The agent must serve before any network plugin is up.
      hostNetwork: true
      # To see which configuration file containerd was started with. Whoever has its socket can do anything on the host already.
      hostPID: true
      dnsPolicy: ClusterFirstWithHostNet
      serviceAccountName: peili-agent
      # Agents have no business with the API server.
      automountServiceAccountToken: false
      enableServiceLinks: false
      # Running transfers have 60 seconds.
      terminationGracePeriodSeconds: 75
      securityContext:
        seccompProfile: {type: RuntimeDefault}
        seLinuxOptions: {type: spc_t}
      containers:
      - name: agent
        imagePullPolicy: IfNotPresent
        # NodeMirrorStatus reports why an agent cannot start.
        terminationMessagePolicy: FallbackToLogsOnError
        securityContext:
          # containerd's socket and content store are root's.
          runAsUser: 0
          runAsGroup: 0
          readOnlyRootFilesystem: true
          allowPrivilegeEscalation: false
          capabilities: {drop: [ALL]}
        env:
        - name: PEILI_NODE_NAME
          valueFrom: {fieldRef: {fieldPath: spec.nodeName}}
        - name: PEILI_ADVERTISE_ADDRESS
          valueFrom: {fieldRef: {fieldPath: status.hostIP}}
        # On a node that starts many pods at once the agent may need longer than the liveness probe allows a running one.
        startupProbe:
          httpGet: {host: 127.0.0.1, path: /livez, scheme: HTTP}
          periodSeconds: 1
          timeoutSeconds: 5
          failureThreshold: 60
        # A hung agent must be killed within 15 s: containerd would wait for it for minutes. It hears no SIGTERM, so the pod's grace period would only be waited out.
        livenessProbe:
          httpGet: {host: 127.0.0.1, path: /livez, scheme: HTTP}
          periodSeconds: 4
          timeoutSeconds: 1
          failureThreshold: 3
          terminationGracePeriodSeconds: 1
        readinessProbe:
          httpGet: {host: 127.0.0.1, path: /readyz, scheme: HTTP}
          periodSeconds: 2
          timeoutSeconds: 2
          failureThreshold: 3
        volumeMounts:
        - {name: tmp, mountPath: /tmp}
        - {name: tls, mountPath: /etc/peili/tls, readOnly: true}
        - {name: seeds, mountPath: /etc/peili/seeds, readOnly: true}
        - {name: config, mountPath: /etc/peili/config, readOnly: true}
        - {name: state, mountPath: /var/lib/peili}
        - {name: node-hosts, mountPath: /host/etc/hosts, readOnly: true}
        - {name: node-resolver, mountPath: /host/etc/resolv.conf, readOnly: true}
      volumes:
      - name: tmp
        emptyDir: {sizeLimit: 16Mi}
      # As directories, not single files: only so does a rotation reach a running agent.
      - name: tls
        secret: {secretName: peili-agent, defaultMode: 0400}
      - name: seeds
        configMap: {name: peili-seeds}
      # The agent resolves the names of registries as containerd does. The rest of /etc has the control plane's keys.
      - name: node-hosts
        hostPath: {path: /etc/hosts, type: File}
      - name: node-resolver
        hostPath: {path: /etc/resolv.conf, type: File}
      - name: state
        hostPath: {path: /var/lib/peili, type: DirectoryOrCreate}
