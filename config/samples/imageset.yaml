# Pulls images to every node before a pod needs them. New nodes keep the startup taint until they have the images, for at most 3 minutes.
# Private images need a pull secret in the operator's namespace:
#   kubectl -n peili-system create secret docker-registry registry-login --docker-server=registry.example.com --docker-username=... --docker-password=...
apiVersion: peili.dev/v1alpha1
kind: ImageSet
metadata:
  name: base
spec:
  images:
  - redis:7
  - registry.example.com/team/app:1.2.3
  imagePullSecrets:
  - name: registry-login
  startupWait: 3m
