# Stores the images of all workloads in two namespaces on two nodes. The operator needs the role in config/workloads.
apiVersion: peili.dev/v1alpha1
kind: ImageSet
metadata:
  name: running
spec:
  workloads:
    namespaces: [shop, payments]
  copies: 2
