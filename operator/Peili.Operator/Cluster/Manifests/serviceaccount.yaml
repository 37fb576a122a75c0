# What the agents' pods run as. It may do nothing, and its token is not mounted.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: peili-agent
automountServiceAccountToken: false
