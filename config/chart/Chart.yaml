# Made by `make chart` from the kustomizations below config; do not edit.
apiVersion: v2
name: peili
description: "Makes every node's containerd serve its images to the whole cluster."
type: application
version: "0.10.0"
appVersion: "0.10.0"
keywords:
- registry
- mirror
- containerd
- images
