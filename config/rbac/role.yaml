# What the operator does in its namespace: the agents and what they need, their Secrets among it.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: peili-operator
  namespace: peili-system
rules:
- apiGroups: [apps]
  resources: [daemonsets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [configmaps, secrets]
  verbs: [get, list, watch, create, patch, delete]
- apiGroups: [""]
  resources: [services, serviceaccounts]
  verbs: [list, watch, create, patch]
# This Service exists only while a RegistryMirror has spec.metrics.mode Node.
- apiGroups: [""]
  resources: [services]
  resourceNames: [peili-agent-metrics]
  verbs: [delete]
# Agents are looked at; remediation pods are made.
- apiGroups: [""]
  resources: [pods]
  verbs: [get, list, watch, create, patch, delete]
# Copies the agents' image to nodes that cannot pull it. A WebSocket needs get, and in newer releases of Kubernetes also create.
- apiGroups: [""]
  resources: [pods/exec]
  verbs: [get, create]
# Makes a drain wait for the last copy of a loaded image.
- apiGroups: [policy]
  resources: [poddisruptionbudgets]
  verbs: [list, create, patch, delete]
# The namespace itself, which counts as within it: its Pod Security labels, when spec.podSecurity is Apply.
- apiGroups: [""]
  resources: [namespaces]
  verbs: [patch]
# Why Kubernetes makes no pod of an agent.
- apiGroups: [""]
  resources: [events]
  verbs: [list]
- apiGroups: [coordination.k8s.io]
  resources: [leases]
  verbs: [get, create, update]
