apiVersion: apps/v1
kind: Deployment
metadata:
  name: peili-operator
  namespace: peili-system
  labels:
    app.kubernetes.io/name: peili
    app.kubernetes.io/component: operator
    app.kubernetes.io/part-of: peili
spec:
  replicas: 2
  selector:
    matchLabels: &selector
      app.kubernetes.io/name: peili
      app.kubernetes.io/component: operator
  template:
    metadata:
      # No service mesh: the operator has its own TLS to agents on the host's network, and a sidecar keeps Helm's Jobs from completing.
      labels:
        app.kubernetes.io/name: peili
        app.kubernetes.io/component: operator
        app.kubernetes.io/part-of: peili
        sidecar.istio.io/inject: "false"
        istio.io/dataplane-mode: none
        kuma.io/sidecar-injection: disabled
      annotations:
        kubectl.kubernetes.io/default-container: operator
        linkerd.io/inject: disabled
        consul.hashicorp.com/connect-inject: "false"
    spec:
      serviceAccountName: peili-operator
      priorityClassName: system-cluster-critical
      # Longer than a pass of its workers takes; the Lease is given back then.
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
      - name: operator
        image: placeholder.peili.invalid/peili-operator:0.10.0
        imagePullPolicy: IfNotPresent
        terminationMessagePolicy: FallbackToLogsOnError
        args: [run]
        env:
        - name: PEILI_AGENT_IMAGE
          value: placeholder.peili.invalid/peili-agent:0.10.0
        - name: POD_NAME
          valueFrom:
            fieldRef:
              fieldPath: metadata.name
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        # glibc would keep a heap for each thread, of what thousands of TLS handshakes needed for a moment.
        - name: MALLOC_ARENA_MAX
          value: "1"
        ports:
        - name: health
          containerPort: 8081
          protocol: TCP
        - name: metrics
          containerPort: 8080
          protocol: TCP
        livenessProbe:
          httpGet:
            path: /healthz
            port: health
          initialDelaySeconds: 10
          periodSeconds: 20
          timeoutSeconds: 5
        readinessProbe:
          httpGet:
            path: /readyz
            port: health
          periodSeconds: 5
          timeoutSeconds: 5
        resources:
          requests:
            cpu: 10m
            memory: 64Mi
          limits:
            cpu: 500m
            memory: 256Mi
        securityContext:
          allowPrivilegeEscalation: false
          readOnlyRootFilesystem: true
          capabilities:
            drop: [ALL]
      # It must run where every node carries the startup taint: nobody else takes that off.
      tolerations:
      - key: peili.dev/agent-not-ready
        operator: Exists
      - key: startup-taint.cluster-autoscaler.kubernetes.io/peili-agent-not-ready
        operator: Exists
      - key: node-role.kubernetes.io/control-plane
        operator: Exists
      - key: node-role.kubernetes.io/master
        operator: Exists
      nodeSelector:
        kubernetes.io/os: linux
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
            - matchExpressions:
              - key: kubernetes.io/arch
                operator: In
                values: [amd64, arm64]
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
          - weight: 100
            podAffinityTerm:
              topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: *selector
      topologySpreadConstraints:
      - maxSkew: 1
        topologyKey: topology.kubernetes.io/zone
        whenUnsatisfiable: ScheduleAnyway
        labelSelector:
          matchLabels: *selector
