# Peili under Flux. Copy this folder into your repository as apps/peili, and add it to a Kustomization that Flux applies.
# Name your registry in operator/ocirepository.yaml. docs/gitops.md explains the sample.
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: peili
  namespace: flux-system
spec:
  interval: 10m
  timeout: 15m
  sourceRef: {kind: GitRepository, name: flux-system}
  path: ./apps/peili/operator
  prune: true
  wait: true
---
apiVersion: kustomize.toolkit.fluxcd.io/v1
kind: Kustomization
metadata:
  name: peili-mirror
  namespace: flux-system
spec:
  dependsOn:
  - name: peili
  interval: 10m
  timeout: 15m
  sourceRef: {kind: GitRepository, name: flux-system}
  path: ./apps/peili/mirror
  prune: true
  wait: true
