# Several node pools with different settings. All nodes of the cluster share images, regardless of their pool.
# "general" selects every node outside the other two pools. These replace the RegistryMirror default: delete that one afterwards.
apiVersion: peili.dev/v1alpha1
kind: RegistryMirror
metadata:
  name: gpu
spec:
  nodeSelector:
    pool: gpu
  # Large images: more concurrent streams, and a longer wait for other nodes before the fallback to upstream.
  uploads:
    rate: 2G
    concurrent: 64
  relay:
    wait: 5s
---
apiVersion: peili.dev/v1alpha1
kind: RegistryMirror
metadata:
  name: general
spec:
  nodeSelectorExpressions:
  - key: pool
    operator: NotIn
    values: [gpu, edge]
  metrics:
    mode: Node
---
apiVersion: peili.dev/v1alpha1
kind: RegistryMirror
metadata:
  name: edge
spec:
  nodeSelector:
    pool: edge
  # Slow network: limit uploads.
  uploads:
    rate: 2M
    concurrent: 2
  relay:
    mode: "Off"
