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
      description: "The RegistryMirror that has the node."
      jsonPath: ".status.mirror"
    - name: Flavor
      type: string
      description: "The node's kind."
      jsonPath: ".status.flavor"
    - name: Verdict
      type: string
      description: "What the node is to mirroring."
      jsonPath: ".status.verdict"
    - name: Ready
      type: string
      description: "Whether the node mirrors."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
    - name: Peers
      type: integer
      description: "Agents that its agent sees alive, itself included."
      jsonPath: ".status.overlay.alive"
    - name: Digests
      type: integer
      description: "Blobs that it has for others."
      jsonPath: ".status.overlay.digests"
    - name: Reason
      type: string
      description: "Why it is ready or not, in one word."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].reason"
      priority: 1
    - name: Age
      type: date
      description: "Since when it is there."
      jsonPath: ".metadata.creationTimestamp"
    schema:
      openAPIV3Schema:
        description: >-
          Whether and how one node mirrors: what its agent answers, what stands in the way, and what to do about it. Named as the node, written
          by the operator alone, and gone with the node. There is one for every Linux node that a RegistryMirror selects.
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
            description: "What the operator last saw."
            type: object
            properties:
              mirror:
                description: "The RegistryMirror that has the node."
                type: string
                maxLength: 253
              flavor:
                description: "The node's kind, as in k3s, which says where its containerd is."
                type: string
                maxLength: 63
              containerdVersion:
                description: >-
                  The version of containerd that runs there, as in 2.3.4; empty where it is not known.
                type: string
                maxLength: 64
              verdict:
                description: >-
                  What the node is to mirroring. Compatible: it pulls from peers. NeedsConfiguration: it will after the remedies of its findings.
                  Unsupported: it cannot. Unknown: it could not be told yet.
                type: string
                enum:
                - Unknown
                - Compatible
                - NeedsConfiguration
                - Unsupported
              findings:
                description: >-
                  What stands between its containerd and the agent, the worst first. At most 64.
                type: array
                maxItems: 64
                x-kubernetes-list-type: atomic
                items:
                  description: "Something that stands between a node's containerd and the agent."
                  type: object
                  required:
                  - reason
                  - severity
                  properties:
                    reason:
                      description: "What it is, in one word, as in ConfigPathList."
                      type: string
                      minLength: 1
                      maxLength: 64
                    severity:
                      description: >-
                        Error: the node does not pull from peers. Warning: it does, but something is missing or will go wrong. Information: nothing
                        has to be done.
                      type: string
                      enum:
                      - Error
                      - Warning
                      - Information
                    message:
                      description: "What was seen."
                      type: string
                      maxLength: 2048
                    evidence:
                      description: >-
                        Where it was seen: file and line on the node, or what containerd said; empty where there is no such place.
                      type: string
                      maxLength: 2048
                    remedy:
                      description: "What to do about it on this node; empty where nothing is to be done."
                      type: string
                      maxLength: 4096
              registries:
                description: "Whether each registry is mirrored there. At most 256."
                type: array
                maxItems: 256
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - host
                items:
                  description: "Whether a registry is mirrored on a node."
                  type: object
                  required:
                  - host
                  properties:
                    host:
                      description: >-
                        The registry, as in image names; _default for every one without a folder of its own.
                      type: string
                      minLength: 1
                      maxLength: 260
                    state:
                      description: >-
                        Mirrored: containerd asks the agent first. NotMirrored: it does not. Unknown: it could not be told yet.
                      type: string
                      enum:
                      - Unknown
                      - Mirrored
                      - NotMirrored
              podSecurity:
                description: "Whether the agent's pod is admitted."
                type: object
                properties:
                  enforce:
                    description: >-
                      The level that the namespace's label pod-security.kubernetes.io/enforce names; empty where it has none.
                    type: string
                    maxLength: 63
                  satisfied:
                    description: "Whether the agent's pod is admitted."
                    type: boolean
              agent:
                description: "The agent."
                type: object
                properties:
                  version:
                    description: "Its version, as in 0.1.0; empty where it is not known."
                    type: string
                    maxLength: 64
                  ready:
                    description: "Whether it serves."
                    type: boolean
                  since:
                    description: "Since when it serves, or does not."
                    type: string
                    format: date-time
                    maxLength: 64
                  address:
                    description: "Where the other agents reach it, as in 10.0.0.5:29951."
                    type: string
                    maxLength: 64
                  registryAuth:
                    description: >-
                      What it asks of containerd: header, a secret that containerd alone has, or none, where the platform owns the hosts files.
                    type: string
                    enum:
                    - header
                    - none
              overlay:
                description: "The other agents, as this one sees them, and what it tells them."
                type: object
                properties:
                  members:
                    description: "Agents it knows, itself included."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  alive:
                    description: "Those of them that answer, itself included."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  suspect:
                    description: "Those of them that did not answer lately, and are not given up yet."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  digests:
                    description: "Blobs and tags that it has told the others of."
                    type: integer
                    format: int64
                    minimum: 0
                    maximum: 9007199254740991
                  images:
                    description: "Images of its containerd."
                    type: integer
                    format: int64
                    minimum: 0
                    maximum: 9007199254740991
              bytes:
                description: >-
                  Bytes since the agent started, rounded, and written every few minutes only.
                type: object
                properties:
                  fromPeers:
                    description: "From peers, to containerd."
                    type: string
                    maxLength: 20
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^[0-9]+$')"
                      message: "must be a decimal number"
                  fromRelay:
                    description: "Those of them that came from a peer that was still downloading."
                    type: string
                    maxLength: 20
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^[0-9]+$')"
                      message: "must be a decimal number"
                  toPeers:
                    description: "From this node's store, to peers."
                    type: string
                    maxLength: 20
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^[0-9]+$')"
                      message: "must be a decimal number"
                  fromLocal:
                    description: "From this node's store, to its own containerd."
                    type: string
                    maxLength: 20
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^[0-9]+$')"
                      message: "must be a decimal number"
              lastMirroredAt:
                description: >-
                  When the agent last gave containerd a blob that came from a peer; about, for it is written every few minutes only.
                type: string
                format: date-time
                maxLength: 64
              conditions:
                description: >-
                  Ready: the node mirrors. AgentReachable: the operator reaches the agent. PeersReachable: the agent reaches others, and they
                  it. ContainerdCompatible: containerd needs nothing else. At most 16.
                type: array
                maxItems: 16
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - type
                items:
                  description: "One observation."
                  type: object
                  required:
                  - type
                  - status
                  - lastTransitionTime
                  - reason
                  properties:
                    type:
                      description: "What is observed."
                      type: string
                      maxLength: 316
                      pattern: "^[A-Za-z]([A-Za-z0-9]*)$"
                    status:
                      description: "Whether it is so."
                      type: string
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                    observedGeneration:
                      description: "The generation of the spec that was looked at."
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 9007199254740991
                    lastTransitionTime:
                      description: "When the status last became another one."
                      type: string
                      format: date-time
                      maxLength: 64
                    reason:
                      description: "Why, in one word."
                      type: string
                      minLength: 1
                      maxLength: 1024
                      pattern: "^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$"
                    message:
                      description: "Why, for a person."
                      type: string
                      maxLength: 32768
