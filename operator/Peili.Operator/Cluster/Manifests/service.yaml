# Every agent's address under one name: an extra seed, nothing depends on it.
apiVersion: v1
kind: Service
metadata:
  name: peili-agent
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    app.kubernetes.io/name: peili-agent
    app.kubernetes.io/part-of: peili
