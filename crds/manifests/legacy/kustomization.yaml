apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- peili.dev_registrymirrors.yaml
- peili.dev_nodemirrorstatuses.yaml
- peili.dev_imagesets.yaml
- peili.dev_loadedimages.yaml
