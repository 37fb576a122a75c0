# Air gap: images that no node has are pulled from your own registry, never from the upstream registry. Create the Secrets first:
#   kubectl -n peili-system create secret generic mirror-ca --from-file=ca.crt
#   kubectl -n peili-system create secret generic mirror-login --type=kubernetes.io/basic-auth --from-literal=username=... --from-literal=password=...
# To install Kubernetes itself without internet access, see docs/standalone.md.
apiVersion: peili.dev/v1alpha1
kind: RegistryMirror
metadata:
  name: default
spec:
  upstreamFallback: false
  existingHosts: Replace
  additionalMirrors:
  - url: https://registry.internal.example:5000
    caSecretRef:
      name: mirror-ca
    credentialsSecretRef:
      name: mirror-login
