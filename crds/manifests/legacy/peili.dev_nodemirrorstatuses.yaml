# Made by `make crds` from the records of crds/Peili.Crds; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: nodemirrorstatuses.peili.dev
spec:
  group: peili.dev
  names:
    categories:
    - peili
    kind: NodeMirrorStatus
    listKind: NodeMirrorStatusList
    plural: nodemirrorstatuses
    shortNames:
    - nms
    singular: nodemirrorstatus
  scope: Cluster
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Mirror
      type: string
      description: "RegistryMirror that owns the node."
      jsonPath: ".status.mirror"
    - name: Flavor
      type: string
      description: "Flavor of the node."
      jsonPath: ".status.flavor"
    - name: Verdict
      type: string
      description: "Whether the node supports mirroring."
      jsonPath: ".status.verdict"
    - name: Ready
      type: string
      description: "Whether the node mirrors images."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
    - name: Agents
      type: integer
      description: "Number of agents that respond, including the node's own."
      jsonPath: ".status.overlay.alive"
    - name: Digests
      type: integer
      description: "Number of blobs and tags that the node offers."
      jsonPath: ".status.overlay.digests"
    - name: Restart
      type: boolean
      description: "Whether containerd must be restarted."
      jsonPath: ".status.restartRequired"
    - name: Pending
      type: string
      description: "First change that the mode Mirror would make."
      jsonPath: ".status.pendingSummary"
    - name: Reason
      type: string
      description: "Reason of the condition Ready."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].reason"
      priority: 1
    - name: Age
      type: date
      description: "Creation time."
      jsonPath: ".metadata.creationTimestamp"
    schema:
      openAPIV3Schema:
        description: >-
          NodeMirrorStatus reports whether a node pulls images from other nodes, and how to fix it if not. It has the name of the node, is written
          by the operator, and is deleted with the node. There is one for each Linux node that a RegistryMirror selects.
        type: object
        properties:
          apiVersion:
            description: "Group and version: peili.dev/v1alpha1."
            type: string
            maxLength: 64
          kind:
            description: "The kind."
            type: string
            maxLength: 64
          metadata:
            type: object
          status:
            description: "Observed state of the node."
            type: object
            properties:
              mirror:
                description: "Name of the RegistryMirror that owns the node."
                type: string
                maxLength: 253
              flavor:
                description: >-
                  Flavor of the node, such as k3s. It determines the paths of containerd.
                type: string
                maxLength: 63
              containerdVersion:
                description: "Version of the node's containerd, such as 2.3.4. Empty if unknown."
                type: string
                maxLength: 64
              verdict:
                description: >-
                  Whether the node supports mirroring. Compatible: it pulls from peers. NeedsConfiguration: it does so after the remedies in findings.
                  Unsupported: it cannot. Unknown: it was not checked yet.
                type: string
                enum:
                - Unknown
                - Compatible
                - NeedsConfiguration
                - Unsupported
              findings:
                description: >-
                  Problems between containerd and the agent, the most severe first. At most 64.
                type: array
                maxItems: 64
                x-kubernetes-list-type: atomic
                items:
                  description: "A problem between a node's containerd and the agent."
                  type: object
                  required:
                  - reason
                  - severity
                  properties:
                    reason:
                      description: "Type of the finding in CamelCase, such as ConfigPathList."
                      type: string
                      minLength: 1
                      maxLength: 64
                    severity:
                      description: >-
                        Severity of the finding. Error: the node cannot pull from peers. Warning: it can, but something is missing or will fail.
                        Information: nothing has to be done.
                      type: string
                      enum:
                      - Error
                      - Warning
                      - Information
                    message:
                      description: "Description of the finding."
                      type: string
                      maxLength: 2048
                    evidence:
                      description: >-
                        File and line on the node, or the output of containerd, that shows the finding. Empty if there is none.
                      type: string
                      maxLength: 2048
                    remedy:
                      description: "Remedy on this node. Empty if nothing has to be done."
                      type: string
                      maxLength: 4096
              restartRequired:
                description: >-
                  Whether the remedies in findings include a restart of containerd. Unset if the verdict is Unknown or Unsupported.
                type: boolean
              pendingChanges:
                description: >-
                  Changes that the agent would make in the mode Mirror. Set only in the mode Inspect. At most 32.
                type: array
                maxItems: 32
                x-kubernetes-list-type: atomic
                items:
                  type: string
                  maxLength: 512
              pendingSummary:
                description: >-
                  The first of pendingChanges and the number of the others, for the column PENDING.
                type: string
                maxLength: 600
              registries:
                description: "State of each mirrored registry on this node. At most 256."
                type: array
                maxItems: 256
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - host
                items:
                  description: "State of a registry on a node."
                  type: object
                  required:
                  - host
                  properties:
                    host:
                      description: >-
                        Registry as in image names, or _default for all registries without a directory of their own.
                      type: string
                      minLength: 1
                      maxLength: 260
                    state:
                      description: >-
                        Whether the registry is mirrored. Mirrored: containerd tries the agent first. NotMirrored: containerd does not use the
                        agent. Unknown: not checked yet.
                      type: string
                      enum:
                      - Unknown
                      - Mirrored
                      - NotMirrored
              upstreams:
                description: >-
                  State of the upstream registries that the agent has tested, those that are down first. Changes are written for 5 nodes a second
                  at most; status.outages of the RegistryMirror does not wait for that. At most 16.
                type: array
                maxItems: 16
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - host
                items:
                  description: "State of an upstream registry as a node sees it."
                  type: object
                  required:
                  - host
                  properties:
                    host:
                      description: "Registry as in image names, such as docker.io."
                      type: string
                      minLength: 1
                      maxLength: 260
                    state:
                      description: >-
                        State of the registry. Up: it responds. Down: it fails, or limits the rate of pulls.
                      type: string
                      enum:
                      - Up
                      - Down
                    since:
                      description: "Time of the last change of state."
                      type: string
                      format: date-time
                      maxLength: 64
                    reason:
                      description: >-
                        Cause of the outage in CamelCase, such as RateLimited. Empty if the registry is up.
                      type: string
                      maxLength: 64
                    message:
                      description: "Error of the failed request. Empty if the registry is up."
                      type: string
                      maxLength: 512
              podSecurity:
                description: "Whether the namespace admits the agent pod."
                type: object
                properties:
                  enforce:
                    description: >-
                      Level of the label pod-security.kubernetes.io/enforce of the namespace. Empty if the namespace does not have the label.
                    type: string
                    maxLength: 63
                  satisfied:
                    description: "Whether the level admits the agent pod."
                    type: boolean
              agent:
                description: "State of the agent."
                type: object
                properties:
                  version:
                    description: "Version of the agent, such as 0.2.0. Empty if unknown."
                    type: string
                    maxLength: 64
                  ready:
                    description: "Whether the agent serves requests."
                    type: boolean
                  since:
                    description: "Time of the last change of ready."
                    type: string
                    format: date-time
                    maxLength: 64
                  address:
                    description: "Address at which other agents reach this one, such as 10.0.0.5:29951."
                    type: string
                    maxLength: 64
                  registryAuth:
                    description: >-
                      How containerd authenticates to the agent. With header, it sends a secret that only containerd can read. With none, it needs
                      no secret, because a hosts file of the platform names the agent; see checksCgroup.
                    type: string
                    enum:
                    - header
                    - none
                  checksCgroup:
                    description: >-
                      With registryAuth none: true if the agent refuses clients without the secret unless they are in containerd's cgroup. If
                      false, every process on the node can use the agent. Unset until the first request without the secret, and for agents of
                      0.9.0.
                    type: boolean
              overlay:
                description: >-
                  Agents that this agent is connected to, and the content that it announces to them.
                type: object
                properties:
                  members:
                    description: "Number of agents that this agent knows, including itself."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  alive:
                    description: >-
                      Number of agents that respond, including this one. Above 100 nodes, it can be an hour old.
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  suspect:
                    description: >-
                      Number of agents that did not respond recently but are not considered dead yet.
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  digests:
                    description: "Number of blobs and tags that this agent announces to others."
                    type: integer
                    format: int64
                    minimum: 0
                    maximum: 9007199254740991
                  images:
                    description: "Number of images in the node's containerd."
                    type: integer
                    format: int64
                    minimum: 0
                    maximum: 9007199254740991
              grants:
                description: >-
                  What privateImages: Verified allows on this node, updated at least once an hour. Unset if the agent makes no grants.
                type: object
                properties:
                  everybody:
                    description: >-
                      Number of repositories that a pod on this node gets without a pull secret.
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  credentials:
                    description: "Number of repositories that have grants for certain credentials."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  none:
                    description: "Number of repositories without any grant."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  withoutGrant:
                    description: >-
                      Names of repositories without any grant, except that of the sandbox image. At most 10.
                    type: array
                    maxItems: 10
                    x-kubernetes-list-type: atomic
                    items:
                      type: string
                      maxLength: 512
                  refusedImages:
                    description: >-
                      Images that nodes hold, but refused to a pull on this node in the last ten minutes, because it had no grant. At most 10.
                    type: array
                    maxItems: 10
                    x-kubernetes-list-type: atomic
                    items:
                      type: string
                      maxLength: 512
                  unverifiedPulls:
                    description: >-
                      Number of pulls that the nodes resolved without a grant since the agent started. Verified refuses such pulls.
                    type: integer
                    format: int64
                    minimum: 0
                    maximum: 9007199254740991
              bytes:
                description: >-
                  Bytes since the agent started, rounded. They lag by ten seconds, or by a second for each node of the cluster, up to an hour.
                  Above 100 nodes, reading them from the agent adds a minute or more.
                type: object
                properties:
                  since:
                    description: "Start of the agent. Unset for agents of 0.9.0."
                    type: string
                    format: date-time
                    maxLength: 64
                  fromPeers:
                    description: "Bytes that containerd received from other nodes."
                    type: string
                    maxLength: 20
                    pattern: "^[0-9]+$"
                  fromRelay:
                    description: "Bytes of fromPeers that came from nodes that were still downloading."
                    type: string
                    maxLength: 20
                    pattern: "^[0-9]+$"
                  toPeers:
                    description: "Bytes that this node sent to other nodes."
                    type: string
                    maxLength: 20
                    pattern: "^[0-9]+$"
                  fromLocal:
                    description: "Bytes that containerd received from this node's own content store."
                    type: string
                    maxLength: 20
                    pattern: "^[0-9]+$"
                  fromUpstream:
                    description: "Bytes that containerd pulled from upstream or another mirror."
                    type: string
                    maxLength: 20
                    pattern: "^[0-9]+$"
              keptLayerBytes:
                description: >-
                  Bytes of the layers that the agent keeps although containerd would discard them, rounded, as a string of digits.
                type: string
                maxLength: 20
                pattern: "^[0-9]+$"
              refusedRequests:
                description: >-
                  Requests that the registry port has refused since the agent started, because their client was not containerd and lacked the
                  agent password. Rounded, and as late as bytes. Unset if there were none.
                type: integer
                format: int32
                minimum: 0
                maximum: 2147483647
              lastMirroredAt:
                description: >-
                  Time at which containerd last received a layer from another node, to the minute. It is updated with other changes of the status,
                  at least once an hour.
                type: string
                format: date-time
                maxLength: 64
              conditions:
                description: >-
                  Conditions of the node. Ready: the node mirrors images. AgentReachable: the operator reaches the agent. PeersReachable: the
                  agent reaches other agents, and they reach it. ContainerdCompatible: the configuration of containerd allows mirroring. LayersKept:
                  present, and false, while the disk is too full to keep the layers that containerd discards. At most 16.
                type: array
                maxItems: 16
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - type
                items:
                  description: "An observation of the object's state."
                  type: object
                  required:
                  - type
                  - status
                  - lastTransitionTime
                  - reason
                  properties:
                    type:
                      description: "Type of the condition in CamelCase."
                      type: string
                      maxLength: 316
                      pattern: "^[A-Za-z]([A-Za-z0-9]*)$"
                    status:
                      description: "Status of the condition: True, False or Unknown."
                      type: string
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                    observedGeneration:
                      description: "Generation of the spec that the condition was computed for."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    lastTransitionTime:
                      description: "Last time the status changed."
                      type: string
                      format: date-time
                      maxLength: 64
                    reason:
                      description: "Reason for the last change of the status, in CamelCase."
                      type: string
                      minLength: 1
                      maxLength: 1024
                      pattern: "^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$"
                    message:
                      description: "Human-readable details."
                      type: string
                      maxLength: 32768
