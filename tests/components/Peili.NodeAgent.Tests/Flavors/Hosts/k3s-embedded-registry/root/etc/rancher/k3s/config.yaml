# Written for a test from what is known of this flavor, not captured from a node.
write-kubeconfig-mode: "0644"
embedded-registry: true
