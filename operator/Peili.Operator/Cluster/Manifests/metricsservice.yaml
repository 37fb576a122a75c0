# The agents' metrics listeners under one name, for a ServiceMonitor. Pods without the port are not in it.
apiVersion: v1
kind: Service
metadata:
  name: peili-agent-metrics
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: peili-agent
    app.kubernetes.io/part-of: peili
  ports:
  - name: metrics
    port: 29953
    targetPort: metrics
    # Said, for server-side apply before 1.22 knows no default here.
    protocol: TCP
