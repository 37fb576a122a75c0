# Made by `make crds` from the records of crds/Peili.Crds; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: registrymirrors.peili.dev
spec:
  group: peili.dev
  names:
    categories:
    - peili
    kind: RegistryMirror
    listKind: RegistryMirrorList
    plural: registrymirrors
    shortNames:
    - regmirror
    singular: registrymirror
  scope: Cluster
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Ready
      type: string
      description: "Whether every selected node that can mirror does."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
    - name: Nodes
      type: integer
      description: "Selected nodes."
      jsonPath: ".status.nodes.selected"
    - name: Compatible
      type: integer
      description: "Nodes that pull from peers."
      jsonPath: ".status.nodes.compatible"
    - name: Needs-Config
      type: integer
      description: "Nodes that will after the remedy in their NodeMirrorStatus."
      jsonPath: ".status.nodes.needsConfiguration"
    - name: Unsupported
      type: integer
      description: "Nodes that cannot."
      jsonPath: ".status.nodes.unsupported"
      priority: 1
    - name: Paused
      type: string
      description: "What the annotation peili.dev/paused says."
      jsonPath: ".metadata.annotations.peili\\.dev/paused"
      priority: 1
    - name: Message
      type: string
      description: "Why it is ready or not."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].message"
      priority: 1
    - name: Age
      type: date
      description: "Since when it is there."
      jsonPath: ".metadata.creationTimestamp"
    schema:
      openAPIV3Schema:
        description: >-
          Lets the nodes it selects pull images from each other: on each of them runs an agent that their containerd asks before the upstream
          registry. Where the agent has no answer, containerd goes upstream as before. Delete it and each node's configuration is put back as
          it was. The annotation peili.dev/paused on it stops all changes to nodes.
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
          spec:
            description: >-
              Which nodes, which registries, and how. Everything has a default: an empty spec mirrors every registry on every Linux node.
            type: object
            properties:
              registries:
                description: >-
                  The registries to mirror, by host or host:port as in image names, such as docker.io; every registry where there are none. At
                  most 32, each of at most 260 characters.
                type: array
                maxItems: 32
                x-kubernetes-list-type: set
                items:
                  type: string
                  minLength: 1
                  maxLength: 260
                  x-kubernetes-validations:
                  - rule: >-
                      self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?$')
                    message: >-
                      must be a registry's host or host:port, such as docker.io or 10.0.0.10:5000, without scheme and path
                  - rule: >-
                      !(self in ['index.docker.io', 'registry-1.docker.io', 'hub.docker.com', 'registry.hub.docker.com'])
                    message: "must be docker.io for Docker Hub: that is the name containerd asks for"
              filters:
                description: >-
                  What is never mirrored: regular expressions over host/repository:tag and host/repository@digest, in the syntax of RE2, matching
                  anywhere unless anchored. At most 32, each of at most 512 characters.
                type: array
                maxItems: 32
                x-kubernetes-list-type: set
                items:
                  type: string
                  minLength: 1
                  maxLength: 512
                  x-kubernetes-validations:
                  - rule: "''.matches(self) in [true, false]"
                    message: >-
                      must be a regular expression in the syntax of RE2: no look-around, no back-references
                  - rule: "!self.contains('[:') && !self.contains('-[')"
                    message: >-
                      must not contain [: or -[, which agents read differently; write [A-Za-z] for [[:alpha:]]
              resolveTags:
                description: >-
                  Who says what a tag means. WhenUpstreamDown, the default: the upstream registry, and the cluster's nodes while it does not answer.
                  Always: the cluster's nodes first. Never: the upstream registry alone. Digests are always looked for in the cluster first.
                type: string
                enum:
                - WhenUpstreamDown
                - Always
                - Never
                default: WhenUpstreamDown
              additionalMirrors:
                description: >-
                  Other mirrors, asked in this order after the agent and before the upstream registry. At most 16.
                type: array
                maxItems: 16
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - url
                items:
                  description: "A mirror besides the agents, such as a pull-through cache."
                  type: object
                  required:
                  - url
                  properties:
                    url:
                      description: >-
                        Where it is, as in https://cache.example.com/docker; containerd appends /v2. At most 1024 characters.
                      type: string
                      minLength: 1
                      maxLength: 1024
                      x-kubernetes-validations:
                      - rule: >-
                          self.matches(r'^https?://([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[^\s?#]*)?$')
                        message: >-
                          must be an http:// or https:// URL of host, port and path, without user, query and fragment
                    registries:
                      description: >-
                        The registries it serves, of those the RegistryMirror is for; all of them where there are none. At most 32, each of at
                        most 260 characters.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        minLength: 1
                        maxLength: 260
                        x-kubernetes-validations:
                        - rule: >-
                            self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?$')
                          message: >-
                            must be a registry's host or host:port, such as docker.io or 10.0.0.10:5000, without scheme and path
                    caSecretRef:
                      description: >-
                        The Secret with the certificates, PEM under ca.crt, that its certificate is believed under; the system's where there is
                        none.
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: "The name of the object; at most 253 characters."
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                          - rule: >-
                              self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                            message: >-
                              must be the name of an object: lower-case letters, digits, dashes and dots, with a letter or digit first and last
                    headersSecretRef:
                      description: "The Secret whose keys and values are headers of each request to it."
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: "The name of the object; at most 253 characters."
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                          - rule: >-
                              self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                            message: >-
                              must be the name of an object: lower-case letters, digits, dashes and dots, with a letter or digit first and last
                    credentialsSecretRef:
                      description: >-
                        The Secret of type kubernetes.io/basic-auth with the username and password it asks for. They are written into files of
                        the nodes that root alone can read.
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: "The name of the object; at most 253 characters."
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                          - rule: >-
                              self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                            message: >-
                              must be the name of an object: lower-case letters, digits, dashes and dots, with a letter or digit first and last
                  x-kubernetes-validations:
                  - rule: "!has(self.caSecretRef) || self.url.startsWith('https://')"
                    message: "must have an https:// url where it has a caSecretRef"
                  - rule: "!has(self.credentialsSecretRef) || self.url.startsWith('https://')"
                    message: >-
                      must have an https:// url where it has a credentialsSecretRef: http would tell them to everybody
              upstreamFallback:
                description: >-
                  Whether the upstream registry is asked for what no mirror has; true where it is not said. With false the nodes never ask the
                  internet (air-gap), and what no mirror has is not found.
                type: boolean
                default: true
              existingHosts:
                description: >-
                  What becomes of mirrors that nodes have configured already. Keep, the default: they are asked after ours. Replace: they are
                  put out of force, and brought back when the node is left.
                type: string
                enum:
                - Keep
                - Replace
                default: Keep
              nodeSelector:
                description: >-
                  The labels of the nodes to mirror on; every Linux node where there are none. Of two RegistryMirrors that select the same node
                  the older has it. At most 32.
                type: object
                maxProperties: 32
                additionalProperties:
                  type: string
                  maxLength: 63
                  x-kubernetes-validations:
                  - rule: "self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$')"
                    message: >-
                      must be the value of a label: at most 63 letters, digits, dashes, underscores and dots, with a letter or digit first and
                      last
                x-kubernetes-validations:
                - rule: >-
                    self.all(name, name.size() <= 317 && name.matches(r'^(([a-z0-9]([-a-z0-9]*[a-z0-9])?)(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                  message: "must be the name of a label, such as kubernetes.io/arch"
                - rule: "!('peili.dev/mirror' in self) && !('peili.dev/flavor' in self)"
                  message: >-
                    must not select by peili.dev/mirror or peili.dev/flavor: the operator sets these labels on the nodes selected
                - rule: "!('kubernetes.io/os' in self) || self['kubernetes.io/os'] == 'linux'"
                  message: >-
                    must not select by kubernetes.io/os other than linux: there is no agent for it
              tolerations:
                description: >-
                  The taints that agents put up with. Every taint where it is not said, for a node without agent pulls from upstream. At most
                  64.
                type: array
                maxItems: 64
                x-kubernetes-list-type: atomic
                items:
                  description: "A taint that agents put up with; the API reference's Toleration."
                  type: object
                  properties:
                    key:
                      description: >-
                        The taint's key; every key where there is none, and then the operator must be Exists. At most 317 characters.
                      type: string
                      maxLength: 317
                    operator:
                      description: >-
                        How the value is compared: Equal, or Exists for every value. Equal where there is none.
                      type: string
                      enum:
                      - Exists
                      - Equal
                    value:
                      description: "The taint's value; at most 63 characters."
                      type: string
                      maxLength: 63
                      x-kubernetes-validations:
                      - rule: "self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$')"
                        message: >-
                          must be the value of a label: at most 63 letters, digits, dashes, underscores and dots, with a letter or digit first
                          and last
                    effect:
                      description: >-
                        The taint's effect: NoSchedule, PreferNoSchedule or NoExecute; every effect where there is none.
                      type: string
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                    tolerationSeconds:
                      description: >-
                        For how many seconds a taint with NoExecute is put up with; for ever where there is none.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 2147483647
                  x-kubernetes-validations:
                  - rule: >-
                      (has(self.key) && self.key != '') || (has(self.operator) && self.operator == 'Exists')
                    message: "must have operator Exists where it has no key"
                  - rule: >-
                      !(has(self.operator) && self.operator == 'Exists') || !has(self.value) || self.value == ''
                    message: "must have no value where the operator is Exists"
                  - rule: >-
                      !has(self.tolerationSeconds) || (has(self.effect) && self.effect == 'NoExecute')
                    message: "must have effect NoExecute where it has tolerationSeconds"
                default:
                - operator: Exists
              agent:
                description: "The agents' pods: image, resources, log level, environment."
                type: object
                properties:
                  image:
                    description: >-
                      The agents' image; that of the operator's release where there is none. At most 512 characters.
                    type: string
                    maxLength: 512
                    x-kubernetes-validations:
                    - rule: >-
                        self.matches(r'^$|^[A-Za-z0-9][-A-Za-z0-9._:/]*(@sha256:[0-9a-f]{64})?$')
                      message: >-
                        must be an image's name, such as registry.example.com/peili-agent:0.1.0 or one with @sha256:...
                  resources:
                    description: >-
                      What agents ask for and may use; where it is not said, what the operator's release takes for right (256Mi of memory at most,
                      no limit of processors).
                    type: object
                    properties:
                      limits:
                        description: "The most it may use, by resource, as in memory: 256Mi."
                        type: object
                        maxProperties: 16
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          x-kubernetes-int-or-string: true
                          minimum: 0
                          maximum: 9007199254740991
                          maxLength: 32
                          pattern: "^[0-9]{1,15}(\\.[0-9]{1,9})?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$"
                      requests:
                        description: "What is set aside for it on the node, by resource, as in cpu: 20m."
                        type: object
                        maxProperties: 16
                        additionalProperties:
                          anyOf:
                          - type: integer
                          - type: string
                          x-kubernetes-int-or-string: true
                          minimum: 0
                          maximum: 9007199254740991
                          maxLength: 32
                          pattern: "^[0-9]{1,15}(\\.[0-9]{1,9})?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$"
                  logLevel:
                    description: >-
                      The least severe lines that agents log: Debug, Information (the default), Warning or Error.
                    type: string
                    enum:
                    - Information
                    - Debug
                    - Warning
                    - Error
                    default: Information
                  env:
                    description: >-
                      More environment variables of the agents, such as HTTPS_PROXY. At most 64.
                    type: array
                    maxItems: 64
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys:
                    - name
                    items:
                      description: "An environment variable; the API reference's EnvVar."
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: >-
                            Its name, as in HTTPS_PROXY; at most 256 characters. Names with PEILI_ are the operator's.
                          type: string
                          minLength: 1
                          maxLength: 256
                          x-kubernetes-validations:
                          - rule: "self.matches(r'^[-._A-Za-z][-._A-Za-z0-9]*$')"
                            message: >-
                              must be the name of a variable: letters, digits, underscores, dashes and dots, and no digit first
                        value:
                          description: >-
                            Its value; at most 4096 characters. Empty where there is neither this nor valueFrom.
                          type: string
                          maxLength: 4096
                        valueFrom:
                          description: "Where its value is taken from, instead of value."
                          type: object
                          properties:
                            fieldRef:
                              description: "A field of the agent's pod."
                              type: object
                              required:
                              - fieldPath
                              properties:
                                apiVersion:
                                  description: >-
                                    The version that the path is written for; v1 where there is none. At most 16 characters.
                                  type: string
                                  maxLength: 16
                                fieldPath:
                                  description: "The field, as in status.hostIP; at most 256 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 256
                            resourceFieldRef:
                              description: "A limit or request of the agent's container."
                              type: object
                              required:
                              - resource
                              properties:
                                containerName:
                                  description: >-
                                    The container; that of the variable where there is none. At most 63 characters.
                                  type: string
                                  maxLength: 63
                                resource:
                                  description: "Which, as in limits.memory; at most 256 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 256
                                divisor:
                                  description: "What it is counted in, as in 1Mi; in ones where there is none."
                                  anyOf:
                                  - type: integer
                                  - type: string
                                  x-kubernetes-int-or-string: true
                                  minimum: 0
                                  maximum: 9007199254740991
                                  maxLength: 32
                                  pattern: "^[0-9]{1,15}(\\.[0-9]{1,9})?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$"
                            configMapKeyRef:
                              description: "A key of a ConfigMap of the operator's namespace."
                              type: object
                              required:
                              - name
                              - key
                              properties:
                                name:
                                  description: >-
                                    The name of the ConfigMap or Secret, in the operator's namespace; at most 253 characters.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                  - rule: >-
                                      self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                    message: >-
                                      must be the name of an object: lower-case letters, digits, dashes and dots, with a letter or digit first
                                      and last
                                key:
                                  description: "The key; at most 253 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                optional:
                                  description: "Whether agents start without it; false where it is not said."
                                  type: boolean
                            secretKeyRef:
                              description: "A key of a Secret of the operator's namespace."
                              type: object
                              required:
                              - name
                              - key
                              properties:
                                name:
                                  description: >-
                                    The name of the ConfigMap or Secret, in the operator's namespace; at most 253 characters.
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  x-kubernetes-validations:
                                  - rule: >-
                                      self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                                    message: >-
                                      must be the name of an object: lower-case letters, digits, dashes and dots, with a letter or digit first
                                      and last
                                key:
                                  description: "The key; at most 253 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                optional:
                                  description: "Whether agents start without it; false where it is not said."
                                  type: boolean
                          x-kubernetes-validations:
                          - rule: >-
                              [has(self.fieldRef), has(self.resourceFieldRef), has(self.configMapKeyRef), has(self.secretKeyRef)].exists_one(given,
                              given)
                            message: >-
                              must have exactly one of fieldRef, resourceFieldRef, configMapKeyRef and secretKeyRef
                      x-kubernetes-validations:
                      - rule: "!self.name.startsWith('PEILI_')"
                        message: "must not begin with PEILI_: those are the operator's"
                      - rule: "!(has(self.value) && self.value != '' && has(self.valueFrom))"
                        message: "must have value or valueFrom, not both"
                default:
                  logLevel: Information
              ports:
                description: "The ports of the nodes that agents listen on."
                type: object
                properties:
                  registry:
                    description: >-
                      TCP, on loopback: containerd of the same node. 1024 to 65535, 29950 where it is not said.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29950
                  peer:
                    description: >-
                      TCP and UDP: agents of other nodes, and the operator. It must be open between the nodes. 1024 to 65535, 29951 where it is
                      not said.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29951
                  ops:
                    description: >-
                      TCP, on loopback: probes and status. 1024 to 65535, 29952 where it is not said.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29952
                  metrics:
                    description: >-
                      TCP: metrics, when metrics.mode is Node. 1024 to 65535, 29953 where it is not said.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29953
                x-kubernetes-validations:
                - rule: >-
                    self.registry != self.peer && self.registry != self.ops && self.registry != self.metrics && self.peer != self.ops && self.peer
                    != self.metrics && self.ops != self.metrics
                  message: "must be four different ports"
                default:
                  registry: 29950
                  peer: 29951
                  ops: 29952
                  metrics: 29953
              containerd:
                description: "Where the nodes' containerd is, and what may be done to it."
                type: object
                properties:
                  socketPath:
                    description: >-
                      The socket of containerd, as in /run/containerd/containerd.sock. At most 107 characters.
                    type: string
                    maxLength: 107
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^$|^(/(\\.?[^./:\\s][^/:\\s]*|\\.\\.[^/:\\s]+)){2,}$')"
                      message: >-
                        must be an absolute path of at least two elements, such as /run/containerd/containerd.sock, without colons, blanks, double
                        or final slashes, . and ..
                  contentPath:
                    description: >-
                      Its content store, as in /var/lib/containerd/io.containerd.content.v1.content. At most 512 characters.
                    type: string
                    maxLength: 512
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^$|^(/(\\.?[^./:\\s][^/:\\s]*|\\.\\.[^/:\\s]+)){2,}$')"
                      message: >-
                        must be an absolute path of at least two elements, such as /run/containerd/containerd.sock, without colons, blanks, double
                        or final slashes, . and ..
                  hostsPath:
                    description: >-
                      The folder that its config_path names, as in /etc/containerd/certs.d. At most 512 characters.
                    type: string
                    maxLength: 512
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^$|^(/(\\.?[^./:\\s][^/:\\s]*|\\.\\.[^/:\\s]+)){2,}$')"
                      message: >-
                        must be an absolute path of at least two elements, such as /run/containerd/containerd.sock, without colons, blanks, double
                        or final slashes, . and ..
                  configPath:
                    description: >-
                      Its configuration, as in /etc/containerd/config.toml. At most 512 characters.
                    type: string
                    maxLength: 512
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^$|^(/(\\.?[^./:\\s][^/:\\s]*|\\.\\.[^/:\\s]+)){2,}$')"
                      message: >-
                        must be an absolute path of at least two elements, such as /run/containerd/containerd.sock, without colons, blanks, double
                        or final slashes, . and ..
                  remediation:
                    description: >-
                      What is done about nodes whose containerd needs other settings. "Off", the default: they are named with the remedy. "Restart":
                      a privileged pod edits the settings and restarts containerd, one node after the other, and the first failure ends it. Write
                      "Off" in quotes: YAML reads it as false without.
                    type: string
                    enum:
                    - "Off"
                    - Restart
                    default: "Off"
                default:
                  remediation: "Off"
              relay:
                description: >-
                  Passing on of blobs that a node is still downloading itself, by which many nodes that want one new image download it once.
                type: object
                properties:
                  mode:
                    description: >-
                      "On", the default, or "Off". Write them in quotes: YAML reads them as true and false without.
                    type: string
                    enum:
                    - "On"
                    - "Off"
                    default: "On"
                  wait:
                    description: >-
                      How long a pull waits for the first byte from a node that is downloading, before it goes upstream; a duration from 0s to
                      1m, 2s where it is not said.
                    type: string
                    minLength: 1
                    maxLength: 16
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^(0|([0-9]+(\\.[0-9]+)?(ms|s|m|h))+)$')"
                      message: >-
                        must be a duration of numbers with ms, s, m or h, such as 1.5s or 1m30s
                    - rule: >-
                        !self.matches(r'^(0|([0-9]+(\.[0-9]+)?(ms|s|m|h))+)$') || duration(self) <= duration('1m')
                      message: "must be at most 1m"
                    default: "2s"
                  minRate:
                    description: >-
                      The bytes a second below which another source is looked for, as in 1Mi; 0 for none, 256Ki where it is not said.
                    type: string
                    minLength: 1
                    maxLength: 16
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^[0-9]{1,12}(k|M|G|Ki|Mi|Gi)?$')"
                      message: >-
                        must be a whole number of bytes a second with at most k, M, G, Ki, Mi or Gi after it, such as 256Ki
                    default: "256Ki"
                default:
                  mode: "On"
                  wait: "2s"
                  minRate: "256Ki"
              uploads:
                description: >-
                  How much each node gives to the others; automatic where nothing is said.
                type: object
                properties:
                  rate:
                    description: >-
                      The most bytes a second that a node sends to others, as in 100M; empty, the default, for automatic.
                    type: string
                    maxLength: 16
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^$|^[1-9][0-9]{0,11}(k|M|G|Ki|Mi|Gi)?$')"
                      message: >-
                        must be a whole number of bytes a second from 1 on, with at most k, M, G, Ki, Mi or Gi after it, such as 100M
                  concurrent:
                    description: >-
                      The most blobs that a node sends to others at once, up to 1024; 0, the default, for automatic.
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 1024
                    default: 0
                default:
                  concurrent: 0
              metrics:
                description: >-
                  Where agents serve metrics: on loopback alone, or on the node's address as well.
                type: object
                properties:
                  mode:
                    description: >-
                      Loopback, the default: at ports.ops of the node's loopback, without authentication. Node: at ports.metrics of the node's
                      address as well, with TLS and a bearer token.
                    type: string
                    enum:
                    - Loopback
                    - Node
                    default: Loopback
                default:
                  mode: Loopback
              updateStrategy:
                description: >-
                  How changes of the agents are rolled out: how many nodes may be without agent at once.
                type: object
                properties:
                  maxUnavailable:
                    description: >-
                      How many nodes of a flavor may be without agent at once: a number from 1 to 9999, or a percentage from 1% to 100%; 10% where
                      it is not said.
                    anyOf:
                    - type: integer
                    - type: string
                    x-kubernetes-int-or-string: true
                    minimum: 1
                    maximum: 9999
                    minLength: 1
                    maxLength: 8
                    pattern: "^([1-9][0-9]{0,3}|[1-9][0-9]?%|100%)$"
                    default: "10%"
                default:
                  maxUnavailable: "10%"
              podSecurity:
                description: >-
                  What is done about Pod Security of the operator's namespace, which must admit agents (privileged: they use the host's network
                  and paths). Apply, the default: its labels are set. Report: they are left alone, and the condition PodSecurityReady says what
                  is missing.
                type: string
                enum:
                - Apply
                - Report
                default: Apply
              startupTaint:
                description: >-
                  What is done about the taint peili.dev/agent-not-ready, with which you may register nodes so that no pod is there before the
                  agent. Remove, the default: it is taken off when the agent serves, and after 5 minutes at the latest. Ignore: it is left alone.
                type: string
                enum:
                - Remove
                - Ignore
                default: Remove
            x-kubernetes-validations:
            - rule: >-
                self.upstreamFallback || self.resolveTags != 'Never' || (has(self.additionalMirrors) && self.additionalMirrors.size() > 0)
              message: >-
                must not have resolveTags Never together with upstreamFallback false and no additionalMirrors: nobody could say what a tag means
            - rule: >-
                !has(self.registries) || self.registries.size() == 0 || !has(self.additionalMirrors) || self.additionalMirrors.all(mirror, !has(mirror.registries)
                || mirror.registries.all(host, host in self.registries))
              message: >-
                must list under registries every registry that one of additionalMirrors lists, or none at all
            default:
              resolveTags: WhenUpstreamDown
              upstreamFallback: true
              existingHosts: Keep
              tolerations:
              - operator: Exists
              agent:
                logLevel: Information
              ports:
                registry: 29950
                peer: 29951
                ops: 29952
                metrics: 29953
              containerd:
                remediation: "Off"
              relay:
                mode: "On"
                wait: "2s"
                minRate: "256Ki"
              uploads:
                concurrent: 0
              metrics:
                mode: Loopback
              updateStrategy:
                maxUnavailable: "10%"
              podSecurity: Apply
              startupTaint: Remove
          status:
            description: "What has become of it; written by the operator."
            type: object
            properties:
              observedGeneration:
                description: "The generation of the spec that all of this is about."
                type: integer
                format: int64
                minimum: 0
                maximum: 9007199254740991
              conditions:
                description: >-
                  Ready: every selected node that can mirror does. Progressing: a change is being rolled out. Degraded: something is wrong, and
                  the message says what. Conflicted: another RegistryMirror has nodes that this one selects. PodSecurityReady: the namespace admits
                  agents. At most 16.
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
              nodes:
                description: "The selected nodes, counted."
                type: object
                properties:
                  selected:
                    description: "Nodes that the selector matches and that no older RegistryMirror has."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  ready:
                    description: "Nodes whose agent serves."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  compatible:
                    description: "Nodes that pull from peers."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  needsConfiguration:
                    description: >-
                      Nodes that will pull from peers after the remedy in their NodeMirrorStatus.
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  unsupported:
                    description: "Nodes that cannot pull from peers."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  unknown:
                    description: "Nodes of which it could not be told yet."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
              flavors:
                description: >-
                  The selected nodes by flavor and verdict, and what to do about them. At most 64.
                type: array
                maxItems: 64
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - name
                - verdict
                items:
                  description: "The selected nodes of one flavor and one verdict."
                  type: object
                  required:
                  - name
                  - verdict
                  properties:
                    name:
                      description: "The flavor, as in eks-al2023."
                      type: string
                      minLength: 1
                      maxLength: 63
                    nodes:
                      description: "How many nodes these are."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    verdict:
                      description: "What they are to mirroring."
                      type: string
                      enum:
                      - Unknown
                      - Compatible
                      - NeedsConfiguration
                      - Unsupported
                    reason:
                      description: >-
                        Why, in one word: the finding that most of them have, or that the platform gives.
                      type: string
                      maxLength: 64
                    message:
                      description: "Why, for a person."
                      type: string
                      maxLength: 2048
                    remedy:
                      description: "What to do about it; empty where nothing is to be done."
                      type: string
                      maxLength: 4096
              podSecurity:
                description: "Pod Security of the operator's namespace."
                type: object
                properties:
                  namespace:
                    description: "The namespace."
                    type: string
                    maxLength: 63
                  enforce:
                    description: >-
                      The level that its label pod-security.kubernetes.io/enforce names; empty where it has none.
                    type: string
                    maxLength: 63
                  satisfied:
                    description: "Whether agents are admitted."
                    type: boolean
        x-kubernetes-validations:
        - rule: >-
            self.metadata.name.size() <= 40 && self.metadata.name.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
          message: >-
            must have a metadata.name of at most 40 lower-case letters, digits and dashes, with a letter or digit first and last: DaemonSets and
            labels are named after it
