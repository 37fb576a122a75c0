{{- /* Made by `make chart` from the kustomizations below config; do not edit. */ -}}
{{- if .Values.crds.install }}
{{- if semverCompare ">=1.25.0-0" .Capabilities.KubeVersion.Version }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: registrymirrors.peili.dev
  annotations:
    helm.sh/resource-policy: keep
    {{- with .Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .Values.commonLabels }}
  labels:
    {{- toYaml . | nindent 4 }}
  {{- end }}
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
      description: "Whether the agents are rolled out and the nodes mirror."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
    - name: Nodes
      type: integer
      description: "Number of selected nodes."
      jsonPath: ".status.nodes.selected"
    - name: Compatible
      type: integer
      description: "Number of nodes that can pull from peers."
      jsonPath: ".status.nodes.compatible"
    - name: Needs-Config
      type: integer
      description: >-
        Number of nodes that can pull from peers after the remedy in their NodeMirrorStatus.
      jsonPath: ".status.nodes.needsConfiguration"
    - name: Mode
      type: string
      description: "Whether the agents mirror, or only report."
      jsonPath: ".spec.mode"
    - name: Unsupported
      type: integer
      description: "Number of nodes that cannot pull from peers."
      jsonPath: ".status.nodes.unsupported"
      priority: 1
    - name: Paused
      type: string
      description: "Value of the annotation peili.dev/paused."
      jsonPath: ".metadata.annotations.peili\\.dev/paused"
      priority: 1
    - name: Message
      type: string
      description: "Message of the condition Ready."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].message"
      priority: 1
    - name: Age
      type: date
      description: "Creation time."
      jsonPath: ".metadata.creationTimestamp"
    schema:
      openAPIV3Schema:
        description: >-
          RegistryMirror lets the selected nodes pull images from each other. An agent on each node is the first mirror of its containerd, which
          falls back to the upstream registry for images that no node has. When a RegistryMirror is deleted, the operator restores the configuration
          of containerd on each node. The annotation peili.dev/paused stops all changes to nodes.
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
              Selected nodes, mirrored registries and settings of the agents. All fields are optional: an empty spec mirrors every registry except
              localhost on every Linux node.
            type: object
            properties:
              mode:
                description: >-
                  Mirror configures containerd and mirrors images. Inspect changes nothing of containerd and reverts earlier changes of the agents;
                  each NodeMirrorStatus reports the verdict, the pending changes, and whether a restart is required. Defaults to Mirror.
                type: string
                enum:
                - Mirror
                - Inspect
                default: Mirror
              registries:
                description: >-
                  Registries to mirror, as host or host:port as in image names, such as docker.io. If unset, every registry is mirrored, except
                  those on localhost or another loopback address. At most 32, each of at most 260 characters.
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
                    message: "must be docker.io for Docker Hub: containerd uses this name"
              filters:
                description: >-
                  Image names that the nodes do not serve, as regular expressions (RE2) that are matched against host/repository:tag and host/repository@digest.
                  To keep an image on its node, match the repository: with a filter on a tag, the nodes still share the image by digest. An expression
                  matches anywhere in the name unless it is anchored. At most 32, each of at most 512 characters.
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
                      must be a regular expression in RE2 syntax, without lookaround and backreferences
                  - rule: "!self.contains('[:') && !self.contains('-[')"
                    message: >-
                      must not contain [: or -[, which agents interpret differently; write [A-Za-z] for [[:alpha:]]
              resolveTags:
                description: >-
                  How tags are resolved to digests. WhenUpstreamDown uses the upstream registry, and the nodes of the cluster only while it does
                  not respond. Always prefers the nodes of the cluster, which is faster but may return an outdated digest. It also opens the private
                  images on these nodes to pods without the pull secret. Never uses only the upstream registry. Layers are served by the nodes
                  in each mode. Defaults to WhenUpstreamDown.
                type: string
                enum:
                - WhenUpstreamDown
                - Always
                - Never
                default: WhenUpstreamDown
              privateImages:
                description: >-
                  How images that need credentials are handled while their registry does not respond. Verified lets nodes serve an image only
                  to pods that its registry would have served, judged by earlier pulls. Serve lets them serve every image that they store to every
                  pod, including private images to pods without the pull secret. Refuse lets them serve only the images in publicImages, so that
                  new pulls of all other images fail. If unset, Verified applies, or Serve with resolveTags Always or upstream.pullCredentials
                  Ignore.
                type: string
                enum:
                - Serve
                - Refuse
                - Verified
              publicImages:
                description: >-
                  Registries, such as registry.k8s.io, and repositories, such as docker.io/library, whose images every pod gets in an outage.
                  A repository includes all repositories below it. If privateImages is Refuse, nodes serve only these. Verified needs no list,
                  because agents detect public images; it skips that check for listed ones. At most 32, each of at most 260 characters.
                type: array
                maxItems: 32
                x-kubernetes-list-type: set
                items:
                  type: string
                  minLength: 1
                  maxLength: 260
                  x-kubernetes-validations:
                  - rule: >-
                      self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[a-z0-9]([-a-z0-9._]*[a-z0-9])?)*$')
                    message: >-
                      must be a registry or a repository, such as registry.k8s.io or docker.io/library, without scheme, tag and digest
              upstream:
                description: >-
                  How agents ask the upstream registries whether a pod may have an image.
                type: object
                properties:
                  pullCredentials:
                    description: >-
                      Use lets the agent obtain the credentials of a pull from containerd, and ask the registry with them. They stay in the agent's
                      memory. With Ignore the agent never sees them, and asks anonymously. Unless privateImages is Refuse, Ignore opens the private
                      images on these nodes to every pod in an outage. Defaults to Use.
                    type: string
                    enum:
                    - Use
                    - Ignore
                    default: Use
                  silenceTimeout:
                    description: >-
                      Time after which a registry that does not respond at all counts as down. A shorter time starts pods sooner in an outage,
                      and takes a slow registry for a failed one. A duration between 1s and 30s. Defaults to 30s.
                    type: string
                    minLength: 1
                    maxLength: 16
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^(0|([0-9]+(\\.[0-9]+)?(ms|s|m|h))+)$')"
                      message: "must be a duration with the units ms, s, m or h, such as 1.5s or 1m30s"
                    - rule: >-
                        !self.matches(r'^(0|([0-9]+(\.[0-9]+)?(ms|s|m|h))+)$') || (duration(self) >= duration('1s') && duration(self) <= duration('30s'))
                      message: "must be between 1s and 30s"
                    default: "30s"
                  nodeCredentials:
                    description: >-
                      Registries and repositories that every pod can pull with the node's own credentials. The list is optional, because Peili
                      detects them. With privateImages Verified, every pod gets a listed image in an outage, even from a repository that needs
                      a pull secret. At most 32, each of at most 260 characters.
                    type: array
                    maxItems: 32
                    x-kubernetes-list-type: set
                    items:
                      type: string
                      minLength: 1
                      maxLength: 260
                      x-kubernetes-validations:
                      - rule: >-
                          self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[a-z0-9]([-a-z0-9._]*[a-z0-9])?)*$')
                        message: >-
                          must be a registry or a repository, such as registry.k8s.io or docker.io/library, without scheme, tag and digest
                  reportPulls:
                    description: >-
                      Registries and repositories that see a GET of the manifest for each pull that nodes serve, for audit logs and download counts.
                      Other registries see one in six hours, and Docker Hub none, because it counts them against its limit. At most 32, each of
                      at most 260 characters.
                    type: array
                    maxItems: 32
                    x-kubernetes-list-type: set
                    items:
                      type: string
                      minLength: 1
                      maxLength: 260
                      x-kubernetes-validations:
                      - rule: >-
                          self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[a-z0-9]([-a-z0-9._]*[a-z0-9])?)*$')
                        message: >-
                          must be a registry or a repository, such as registry.k8s.io or docker.io/library, without scheme, tag and digest
                default:
                  pullCredentials: Use
                  silenceTimeout: "30s"
              additionalMirrors:
                description: >-
                  Additional mirrors, such as pull-through caches. containerd tries them in this order, after the agent and before the upstream
                  registry. At most 16.
                type: array
                maxItems: 16
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - url
                items:
                  description: >-
                    A registry mirror that containerd tries after the agent, such as a pull-through cache.
                  type: object
                  required:
                  - url
                  properties:
                    url:
                      description: >-
                        URL of the mirror, such as https://cache.example.com/docker. containerd appends /v2, unless the path ends with it or overridePath
                        is true. At most 1024 characters.
                      type: string
                      minLength: 1
                      maxLength: 1024
                      x-kubernetes-validations:
                      - rule: >-
                          self.matches(r'^https?://([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[^\s?#]*)?$')
                        message: >-
                          must be an http:// or https:// URL of host, port and path, without user, query and fragment
                    overridePath:
                      description: >-
                        Uses the path of url as the root of the registry API, as override_path in containerd's hosts.toml does. Set it for a cache
                        such as https://harbor.example.com/v2/hub. If unset, containerd appends /v2.
                      type: boolean
                    registries:
                      description: >-
                        Registries that this mirror serves. Each must be one of the registries of the RegistryMirror. If unset, the mirror serves
                        all of them. At most 32, each of at most 260 characters.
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
                        Secret with the CA certificates of the mirror, PEM, in the key ca.crt. If unset, the node's trusted CAs are used.
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: "Name of the object. At most 253 characters."
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                          - rule: >-
                              self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                            message: >-
                              must be the name of an object: lower-case letters, digits, dashes and dots, with a letter or digit first and last
                    headersSecretRef:
                      description: >-
                        Secret whose keys and values are sent as HTTP headers with each request to the mirror.
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: "Name of the object. At most 253 characters."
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
                        Secret of type kubernetes.io/basic-auth with the username and password for the mirror. They are stored on the nodes in
                        files that only root can read.
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: "Name of the object. At most 253 characters."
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
                    message: "must have an https:// url if caSecretRef is set"
                  - rule: "!has(self.credentialsSecretRef) || self.url.startsWith('https://')"
                    message: >-
                      must have an https:// url if credentialsSecretRef is set: http would send the credentials unencrypted
              upstreamFallback:
                description: >-
                  Whether containerd falls back to the upstream registry for images that no mirror has. If false, nodes never connect to the upstream
                  registry (air gap). Defaults to true.
                type: boolean
                default: true
              existingHosts:
                description: >-
                  How mirrors that are already configured in a node's containerd are handled. Keep lets containerd try them after the agent. Replace
                  disables them and restores them when the node is released. Defaults to Keep.
                type: string
                enum:
                - Keep
                - Replace
                default: Keep
              nodeSelector:
                description: >-
                  Labels that a node must have to be selected. If unset, every Linux node is selected. If several RegistryMirrors select a node,
                  the one with the highest priority owns it, and among those with the same priority the oldest. At most 32.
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
                    must not select by peili.dev/mirror or peili.dev/flavor: the operator sets these labels on selected nodes
                - rule: "!('kubernetes.io/os' in self) || self['kubernetes.io/os'] == 'linux'"
                  message: >-
                    must not select by kubernetes.io/os other than linux: agents run only on Linux
              nodeSelectorExpressions:
                description: >-
                  Expressions that the labels of a node must match to be selected, in addition to nodeSelector. All of them must match. For example,
                  {key: pool, operator: NotIn, values: [gpu]} selects every node outside the pool gpu. At most 32.
                type: array
                maxItems: 32
                x-kubernetes-list-type: atomic
                items:
                  description: "An expression over one label."
                  type: object
                  required:
                  - key
                  - operator
                  properties:
                    key:
                      description: "Name of the label. At most 317 characters."
                      type: string
                      minLength: 1
                      maxLength: 317
                      x-kubernetes-validations:
                      - rule: >-
                          self.matches(r'^(([a-z0-9]([-a-z0-9]*[a-z0-9])?)(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$')
                        message: "must be the name of a label, such as kubernetes.io/arch"
                    operator:
                      description: >-
                        In: the label has one of the values. NotIn: it has none of them, or is absent. Exists and DoesNotExist: the label is present,
                        or absent.
                      type: string
                      enum:
                      - In
                      - NotIn
                      - Exists
                      - DoesNotExist
                    values:
                      description: "Values for In and NotIn. At most 64, each of at most 63 characters."
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        maxLength: 63
                        x-kubernetes-validations:
                        - rule: "self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$')"
                          message: >-
                            must be the value of a label: at most 63 letters, digits, dashes, underscores and dots, with a letter or digit first
                            and last
                  x-kubernetes-validations:
                  - rule: >-
                      (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                    message: >-
                      must have values for the operators In and NotIn, and none for Exists and DoesNotExist
                x-kubernetes-validations:
                - rule: >-
                    self.all(expression, !(expression.key in ['peili.dev/mirror', 'peili.dev/flavor']))
                  message: >-
                    must not select by peili.dev/mirror or peili.dev/flavor: the operator sets these labels on selected nodes
              priority:
                description: >-
                  Priority among the RegistryMirrors that select the same node. The one with the highest priority owns the node. Between -1000000
                  and 1000000. Defaults to 0.
                type: integer
                format: int32
                minimum: -1000000
                maximum: 1000000
                default: 0
              tolerations:
                description: >-
                  Tolerations of the agent pods. Defaults to tolerating every taint. At most 64.
                type: array
                maxItems: 64
                x-kubernetes-list-type: atomic
                items:
                  description: "A toleration, as in the spec of a pod."
                  type: object
                  properties:
                    key:
                      description: >-
                        Key of the taint. If unset, every key matches, and the operator must be Exists. At most 317 characters.
                      type: string
                      maxLength: 317
                    operator:
                      description: >-
                        Relation between key and value: Exists or Equal. Exists matches every value. Defaults to Equal.
                      type: string
                      enum:
                      - Exists
                      - Equal
                    value:
                      description: "Value of the taint. At most 63 characters."
                      type: string
                      maxLength: 63
                      x-kubernetes-validations:
                      - rule: "self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$')"
                        message: >-
                          must be the value of a label: at most 63 letters, digits, dashes, underscores and dots, with a letter or digit first
                          and last
                    effect:
                      description: >-
                        Effect of the taint: NoSchedule, PreferNoSchedule or NoExecute. If unset, every effect matches.
                      type: string
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                    tolerationSeconds:
                      description: >-
                        Number of seconds that a taint with the effect NoExecute is tolerated. If unset, it is tolerated forever.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 2147483647
                  x-kubernetes-validations:
                  - rule: >-
                      (has(self.key) && self.key != '') || (has(self.operator) && self.operator == 'Exists')
                    message: "must have the operator Exists if key is unset"
                  - rule: >-
                      !(has(self.operator) && self.operator == 'Exists') || !has(self.value) || self.value == ''
                    message: "must not have a value if the operator is Exists"
                  - rule: >-
                      !has(self.tolerationSeconds) || (has(self.effect) && self.effect == 'NoExecute')
                    message: "must have the effect NoExecute if tolerationSeconds is set"
                default:
                - operator: Exists
              agent:
                description: "Settings of the agent pods: image, resources, log level, environment."
                type: object
                properties:
                  image:
                    description: >-
                      Image of the agents. Defaults to the image of the operator's release. At most 512 characters.
                    type: string
                    maxLength: 512
                    x-kubernetes-validations:
                    - rule: >-
                        self.matches(r'^$|^[A-Za-z0-9][-A-Za-z0-9._:/]*(@sha256:[0-9a-f]{64})?$')
                      message: >-
                        must be an image's name, such as registry.example.com/peili-agent:0.1.0 or one with @sha256:...
                  imageDelivery:
                    description: >-
                      Copying of the agents' image to a node that cannot pull it, such as a new node during an outage. OnPullFailure copies it
                      from another node, through the API server. Images that kubectl peili install brought are always copied. Defaults to Never.
                    type: string
                    enum:
                    - Never
                    - OnPullFailure
                    default: Never
                  resources:
                    description: >-
                      Resource requests and limits of the agent container. Defaults to requests of 100m CPU and 64Mi, a memory limit of 256Mi
                      and no CPU limit. A default is adjusted so that no request exceeds its limit.
                    type: object
                    properties:
                      limits:
                        description: "Maximum amount of each resource, such as memory: 256Mi. At most 16."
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
                        description: >-
                          Amount of each resource that the scheduler reserves on the node, such as cpu: 20m. At most 16.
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
                      Minimum level of the agents' log: Debug, Information, Warning or Error. Defaults to Information.
                    type: string
                    enum:
                    - Information
                    - Debug
                    - Warning
                    - Error
                    default: Information
                  env:
                    description: >-
                      Additional environment variables of the agent container, such as HTTPS_PROXY. At most 64.
                    type: array
                    maxItems: 64
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys:
                    - name
                    items:
                      description: "An environment variable, as in the EnvVar of a container."
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: >-
                            Name of the variable, such as HTTPS_PROXY. Names that begin with PEILI_ are reserved, except PEILI_LOG_FORMAT, which
                            is json or logfmt. At most 256 characters.
                          type: string
                          minLength: 1
                          maxLength: 256
                          x-kubernetes-validations:
                          - rule: "self.matches(r'^[-._A-Za-z][-._A-Za-z0-9]*$')"
                            message: >-
                              must be the name of a variable: letters, digits, underscores, dashes and dots, and no digit first
                        value:
                          description: >-
                            Value of the variable. Defaults to an empty string. At most 4096 characters.
                          type: string
                          maxLength: 4096
                        valueFrom:
                          description: "Source of the value. Cannot be used together with value."
                          type: object
                          properties:
                            fieldRef:
                              description: "Field of the agent pod."
                              type: object
                              required:
                              - fieldPath
                              properties:
                                apiVersion:
                                  description: "API version of the field path. Defaults to v1. At most 16 characters."
                                  type: string
                                  maxLength: 16
                                fieldPath:
                                  description: "Path of the field, such as status.hostIP. At most 256 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 256
                            resourceFieldRef:
                              description: "Resource limit or request of the agent container."
                              type: object
                              required:
                              - resource
                              properties:
                                containerName:
                                  description: >-
                                    Name of the container. Defaults to the container of the variable. At most 63 characters.
                                  type: string
                                  maxLength: 63
                                resource:
                                  description: "Resource, such as limits.memory. At most 256 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 256
                                divisor:
                                  description: "Unit of the value, such as 1Mi. Defaults to 1."
                                  anyOf:
                                  - type: integer
                                  - type: string
                                  x-kubernetes-int-or-string: true
                                  minimum: 0
                                  maximum: 9007199254740991
                                  maxLength: 32
                                  pattern: "^[0-9]{1,15}(\\.[0-9]{1,9})?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$"
                            configMapKeyRef:
                              description: "Key of a ConfigMap in the operator's namespace."
                              type: object
                              required:
                              - name
                              - key
                              properties:
                                name:
                                  description: "Name of the ConfigMap or Secret. At most 253 characters."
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
                                  description: "Key in the ConfigMap or Secret. At most 253 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                optional:
                                  description: >-
                                    Whether agents start if the object or the key does not exist. Defaults to false.
                                  type: boolean
                            secretKeyRef:
                              description: "Key of a Secret in the operator's namespace."
                              type: object
                              required:
                              - name
                              - key
                              properties:
                                name:
                                  description: "Name of the ConfigMap or Secret. At most 253 characters."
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
                                  description: "Key in the ConfigMap or Secret. At most 253 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                optional:
                                  description: >-
                                    Whether agents start if the object or the key does not exist. Defaults to false.
                                  type: boolean
                          x-kubernetes-validations:
                          - rule: >-
                              [has(self.fieldRef), has(self.resourceFieldRef), has(self.configMapKeyRef), has(self.secretKeyRef)].exists_one(given,
                              given)
                            message: >-
                              must have exactly one of fieldRef, resourceFieldRef, configMapKeyRef and secretKeyRef
                      x-kubernetes-validations:
                      - rule: "!self.name.startsWith('PEILI_') || self.name == 'PEILI_LOG_FORMAT'"
                        message: >-
                          must not begin with PEILI_, except PEILI_LOG_FORMAT: these names are reserved for the operator
                      - rule: >-
                          self.name != 'PEILI_LOG_FORMAT' || !has(self.value) || self.value.matches(r'^(?i:json|logfmt)?$')
                        message: "must have the value json or logfmt if the name is PEILI_LOG_FORMAT"
                      - rule: "!(has(self.value) && self.value != '' && has(self.valueFrom))"
                        message: "must not have both value and valueFrom"
                  priorityClassName:
                    description: >-
                      PriorityClass of the agent pods. Defaults to system-node-critical. On clusters that restrict this class, such as GKE, the
                      ResourceQuota peili-critical-pods of the manifests admits it. At most 253 characters.
                    type: string
                    maxLength: 253
                    x-kubernetes-validations:
                    - rule: >-
                        self.matches(r'^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                      message: >-
                        must be the name of an object: lower-case letters, digits, dashes and dots, with a letter or digit first and last
                  imagePullSecrets:
                    description: >-
                      Secrets in the operator's namespace for pulling the agents' image. If empty, the operator's own. At most 16.
                    type: array
                    maxItems: 16
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys:
                    - name
                    items:
                      description: "Reference to an object in the operator's namespace."
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: "Name of the object. At most 253 characters."
                          type: string
                          minLength: 1
                          maxLength: 253
                          x-kubernetes-validations:
                          - rule: >-
                              self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$')
                            message: >-
                              must be the name of an object: lower-case letters, digits, dashes and dots, with a letter or digit first and last
                  labels:
                    description: >-
                      Additional labels of the agent pods. Labels of the operator take precedence. At most 32, each value of at most 63 characters.
                    type: object
                    maxProperties: 32
                    additionalProperties:
                      type: string
                      maxLength: 63
                      x-kubernetes-validations:
                      - rule: "self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$')"
                        message: >-
                          must be the value of a label: at most 63 letters, digits, dashes, underscores and dots, with a letter or digit first
                          and last
                    x-kubernetes-validations:
                    - rule: >-
                        self.all(name, name.size() <= 317 && name.matches(r'^(([a-z0-9]([-a-z0-9]*[a-z0-9])?)(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: "must be the name of a label, such as kubernetes.io/arch"
                  annotations:
                    description: >-
                      Additional annotations of the agent pods. Annotations of the operator take precedence. At most 32, each value of at most
                      1024 characters.
                    type: object
                    maxProperties: 32
                    additionalProperties:
                      type: string
                      maxLength: 1024
                    x-kubernetes-validations:
                    - rule: >-
                        self.all(name, name.size() <= 317 && name.matches(r'^(([a-z0-9]([-a-z0-9]*[a-z0-9])?)(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$'))
                      message: "must be the name of a label, such as kubernetes.io/arch"
                default:
                  imageDelivery: Never
                  logLevel: Information
              ports:
                description: "Host ports of the agents."
                type: object
                properties:
                  registry:
                    description: >-
                      TCP port on the loopback address for the node's containerd. Between 1024 and 65535. Defaults to 29950.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29950
                  peer:
                    description: >-
                      TCP and UDP port for agents of other nodes and for the operator. It must be open between the nodes. Between 1024 and 65535.
                      Defaults to 29951.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29951
                  ops:
                    description: >-
                      TCP port on the loopback address for probes and status. Between 1024 and 65535. Defaults to 29952.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29952
                  metrics:
                    description: >-
                      TCP port for metrics if metrics.mode is Node. Between 1024 and 65535. Defaults to 29953.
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
                description: >-
                  Paths of containerd on the nodes, and remediation of its configuration.
                type: object
                properties:
                  socketPath:
                    description: >-
                      Path of containerd's socket, such as /run/containerd/containerd.sock. At most 107 characters.
                    type: string
                    maxLength: 107
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^$|^(/(\\.?[^./:\\s][^/:\\s]*|\\.\\.[^/:\\s]+)){2,}$')"
                      message: >-
                        must be an absolute path of at least two elements, such as /run/containerd/containerd.sock, without colons, blanks, double
                        or final slashes, . and ..
                  contentPath:
                    description: >-
                      Path of containerd's content store, such as /var/lib/containerd/io.containerd.content.v1.content. At most 512 characters.
                    type: string
                    maxLength: 512
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^$|^(/(\\.?[^./:\\s][^/:\\s]*|\\.\\.[^/:\\s]+)){2,}$')"
                      message: >-
                        must be an absolute path of at least two elements, such as /run/containerd/containerd.sock, without colons, blanks, double
                        or final slashes, . and ..
                  hostsPath:
                    description: >-
                      Directory that config_path of containerd's registry configuration names, such as /etc/containerd/certs.d. At most 512 characters.
                    type: string
                    maxLength: 512
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^$|^(/(\\.?[^./:\\s][^/:\\s]*|\\.\\.[^/:\\s]+)){2,}$')"
                      message: >-
                        must be an absolute path of at least two elements, such as /run/containerd/containerd.sock, without colons, blanks, double
                        or final slashes, . and ..
                  configPath:
                    description: >-
                      Path of containerd's configuration file, such as /etc/containerd/config.toml. At most 512 characters.
                    type: string
                    maxLength: 512
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^$|^(/(\\.?[^./:\\s][^/:\\s]*|\\.\\.[^/:\\s]+)){2,}$')"
                      message: >-
                        must be an absolute path of at least two elements, such as /run/containerd/containerd.sock, without colons, blanks, double
                        or final slashes, . and ..
                  remediation:
                    description: >-
                      Whether the operator repairs the configuration of containerd on nodes that need it. Disabled only reports the nodes and
                      the remedy. Restart edits the configuration in a privileged pod and restarts containerd, one node at a time, control planes
                      last. It stops when containers are lost or nodes fail. Off is the same as Disabled, and must be quoted in YAML. Defaults
                      to Off.
                    type: string
                    enum:
                    - "Off"
                    - Restart
                    - Disabled
                    default: "Off"
                default:
                  remediation: "Off"
              keepLayers:
                description: >-
                  Keeping of layers on nodes whose containerd discards them after unpacking (discard_unpacked_layers).
                type: object
                properties:
                  mode:
                    description: >-
                      Whether layers are kept: Enabled or Disabled. Kept layers are deleted with their image. Defaults to Enabled.
                    type: string
                    enum:
                    - Enabled
                    - Disabled
                    default: Enabled
                  maxPercent:
                    description: >-
                      Maximum size of kept layers, in percent of containerd's file system. The layers of ImageSets do not count. Between 1 and
                      100. Defaults to 10.
                    type: integer
                    format: int32
                    minimum: 1
                    maximum: 100
                    default: 10
                  releasePercent:
                    description: >-
                      Usage of containerd's file system in percent above which kept layers are released, the least recently served first. Keep
                      it below the kubelet's imageGCHighThresholdPercent. Below 70, it limits all layers and loaded images. From 70 on, loaded
                      images and the layers of running pods and ImageSets may fill the disk to this value or to between 84.5 and 88 percent, whichever
                      is higher. So if imageGCHighThresholdPercent is below 85, set 69 or less. Between 1 and 100. Defaults to 70.
                    type: integer
                    format: int32
                    minimum: 1
                    maximum: 100
                    default: 70
                default:
                  mode: Enabled
                  maxPercent: 10
                  releasePercent: 70
              loadedImages:
                description: >-
                  Names and size of the images that kubectl peili load may store on these nodes.
                type: object
                properties:
                  prefixes:
                    description: >-
                      Registries and repositories whose names may be loaded, such as registry.example/team. Whoever may write LoadedImages can
                      replace these images on every node. An empty list allows none. An image that all RegistryMirrors have allowed stays until
                      it is unloaded. Defaults to local.peili.invalid. At most 1000.
                    type: array
                    maxItems: 1000
                    x-kubernetes-list-type: atomic
                    items:
                      type: string
                      maxLength: 255
                      x-kubernetes-validations:
                      - rule: >-
                          self.matches(r'^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[a-z0-9]([-a-z0-9._]*[a-z0-9])?)*$')
                        message: >-
                          must be a registry or a repository, such as registry.k8s.io or docker.io/library, without scheme, tag and digest
                    default:
                    - local.peili.invalid
                  maxSize:
                    description: >-
                      Maximum size of all loaded images together, which each load is checked against. Each distinct blob counts once, whatever
                      its images and copies. Defaults to 20Gi.
                    type: string
                    maxLength: 32
                    x-kubernetes-validations:
                    - rule: >-
                        self.matches(r'^[0-9]{1,15}(\.[0-9]{1,9})?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$')
                      message: "must be a quantity, such as 500m, 64Mi or 1Gi"
                    default: "20Gi"
                  drainTimeout:
                    description: >-
                      Maximum time that a drain, or the release of a node that leaves all pools, waits while the node has the last copy of a loaded
                      image. 0s turns the wait off, and removes its pods and PodDisruptionBudgets. Otherwise a duration between 30s and 24h. Defaults
                      to 30m.
                    type: string
                    minLength: 1
                    maxLength: 16
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^(0|([0-9]+(\\.[0-9]+)?(ms|s|m|h))+)$')"
                      message: "must be a duration with the units ms, s, m or h, such as 1.5s or 1m30s"
                    - rule: >-
                        !self.matches(r'^(0|([0-9]+(\.[0-9]+)?(ms|s|m|h))+)$') || duration(self) == duration('0s') || (duration(self) >= duration('30s')
                        && duration(self) <= duration('24h'))
                      message: "must be 0s, or between 30s and 24h"
                    default: "30m"
                default:
                  prefixes:
                  - local.peili.invalid
                  maxSize: "20Gi"
                  drainTimeout: "30m"
              relay:
                description: >-
                  Relaying of layers that a node is still downloading. With it, many nodes that pull the same new image download it once from
                  the upstream registry.
                type: object
                properties:
                  mode:
                    description: >-
                      Whether layers are relayed: Enabled or Disabled. On and Off are the same, and must be quoted in YAML. Defaults to On.
                    type: string
                    enum:
                    - "On"
                    - "Off"
                    - Enabled
                    - Disabled
                    default: "On"
                  wait:
                    description: >-
                      Maximum time that a pull waits for nodes that show no sign of life, for all layers of an image together. It does not limit
                      the wait for a node that is still downloading; mode Disabled avoids that wait. A duration between 0s and 1m. Less than 2s
                      acts as 2s, and more than 20s as 20s. Defaults to 2s.
                    type: string
                    minLength: 1
                    maxLength: 16
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^(0|([0-9]+(\\.[0-9]+)?(ms|s|m|h))+)$')"
                      message: "must be a duration with the units ms, s, m or h, such as 1.5s or 1m30s"
                    - rule: >-
                        !self.matches(r'^(0|([0-9]+(\.[0-9]+)?(ms|s|m|h))+)$') || duration(self) <= duration('1m')
                      message: "must be at most 1m"
                    default: "2s"
                  minRate:
                    description: >-
                      Lowest rate in bytes per second that the agent expects of a source, such as 1Mi. The agent also expects a share of the registry's
                      rate, so it leaves slow sources even with 0. A node that is still downloading from the registry may be 256Ki slower, because
                      all nodes may share its slow uplink. Defaults to 256Ki.
                    type: string
                    minLength: 1
                    maxLength: 16
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^[0-9]{1,12}(k|M|G|Ki|Mi|Gi)?$')"
                      message: >-
                        must be a number of bytes per second, optionally with the suffix k, M, G, Ki, Mi or Gi, such as 256Ki
                    default: "256Ki"
                default:
                  mode: "On"
                  wait: "2s"
                  minRate: "256Ki"
              uploads:
                description: "Limits for uploads from a node to other nodes."
                type: object
                properties:
                  rate:
                    description: >-
                      Maximum rate of all uploads of a node to other nodes in bytes per second, such as 100M. If unset, the rate is unlimited.
                    type: string
                    maxLength: 16
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^$|^[1-9][0-9]{0,11}(k|M|G|Ki|Mi|Gi)?$')"
                      message: >-
                        must be a positive number of bytes per second, optionally with the suffix k, M, G, Ki, Mi or Gi, such as 100M
                  concurrent:
                    description: >-
                      Maximum number of concurrent streams of a node to other nodes in a cold start, when many nodes pull the same new image.
                      Up to 1024. Other uploads are not counted. 0 selects the agent's default of 16. Defaults to 0.
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 1024
                    default: 0
                default:
                  concurrent: 0
              bootstrap:
                description: >-
                  Serving of the agent's image and the sandbox image to new nodes, so that they start while the registry is down.
                type: object
                properties:
                  address:
                    description: >-
                      Address at which new nodes reach the agents, as a DNS name or IPv4 address with an optional port. It must work before kube-proxy
                      and cluster DNS do, such as a TCP load balancer or a control plane node with an agent. Agents then run their image by digest.
                      If unset, agents serve nothing to new nodes. At most 260 characters.
                    type: string
                    maxLength: 260
                    x-kubernetes-validations:
                    - rule: >-
                        self.matches(r'^$|^[A-Za-z0-9]+(-+[A-Za-z0-9]+)*(\.[A-Za-z0-9]+(-+[A-Za-z0-9]+)*)*(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?$')
                      message: >-
                        must be a DNS name or an IPv4 address with an optional port, such as 10.0.0.5:29954, without scheme and path; use a name
                        for IPv6
                  port:
                    description: >-
                      TCP port at which agents serve new nodes, without authentication. Between 1024 and 65535. Defaults to 29954.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29954
                  sandboxImage:
                    description: >-
                      Sandbox (pause) image of new nodes, with registry and digest. A node of the cluster must hold it. If unset, the operator
                      takes the one that most nodes use. At most 512 characters.
                    type: string
                    maxLength: 512
                    x-kubernetes-validations:
                    - rule: >-
                        self.matches(r'^$|^[A-Za-z0-9]+(-+[A-Za-z0-9]+)*((\.[A-Za-z0-9]+(-+[A-Za-z0-9]+)*)+(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))(/[a-z0-9]+((\.|__?|-+)[a-z0-9]+)*)+(:[A-Za-z0-9_][-A-Za-z0-9_.]{0,127})?@sha256:[0-9a-f]{64}$')
                      message: >-
                        must be an image with its registry and a digest, such as registry.k8s.io/pause@sha256:...
                  rate:
                    description: >-
                      Maximum rate of an agent to all new nodes in bytes per second, such as 100M. If unset, the rate is 50M.
                    type: string
                    maxLength: 16
                    x-kubernetes-validations:
                    - rule: "self.matches(r'^$|^[1-9][0-9]{0,11}(k|M|G|Ki|Mi|Gi)?$')"
                      message: >-
                        must be a positive number of bytes per second, optionally with the suffix k, M, G, Ki, Mi or Gi, such as 100M
                default:
                  port: 29954
              metrics:
                description: "Metrics of the agents."
                type: object
                properties:
                  mode:
                    description: >-
                      Address at which agents serve metrics. Loopback serves them at port ports.ops of the node's loopback address, without authentication.
                      Node serves them also at port ports.metrics of the node's IP address, with TLS and a bearer token. Defaults to Loopback.
                    type: string
                    enum:
                    - Loopback
                    - Node
                    default: Loopback
                default:
                  mode: Loopback
              updateStrategy:
                description: "Rolling update of the agents."
                type: object
                properties:
                  maxUnavailable:
                    description: >-
                      Maximum number of nodes of a flavor without a running agent during an update: a number between 1 and 9999, or a percentage
                      between 1% and 100%. Defaults to 10%. A change to the mode Inspect replaces all agents at once, unless upstreamFallback
                      is false.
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
                  How the Pod Security label enforce of the operator's namespace is managed. Agents need the level privileged, because they use
                  the host's network and paths. Apply sets the label. Report leaves it unchanged and reports a lower level in the condition PodSecurityReady.
                  Defaults to Apply.
                type: string
                enum:
                - Apply
                - Report
                default: Apply
              startupTaint:
                description: >-
                  How the startup taint peili.dev/agent-not-ready is handled. Nodes registered with this taint run no other pods before the agent
                  is ready. Remove removes the taint when the agent is ready and has reached a peer, or else 5 minutes after the node was registered.
                  The startupWait of an ImageSet can keep the taint for up to an hour. Ignore leaves it in place. Defaults to Remove.
                type: string
                enum:
                - Remove
                - Ignore
                default: Remove
            x-kubernetes-validations:
            - rule: >-
                self.upstreamFallback || self.resolveTags != 'Never' || (has(self.additionalMirrors) && self.additionalMirrors.size() > 0)
              message: >-
                must not have resolveTags Never together with upstreamFallback false and no additionalMirrors: tags could not be resolved
            - rule: >-
                !has(self.privateImages) || self.privateImages != 'Refuse' || self.resolveTags != 'Always'
              message: >-
                must not have privateImages Refuse together with resolveTags Always: the registry could not check access
            - rule: >-
                !has(self.privateImages) || self.privateImages != 'Verified' || (self.resolveTags != 'Always' && self.upstream.pullCredentials
                == 'Use')
              message: >-
                must not have privateImages Verified together with resolveTags Always or upstream.pullCredentials Ignore: no pull would get a
                grant
            - rule: >-
                !has(self.registries) || self.registries.size() == 0 || !has(self.additionalMirrors) || self.additionalMirrors.all(mirror, !has(mirror.registries)
                || mirror.registries.all(host, host in self.registries))
              message: >-
                must list under registries every registry that one of additionalMirrors lists, or none at all
            - rule: >-
                !has(self.bootstrap.address) || self.bootstrap.address == '' || !(self.bootstrap.port in [self.ports.registry, self.ports.peer,
                self.ports.ops, self.ports.metrics])
              message: "must have a bootstrap.port that differs from all ports"
            default:
              mode: Mirror
              resolveTags: WhenUpstreamDown
              upstream:
                pullCredentials: Use
                silenceTimeout: "30s"
              upstreamFallback: true
              existingHosts: Keep
              priority: 0
              tolerations:
              - operator: Exists
              agent:
                imageDelivery: Never
                logLevel: Information
              ports:
                registry: 29950
                peer: 29951
                ops: 29952
                metrics: 29953
              containerd:
                remediation: "Off"
              keepLayers:
                mode: Enabled
                maxPercent: 10
                releasePercent: 70
              loadedImages:
                prefixes:
                - local.peili.invalid
                maxSize: "20Gi"
                drainTimeout: "30m"
              relay:
                mode: "On"
                wait: "2s"
                minRate: "256Ki"
              uploads:
                concurrent: 0
              bootstrap:
                port: 29954
              metrics:
                mode: Loopback
              updateStrategy:
                maxUnavailable: "10%"
              podSecurity: Apply
              startupTaint: Remove
          status:
            description: "Observed state of the RegistryMirror, written by the operator."
            type: object
            properties:
              observedGeneration:
                description: >-
                  Generation of the spec that this status was computed for; -1 before the first reconcile.
                type: integer
                format: int64
                minimum: -1
                maximum: 9007199254740991
              conditions:
                description: >-
                  Conditions of the RegistryMirror. Ready: the spec is accepted and the agents are rolled out. Stalled: the spec is invalid and
                  must be edited. Progressing: a change is being rolled out. Degraded: something is wrong; the message describes it. Conflicted:
                  another RegistryMirror owns nodes that this one selects. PodSecurityReady: the namespace admits agents. UpstreamAvailable: no
                  node reports an outage of an upstream registry. At most 16.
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
              agentImage:
                description: >-
                  Image of the agents: spec.agent.image, or else the operator's default. At most 512 characters.
                type: string
                maxLength: 512
              bootstrap:
                description: "Images for new nodes. Set only with spec.bootstrap.address."
                type: object
                properties:
                  agentImage:
                    description: >-
                      Image of the agents with its digest, under the name that admission gives their pods. Empty until a pod has pulled it. At
                      most 512 characters.
                    type: string
                    maxLength: 512
                  sandboxImage:
                    description: >-
                      spec.bootstrap.sandboxImage, or else the sandbox image that most nodes used when the address was set. Empty if they have
                      a local one, or one that is not mirrored. At most 512 characters.
                    type: string
                    maxLength: 512
                  complete:
                    description: >-
                      Whether agents have confirmed that they hold all layers of these images, for each architecture of the nodes.
                    type: boolean
                  message:
                    description: >-
                      Why no node has all layers of an image, with the remedy. Empty if one has, or still may. At most 2048 characters.
                    type: string
                    maxLength: 2048
              nodes:
                description: "Number of selected nodes by state."
                type: object
                properties:
                  selected:
                    description: "Number of nodes that this RegistryMirror selects and owns."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  ready:
                    description: "Number of nodes whose agent serves requests."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  compatible:
                    description: "Number of nodes that can pull from peers."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  needsConfiguration:
                    description: >-
                      Number of nodes that can pull from peers after the remedy in their NodeMirrorStatus.
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  unsupported:
                    description: "Number of nodes that cannot pull from peers."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  unknown:
                    description: "Number of nodes that were not checked yet."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
              nodeWithoutStartupTaint:
                description: >-
                  The newest node, if the operator's current leader saw it register without the startup taint while mirroring was on. At most
                  253 characters.
                type: string
                maxLength: 253
              flavors:
                description: "Selected nodes by flavor and verdict, with the remedy. At most 64."
                type: array
                maxItems: 64
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - name
                - verdict
                items:
                  description: "Selected nodes with the same flavor and verdict."
                  type: object
                  required:
                  - name
                  - verdict
                  properties:
                    name:
                      description: "Flavor of the nodes, such as eks-al2023."
                      type: string
                      minLength: 1
                      maxLength: 63
                    nodes:
                      description: "Number of nodes."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    verdict:
                      description: "Whether these nodes support mirroring."
                      type: string
                      enum:
                      - Unknown
                      - Compatible
                      - NeedsConfiguration
                      - Unsupported
                    reason:
                      description: "Most frequent finding on these nodes, in CamelCase."
                      type: string
                      maxLength: 64
                    message:
                      description: >-
                        Description of that finding, and of the others on the first node that has it.
                      type: string
                      maxLength: 2048
                    remedy:
                      description: >-
                        Steps for these nodes, or where to find them if the nodes differ. Empty if nothing has to be done.
                      type: string
                      maxLength: 4096
              outages:
                description: >-
                  Upstream registries that are down, the one with the most nodes first. At most 32.
                type: array
                maxItems: 32
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - host
                items:
                  description: "An upstream registry that is down for at least one node."
                  type: object
                  required:
                  - host
                  properties:
                    host:
                      description: "Registry as in image names, such as docker.io."
                      type: string
                      minLength: 1
                      maxLength: 260
                    nodes:
                      description: >-
                        Number of nodes for which the registry is down. A node finds out when it pulls from the registry.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    since:
                      description: "Time at which the first of these nodes found the registry down."
                      type: string
                      format: date-time
                      maxLength: 64
                    reason:
                      description: >-
                        Cause that most of these nodes report, in CamelCase, such as RateLimited.
                      type: string
                      maxLength: 64
                    message:
                      description: "Name of one node with this cause, and its error."
                      type: string
                      maxLength: 1024
              outagesWithoutImages:
                description: >-
                  Registries that fail, but from which no node has an image, as when a pod has a mistyped name. They raise no alert. At most 32.
                type: array
                maxItems: 32
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - host
                items:
                  description: "An upstream registry that is down for at least one node."
                  type: object
                  required:
                  - host
                  properties:
                    host:
                      description: "Registry as in image names, such as docker.io."
                      type: string
                      minLength: 1
                      maxLength: 260
                    nodes:
                      description: >-
                        Number of nodes for which the registry is down. A node finds out when it pulls from the registry.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    since:
                      description: "Time at which the first of these nodes found the registry down."
                      type: string
                      format: date-time
                      maxLength: 64
                    reason:
                      description: >-
                        Cause that most of these nodes report, in CamelCase, such as RateLimited.
                      type: string
                      maxLength: 64
                    message:
                      description: "Name of one node with this cause, and its error."
                      type: string
                      maxLength: 1024
              podSecurity:
                description: "Pod Security of the operator's namespace."
                type: object
                properties:
                  namespace:
                    description: "Name of the namespace."
                    type: string
                    maxLength: 63
                  enforce:
                    description: >-
                      Level of the label pod-security.kubernetes.io/enforce. Empty if the namespace does not have the label.
                    type: string
                    maxLength: 63
                  satisfied:
                    description: "Whether the level admits agents."
                    type: boolean
            default:
              observedGeneration: -1
        x-kubernetes-validations:
        - rule: >-
            self.metadata.name.size() <= 40 && self.metadata.name.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
          message: >-
            must have a metadata.name of at most 40 lower-case letters, digits and dashes, with a letter or digit first and last: it is part of
            the names of DaemonSets and labels
{{- else }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: registrymirrors.peili.dev
  annotations:
    helm.sh/resource-policy: keep
    {{- with .Values.commonAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .Values.commonLabels }}
  labels:
    {{- toYaml . | nindent 4 }}
  {{- end }}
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
      description: "Whether the agents are rolled out and the nodes mirror."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
    - name: Nodes
      type: integer
      description: "Number of selected nodes."
      jsonPath: ".status.nodes.selected"
    - name: Compatible
      type: integer
      description: "Number of nodes that can pull from peers."
      jsonPath: ".status.nodes.compatible"
    - name: Needs-Config
      type: integer
      description: >-
        Number of nodes that can pull from peers after the remedy in their NodeMirrorStatus.
      jsonPath: ".status.nodes.needsConfiguration"
    - name: Mode
      type: string
      description: "Whether the agents mirror, or only report."
      jsonPath: ".spec.mode"
    - name: Unsupported
      type: integer
      description: "Number of nodes that cannot pull from peers."
      jsonPath: ".status.nodes.unsupported"
      priority: 1
    - name: Paused
      type: string
      description: "Value of the annotation peili.dev/paused."
      jsonPath: ".metadata.annotations.peili\\.dev/paused"
      priority: 1
    - name: Message
      type: string
      description: "Message of the condition Ready."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].message"
      priority: 1
    - name: Age
      type: date
      description: "Creation time."
      jsonPath: ".metadata.creationTimestamp"
    schema:
      openAPIV3Schema:
        description: >-
          RegistryMirror lets the selected nodes pull images from each other. An agent on each node is the first mirror of its containerd, which
          falls back to the upstream registry for images that no node has. When a RegistryMirror is deleted, the operator restores the configuration
          of containerd on each node. The annotation peili.dev/paused stops all changes to nodes.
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
              Selected nodes, mirrored registries and settings of the agents. All fields are optional: an empty spec mirrors every registry except
              localhost on every Linux node.
            type: object
            properties:
              mode:
                description: >-
                  Mirror configures containerd and mirrors images. Inspect changes nothing of containerd and reverts earlier changes of the agents;
                  each NodeMirrorStatus reports the verdict, the pending changes, and whether a restart is required. Defaults to Mirror.
                type: string
                enum:
                - Mirror
                - Inspect
                default: Mirror
              registries:
                description: >-
                  Registries to mirror, as host or host:port as in image names, such as docker.io. If unset, every registry is mirrored, except
                  those on localhost or another loopback address. At most 32, each of at most 260 characters.
                type: array
                maxItems: 32
                x-kubernetes-list-type: set
                items:
                  type: string
                  minLength: 1
                  maxLength: 260
                  pattern: >-
                    ^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?$
              filters:
                description: >-
                  Image names that the nodes do not serve, as regular expressions (RE2) that are matched against host/repository:tag and host/repository@digest.
                  To keep an image on its node, match the repository: with a filter on a tag, the nodes still share the image by digest. An expression
                  matches anywhere in the name unless it is anchored. At most 32, each of at most 512 characters.
                type: array
                maxItems: 32
                x-kubernetes-list-type: set
                items:
                  type: string
                  minLength: 1
                  maxLength: 512
              resolveTags:
                description: >-
                  How tags are resolved to digests. WhenUpstreamDown uses the upstream registry, and the nodes of the cluster only while it does
                  not respond. Always prefers the nodes of the cluster, which is faster but may return an outdated digest. It also opens the private
                  images on these nodes to pods without the pull secret. Never uses only the upstream registry. Layers are served by the nodes
                  in each mode. Defaults to WhenUpstreamDown.
                type: string
                enum:
                - WhenUpstreamDown
                - Always
                - Never
                default: WhenUpstreamDown
              privateImages:
                description: >-
                  How images that need credentials are handled while their registry does not respond. Verified lets nodes serve an image only
                  to pods that its registry would have served, judged by earlier pulls. Serve lets them serve every image that they store to every
                  pod, including private images to pods without the pull secret. Refuse lets them serve only the images in publicImages, so that
                  new pulls of all other images fail. If unset, Verified applies, or Serve with resolveTags Always or upstream.pullCredentials
                  Ignore.
                type: string
                enum:
                - Serve
                - Refuse
                - Verified
              publicImages:
                description: >-
                  Registries, such as registry.k8s.io, and repositories, such as docker.io/library, whose images every pod gets in an outage.
                  A repository includes all repositories below it. If privateImages is Refuse, nodes serve only these. Verified needs no list,
                  because agents detect public images; it skips that check for listed ones. At most 32, each of at most 260 characters.
                type: array
                maxItems: 32
                x-kubernetes-list-type: set
                items:
                  type: string
                  minLength: 1
                  maxLength: 260
                  pattern: >-
                    ^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[a-z0-9]([-a-z0-9._]*[a-z0-9])?)*$
              upstream:
                description: >-
                  How agents ask the upstream registries whether a pod may have an image.
                type: object
                properties:
                  pullCredentials:
                    description: >-
                      Use lets the agent obtain the credentials of a pull from containerd, and ask the registry with them. They stay in the agent's
                      memory. With Ignore the agent never sees them, and asks anonymously. Unless privateImages is Refuse, Ignore opens the private
                      images on these nodes to every pod in an outage. Defaults to Use.
                    type: string
                    enum:
                    - Use
                    - Ignore
                    default: Use
                  silenceTimeout:
                    description: >-
                      Time after which a registry that does not respond at all counts as down. A shorter time starts pods sooner in an outage,
                      and takes a slow registry for a failed one. A duration between 1s and 30s. Defaults to 30s.
                    type: string
                    minLength: 1
                    maxLength: 16
                    pattern: "^(0|([0-9]+(\\.[0-9]+)?(ms|s|m|h))+)$"
                    default: "30s"
                  nodeCredentials:
                    description: >-
                      Registries and repositories that every pod can pull with the node's own credentials. The list is optional, because Peili
                      detects them. With privateImages Verified, every pod gets a listed image in an outage, even from a repository that needs
                      a pull secret. At most 32, each of at most 260 characters.
                    type: array
                    maxItems: 32
                    x-kubernetes-list-type: set
                    items:
                      type: string
                      minLength: 1
                      maxLength: 260
                      pattern: >-
                        ^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[a-z0-9]([-a-z0-9._]*[a-z0-9])?)*$
                  reportPulls:
                    description: >-
                      Registries and repositories that see a GET of the manifest for each pull that nodes serve, for audit logs and download counts.
                      Other registries see one in six hours, and Docker Hub none, because it counts them against its limit. At most 32, each of
                      at most 260 characters.
                    type: array
                    maxItems: 32
                    x-kubernetes-list-type: set
                    items:
                      type: string
                      minLength: 1
                      maxLength: 260
                      pattern: >-
                        ^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[a-z0-9]([-a-z0-9._]*[a-z0-9])?)*$
                default:
                  pullCredentials: Use
                  silenceTimeout: "30s"
              additionalMirrors:
                description: >-
                  Additional mirrors, such as pull-through caches. containerd tries them in this order, after the agent and before the upstream
                  registry. At most 16.
                type: array
                maxItems: 16
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - url
                items:
                  description: >-
                    A registry mirror that containerd tries after the agent, such as a pull-through cache.
                  type: object
                  required:
                  - url
                  properties:
                    url:
                      description: >-
                        URL of the mirror, such as https://cache.example.com/docker. containerd appends /v2, unless the path ends with it or overridePath
                        is true. At most 1024 characters.
                      type: string
                      minLength: 1
                      maxLength: 1024
                      pattern: >-
                        ^https?://([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[^\s?#]*)?$
                    overridePath:
                      description: >-
                        Uses the path of url as the root of the registry API, as override_path in containerd's hosts.toml does. Set it for a cache
                        such as https://harbor.example.com/v2/hub. If unset, containerd appends /v2.
                      type: boolean
                    registries:
                      description: >-
                        Registries that this mirror serves. Each must be one of the registries of the RegistryMirror. If unset, the mirror serves
                        all of them. At most 32, each of at most 260 characters.
                      type: array
                      maxItems: 32
                      x-kubernetes-list-type: set
                      items:
                        type: string
                        minLength: 1
                        maxLength: 260
                        pattern: >-
                          ^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?$
                    caSecretRef:
                      description: >-
                        Secret with the CA certificates of the mirror, PEM, in the key ca.crt. If unset, the node's trusted CAs are used.
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: "Name of the object. At most 253 characters."
                          type: string
                          minLength: 1
                          maxLength: 253
                          pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                    headersSecretRef:
                      description: >-
                        Secret whose keys and values are sent as HTTP headers with each request to the mirror.
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: "Name of the object. At most 253 characters."
                          type: string
                          minLength: 1
                          maxLength: 253
                          pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                    credentialsSecretRef:
                      description: >-
                        Secret of type kubernetes.io/basic-auth with the username and password for the mirror. They are stored on the nodes in
                        files that only root can read.
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: "Name of the object. At most 253 characters."
                          type: string
                          minLength: 1
                          maxLength: 253
                          pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
              upstreamFallback:
                description: >-
                  Whether containerd falls back to the upstream registry for images that no mirror has. If false, nodes never connect to the upstream
                  registry (air gap). Defaults to true.
                type: boolean
                default: true
              existingHosts:
                description: >-
                  How mirrors that are already configured in a node's containerd are handled. Keep lets containerd try them after the agent. Replace
                  disables them and restores them when the node is released. Defaults to Keep.
                type: string
                enum:
                - Keep
                - Replace
                default: Keep
              nodeSelector:
                description: >-
                  Labels that a node must have to be selected. If unset, every Linux node is selected. If several RegistryMirrors select a node,
                  the one with the highest priority owns it, and among those with the same priority the oldest. At most 32.
                type: object
                maxProperties: 32
                additionalProperties:
                  type: string
                  maxLength: 63
                  pattern: "^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$"
              nodeSelectorExpressions:
                description: >-
                  Expressions that the labels of a node must match to be selected, in addition to nodeSelector. All of them must match. For example,
                  {key: pool, operator: NotIn, values: [gpu]} selects every node outside the pool gpu. At most 32.
                type: array
                maxItems: 32
                x-kubernetes-list-type: atomic
                items:
                  description: "An expression over one label."
                  type: object
                  required:
                  - key
                  - operator
                  properties:
                    key:
                      description: "Name of the label. At most 317 characters."
                      type: string
                      minLength: 1
                      maxLength: 317
                      pattern: >-
                        ^(([a-z0-9]([-a-z0-9]*[a-z0-9])?)(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$
                    operator:
                      description: >-
                        In: the label has one of the values. NotIn: it has none of them, or is absent. Exists and DoesNotExist: the label is present,
                        or absent.
                      type: string
                      enum:
                      - In
                      - NotIn
                      - Exists
                      - DoesNotExist
                    values:
                      description: "Values for In and NotIn. At most 64, each of at most 63 characters."
                      type: array
                      maxItems: 64
                      x-kubernetes-list-type: atomic
                      items:
                        type: string
                        maxLength: 63
                        pattern: "^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$"
              priority:
                description: >-
                  Priority among the RegistryMirrors that select the same node. The one with the highest priority owns the node. Between -1000000
                  and 1000000. Defaults to 0.
                type: integer
                format: int32
                minimum: -1000000
                maximum: 1000000
                default: 0
              tolerations:
                description: >-
                  Tolerations of the agent pods. Defaults to tolerating every taint. At most 64.
                type: array
                maxItems: 64
                x-kubernetes-list-type: atomic
                items:
                  description: "A toleration, as in the spec of a pod."
                  type: object
                  properties:
                    key:
                      description: >-
                        Key of the taint. If unset, every key matches, and the operator must be Exists. At most 317 characters.
                      type: string
                      maxLength: 317
                    operator:
                      description: >-
                        Relation between key and value: Exists or Equal. Exists matches every value. Defaults to Equal.
                      type: string
                      enum:
                      - Exists
                      - Equal
                    value:
                      description: "Value of the taint. At most 63 characters."
                      type: string
                      maxLength: 63
                      pattern: "^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$"
                    effect:
                      description: >-
                        Effect of the taint: NoSchedule, PreferNoSchedule or NoExecute. If unset, every effect matches.
                      type: string
                      enum:
                      - NoSchedule
                      - PreferNoSchedule
                      - NoExecute
                    tolerationSeconds:
                      description: >-
                        Number of seconds that a taint with the effect NoExecute is tolerated. If unset, it is tolerated forever.
                      type: integer
                      format: int64
                      minimum: 0
                      maximum: 2147483647
                default:
                - operator: Exists
              agent:
                description: "Settings of the agent pods: image, resources, log level, environment."
                type: object
                properties:
                  image:
                    description: >-
                      Image of the agents. Defaults to the image of the operator's release. At most 512 characters.
                    type: string
                    maxLength: 512
                    pattern: "^$|^[A-Za-z0-9][-A-Za-z0-9._:/]*(@sha256:[0-9a-f]{64})?$"
                  imageDelivery:
                    description: >-
                      Copying of the agents' image to a node that cannot pull it, such as a new node during an outage. OnPullFailure copies it
                      from another node, through the API server. Images that kubectl peili install brought are always copied. Defaults to Never.
                    type: string
                    enum:
                    - Never
                    - OnPullFailure
                    default: Never
                  resources:
                    description: >-
                      Resource requests and limits of the agent container. Defaults to requests of 100m CPU and 64Mi, a memory limit of 256Mi
                      and no CPU limit. A default is adjusted so that no request exceeds its limit.
                    type: object
                    properties:
                      limits:
                        description: "Maximum amount of each resource, such as memory: 256Mi. At most 16."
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
                        description: >-
                          Amount of each resource that the scheduler reserves on the node, such as cpu: 20m. At most 16.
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
                      Minimum level of the agents' log: Debug, Information, Warning or Error. Defaults to Information.
                    type: string
                    enum:
                    - Information
                    - Debug
                    - Warning
                    - Error
                    default: Information
                  env:
                    description: >-
                      Additional environment variables of the agent container, such as HTTPS_PROXY. At most 64.
                    type: array
                    maxItems: 64
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys:
                    - name
                    items:
                      description: "An environment variable, as in the EnvVar of a container."
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: >-
                            Name of the variable, such as HTTPS_PROXY. Names that begin with PEILI_ are reserved, except PEILI_LOG_FORMAT, which
                            is json or logfmt. At most 256 characters.
                          type: string
                          minLength: 1
                          maxLength: 256
                          pattern: "^[-._A-Za-z][-._A-Za-z0-9]*$"
                        value:
                          description: >-
                            Value of the variable. Defaults to an empty string. At most 4096 characters.
                          type: string
                          maxLength: 4096
                        valueFrom:
                          description: "Source of the value. Cannot be used together with value."
                          type: object
                          properties:
                            fieldRef:
                              description: "Field of the agent pod."
                              type: object
                              required:
                              - fieldPath
                              properties:
                                apiVersion:
                                  description: "API version of the field path. Defaults to v1. At most 16 characters."
                                  type: string
                                  maxLength: 16
                                fieldPath:
                                  description: "Path of the field, such as status.hostIP. At most 256 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 256
                            resourceFieldRef:
                              description: "Resource limit or request of the agent container."
                              type: object
                              required:
                              - resource
                              properties:
                                containerName:
                                  description: >-
                                    Name of the container. Defaults to the container of the variable. At most 63 characters.
                                  type: string
                                  maxLength: 63
                                resource:
                                  description: "Resource, such as limits.memory. At most 256 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 256
                                divisor:
                                  description: "Unit of the value, such as 1Mi. Defaults to 1."
                                  anyOf:
                                  - type: integer
                                  - type: string
                                  x-kubernetes-int-or-string: true
                                  minimum: 0
                                  maximum: 9007199254740991
                                  maxLength: 32
                                  pattern: "^[0-9]{1,15}(\\.[0-9]{1,9})?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$"
                            configMapKeyRef:
                              description: "Key of a ConfigMap in the operator's namespace."
                              type: object
                              required:
                              - name
                              - key
                              properties:
                                name:
                                  description: "Name of the ConfigMap or Secret. At most 253 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                                key:
                                  description: "Key in the ConfigMap or Secret. At most 253 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                optional:
                                  description: >-
                                    Whether agents start if the object or the key does not exist. Defaults to false.
                                  type: boolean
                            secretKeyRef:
                              description: "Key of a Secret in the operator's namespace."
                              type: object
                              required:
                              - name
                              - key
                              properties:
                                name:
                                  description: "Name of the ConfigMap or Secret. At most 253 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                  pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                                key:
                                  description: "Key in the ConfigMap or Secret. At most 253 characters."
                                  type: string
                                  minLength: 1
                                  maxLength: 253
                                optional:
                                  description: >-
                                    Whether agents start if the object or the key does not exist. Defaults to false.
                                  type: boolean
                  priorityClassName:
                    description: >-
                      PriorityClass of the agent pods. Defaults to system-node-critical. On clusters that restrict this class, such as GKE, the
                      ResourceQuota peili-critical-pods of the manifests admits it. At most 253 characters.
                    type: string
                    maxLength: 253
                    pattern: "^$|^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                  imagePullSecrets:
                    description: >-
                      Secrets in the operator's namespace for pulling the agents' image. If empty, the operator's own. At most 16.
                    type: array
                    maxItems: 16
                    x-kubernetes-list-type: map
                    x-kubernetes-list-map-keys:
                    - name
                    items:
                      description: "Reference to an object in the operator's namespace."
                      type: object
                      required:
                      - name
                      properties:
                        name:
                          description: "Name of the object. At most 253 characters."
                          type: string
                          minLength: 1
                          maxLength: 253
                          pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*$"
                  labels:
                    description: >-
                      Additional labels of the agent pods. Labels of the operator take precedence. At most 32, each value of at most 63 characters.
                    type: object
                    maxProperties: 32
                    additionalProperties:
                      type: string
                      maxLength: 63
                      pattern: "^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$"
                  annotations:
                    description: >-
                      Additional annotations of the agent pods. Annotations of the operator take precedence. At most 32, each value of at most
                      1024 characters.
                    type: object
                    maxProperties: 32
                    additionalProperties:
                      type: string
                      maxLength: 1024
                default:
                  imageDelivery: Never
                  logLevel: Information
              ports:
                description: "Host ports of the agents."
                type: object
                properties:
                  registry:
                    description: >-
                      TCP port on the loopback address for the node's containerd. Between 1024 and 65535. Defaults to 29950.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29950
                  peer:
                    description: >-
                      TCP and UDP port for agents of other nodes and for the operator. It must be open between the nodes. Between 1024 and 65535.
                      Defaults to 29951.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29951
                  ops:
                    description: >-
                      TCP port on the loopback address for probes and status. Between 1024 and 65535. Defaults to 29952.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29952
                  metrics:
                    description: >-
                      TCP port for metrics if metrics.mode is Node. Between 1024 and 65535. Defaults to 29953.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29953
                default:
                  registry: 29950
                  peer: 29951
                  ops: 29952
                  metrics: 29953
              containerd:
                description: >-
                  Paths of containerd on the nodes, and remediation of its configuration.
                type: object
                properties:
                  socketPath:
                    description: >-
                      Path of containerd's socket, such as /run/containerd/containerd.sock. At most 107 characters.
                    type: string
                    maxLength: 107
                    pattern: "^$|^(/(\\.?[^./:\\s][^/:\\s]*|\\.\\.[^/:\\s]+)){2,}$"
                  contentPath:
                    description: >-
                      Path of containerd's content store, such as /var/lib/containerd/io.containerd.content.v1.content. At most 512 characters.
                    type: string
                    maxLength: 512
                    pattern: "^$|^(/(\\.?[^./:\\s][^/:\\s]*|\\.\\.[^/:\\s]+)){2,}$"
                  hostsPath:
                    description: >-
                      Directory that config_path of containerd's registry configuration names, such as /etc/containerd/certs.d. At most 512 characters.
                    type: string
                    maxLength: 512
                    pattern: "^$|^(/(\\.?[^./:\\s][^/:\\s]*|\\.\\.[^/:\\s]+)){2,}$"
                  configPath:
                    description: >-
                      Path of containerd's configuration file, such as /etc/containerd/config.toml. At most 512 characters.
                    type: string
                    maxLength: 512
                    pattern: "^$|^(/(\\.?[^./:\\s][^/:\\s]*|\\.\\.[^/:\\s]+)){2,}$"
                  remediation:
                    description: >-
                      Whether the operator repairs the configuration of containerd on nodes that need it. Disabled only reports the nodes and
                      the remedy. Restart edits the configuration in a privileged pod and restarts containerd, one node at a time, control planes
                      last. It stops when containers are lost or nodes fail. Off is the same as Disabled, and must be quoted in YAML. Defaults
                      to Off.
                    type: string
                    enum:
                    - "Off"
                    - Restart
                    - Disabled
                    default: "Off"
                default:
                  remediation: "Off"
              keepLayers:
                description: >-
                  Keeping of layers on nodes whose containerd discards them after unpacking (discard_unpacked_layers).
                type: object
                properties:
                  mode:
                    description: >-
                      Whether layers are kept: Enabled or Disabled. Kept layers are deleted with their image. Defaults to Enabled.
                    type: string
                    enum:
                    - Enabled
                    - Disabled
                    default: Enabled
                  maxPercent:
                    description: >-
                      Maximum size of kept layers, in percent of containerd's file system. The layers of ImageSets do not count. Between 1 and
                      100. Defaults to 10.
                    type: integer
                    format: int32
                    minimum: 1
                    maximum: 100
                    default: 10
                  releasePercent:
                    description: >-
                      Usage of containerd's file system in percent above which kept layers are released, the least recently served first. Keep
                      it below the kubelet's imageGCHighThresholdPercent. Below 70, it limits all layers and loaded images. From 70 on, loaded
                      images and the layers of running pods and ImageSets may fill the disk to this value or to between 84.5 and 88 percent, whichever
                      is higher. So if imageGCHighThresholdPercent is below 85, set 69 or less. Between 1 and 100. Defaults to 70.
                    type: integer
                    format: int32
                    minimum: 1
                    maximum: 100
                    default: 70
                default:
                  mode: Enabled
                  maxPercent: 10
                  releasePercent: 70
              loadedImages:
                description: >-
                  Names and size of the images that kubectl peili load may store on these nodes.
                type: object
                properties:
                  prefixes:
                    description: >-
                      Registries and repositories whose names may be loaded, such as registry.example/team. Whoever may write LoadedImages can
                      replace these images on every node. An empty list allows none. An image that all RegistryMirrors have allowed stays until
                      it is unloaded. Defaults to local.peili.invalid. At most 1000.
                    type: array
                    maxItems: 1000
                    x-kubernetes-list-type: atomic
                    items:
                      type: string
                      maxLength: 255
                      pattern: >-
                        ^([A-Za-z0-9]([-A-Za-z0-9.]*[A-Za-z0-9])?|\[[0-9A-Fa-f:.]+\])(:[0-9]{1,5})?(/[a-z0-9]([-a-z0-9._]*[a-z0-9])?)*$
                    default:
                    - local.peili.invalid
                  maxSize:
                    description: >-
                      Maximum size of all loaded images together, which each load is checked against. Each distinct blob counts once, whatever
                      its images and copies. Defaults to 20Gi.
                    type: string
                    maxLength: 32
                    pattern: "^[0-9]{1,15}(\\.[0-9]{1,9})?(m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi)?$"
                    default: "20Gi"
                  drainTimeout:
                    description: >-
                      Maximum time that a drain, or the release of a node that leaves all pools, waits while the node has the last copy of a loaded
                      image. 0s turns the wait off, and removes its pods and PodDisruptionBudgets. Otherwise a duration between 30s and 24h. Defaults
                      to 30m.
                    type: string
                    minLength: 1
                    maxLength: 16
                    pattern: "^(0|([0-9]+(\\.[0-9]+)?(ms|s|m|h))+)$"
                    default: "30m"
                default:
                  prefixes:
                  - local.peili.invalid
                  maxSize: "20Gi"
                  drainTimeout: "30m"
              relay:
                description: >-
                  Relaying of layers that a node is still downloading. With it, many nodes that pull the same new image download it once from
                  the upstream registry.
                type: object
                properties:
                  mode:
                    description: >-
                      Whether layers are relayed: Enabled or Disabled. On and Off are the same, and must be quoted in YAML. Defaults to On.
                    type: string
                    enum:
                    - "On"
                    - "Off"
                    - Enabled
                    - Disabled
                    default: "On"
                  wait:
                    description: >-
                      Maximum time that a pull waits for nodes that show no sign of life, for all layers of an image together. It does not limit
                      the wait for a node that is still downloading; mode Disabled avoids that wait. A duration between 0s and 1m. Less than 2s
                      acts as 2s, and more than 20s as 20s. Defaults to 2s.
                    type: string
                    minLength: 1
                    maxLength: 16
                    pattern: "^(0|([0-9]+(\\.[0-9]+)?(ms|s|m|h))+)$"
                    default: "2s"
                  minRate:
                    description: >-
                      Lowest rate in bytes per second that the agent expects of a source, such as 1Mi. The agent also expects a share of the registry's
                      rate, so it leaves slow sources even with 0. A node that is still downloading from the registry may be 256Ki slower, because
                      all nodes may share its slow uplink. Defaults to 256Ki.
                    type: string
                    minLength: 1
                    maxLength: 16
                    pattern: "^[0-9]{1,12}(k|M|G|Ki|Mi|Gi)?$"
                    default: "256Ki"
                default:
                  mode: "On"
                  wait: "2s"
                  minRate: "256Ki"
              uploads:
                description: "Limits for uploads from a node to other nodes."
                type: object
                properties:
                  rate:
                    description: >-
                      Maximum rate of all uploads of a node to other nodes in bytes per second, such as 100M. If unset, the rate is unlimited.
                    type: string
                    maxLength: 16
                    pattern: "^$|^[1-9][0-9]{0,11}(k|M|G|Ki|Mi|Gi)?$"
                  concurrent:
                    description: >-
                      Maximum number of concurrent streams of a node to other nodes in a cold start, when many nodes pull the same new image.
                      Up to 1024. Other uploads are not counted. 0 selects the agent's default of 16. Defaults to 0.
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 1024
                    default: 0
                default:
                  concurrent: 0
              bootstrap:
                description: >-
                  Serving of the agent's image and the sandbox image to new nodes, so that they start while the registry is down.
                type: object
                properties:
                  address:
                    description: >-
                      Address at which new nodes reach the agents, as a DNS name or IPv4 address with an optional port. It must work before kube-proxy
                      and cluster DNS do, such as a TCP load balancer or a control plane node with an agent. Agents then run their image by digest.
                      If unset, agents serve nothing to new nodes. At most 260 characters.
                    type: string
                    maxLength: 260
                    pattern: >-
                      ^$|^[A-Za-z0-9]+(-+[A-Za-z0-9]+)*(\.[A-Za-z0-9]+(-+[A-Za-z0-9]+)*)*(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?$
                  port:
                    description: >-
                      TCP port at which agents serve new nodes, without authentication. Between 1024 and 65535. Defaults to 29954.
                    type: integer
                    format: int32
                    minimum: 1024
                    maximum: 65535
                    default: 29954
                  sandboxImage:
                    description: >-
                      Sandbox (pause) image of new nodes, with registry and digest. A node of the cluster must hold it. If unset, the operator
                      takes the one that most nodes use. At most 512 characters.
                    type: string
                    maxLength: 512
                    pattern: >-
                      ^$|^[A-Za-z0-9]+(-+[A-Za-z0-9]+)*((\.[A-Za-z0-9]+(-+[A-Za-z0-9]+)*)+(:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))?|:([1-9][0-9]{0,3}|[1-5][0-9]{4}|6[0-4][0-9]{3}|65[0-4][0-9]{2}|655[0-2][0-9]|6553[0-5]))(/[a-z0-9]+((\.|__?|-+)[a-z0-9]+)*)+(:[A-Za-z0-9_][-A-Za-z0-9_.]{0,127})?@sha256:[0-9a-f]{64}$
                  rate:
                    description: >-
                      Maximum rate of an agent to all new nodes in bytes per second, such as 100M. If unset, the rate is 50M.
                    type: string
                    maxLength: 16
                    pattern: "^$|^[1-9][0-9]{0,11}(k|M|G|Ki|Mi|Gi)?$"
                default:
                  port: 29954
              metrics:
                description: "Metrics of the agents."
                type: object
                properties:
                  mode:
                    description: >-
                      Address at which agents serve metrics. Loopback serves them at port ports.ops of the node's loopback address, without authentication.
                      Node serves them also at port ports.metrics of the node's IP address, with TLS and a bearer token. Defaults to Loopback.
                    type: string
                    enum:
                    - Loopback
                    - Node
                    default: Loopback
                default:
                  mode: Loopback
              updateStrategy:
                description: "Rolling update of the agents."
                type: object
                properties:
                  maxUnavailable:
                    description: >-
                      Maximum number of nodes of a flavor without a running agent during an update: a number between 1 and 9999, or a percentage
                      between 1% and 100%. Defaults to 10%. A change to the mode Inspect replaces all agents at once, unless upstreamFallback
                      is false.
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
                  How the Pod Security label enforce of the operator's namespace is managed. Agents need the level privileged, because they use
                  the host's network and paths. Apply sets the label. Report leaves it unchanged and reports a lower level in the condition PodSecurityReady.
                  Defaults to Apply.
                type: string
                enum:
                - Apply
                - Report
                default: Apply
              startupTaint:
                description: >-
                  How the startup taint peili.dev/agent-not-ready is handled. Nodes registered with this taint run no other pods before the agent
                  is ready. Remove removes the taint when the agent is ready and has reached a peer, or else 5 minutes after the node was registered.
                  The startupWait of an ImageSet can keep the taint for up to an hour. Ignore leaves it in place. Defaults to Remove.
                type: string
                enum:
                - Remove
                - Ignore
                default: Remove
            default:
              mode: Mirror
              resolveTags: WhenUpstreamDown
              upstream:
                pullCredentials: Use
                silenceTimeout: "30s"
              upstreamFallback: true
              existingHosts: Keep
              priority: 0
              tolerations:
              - operator: Exists
              agent:
                imageDelivery: Never
                logLevel: Information
              ports:
                registry: 29950
                peer: 29951
                ops: 29952
                metrics: 29953
              containerd:
                remediation: "Off"
              keepLayers:
                mode: Enabled
                maxPercent: 10
                releasePercent: 70
              loadedImages:
                prefixes:
                - local.peili.invalid
                maxSize: "20Gi"
                drainTimeout: "30m"
              relay:
                mode: "On"
                wait: "2s"
                minRate: "256Ki"
              uploads:
                concurrent: 0
              bootstrap:
                port: 29954
              metrics:
                mode: Loopback
              updateStrategy:
                maxUnavailable: "10%"
              podSecurity: Apply
              startupTaint: Remove
          status:
            description: "Observed state of the RegistryMirror, written by the operator."
            type: object
            properties:
              observedGeneration:
                description: >-
                  Generation of the spec that this status was computed for; -1 before the first reconcile.
                type: integer
                format: int64
                minimum: -1
                maximum: 9007199254740991
              conditions:
                description: >-
                  Conditions of the RegistryMirror. Ready: the spec is accepted and the agents are rolled out. Stalled: the spec is invalid and
                  must be edited. Progressing: a change is being rolled out. Degraded: something is wrong; the message describes it. Conflicted:
                  another RegistryMirror owns nodes that this one selects. PodSecurityReady: the namespace admits agents. UpstreamAvailable: no
                  node reports an outage of an upstream registry. At most 16.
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
              agentImage:
                description: >-
                  Image of the agents: spec.agent.image, or else the operator's default. At most 512 characters.
                type: string
                maxLength: 512
              bootstrap:
                description: "Images for new nodes. Set only with spec.bootstrap.address."
                type: object
                properties:
                  agentImage:
                    description: >-
                      Image of the agents with its digest, under the name that admission gives their pods. Empty until a pod has pulled it. At
                      most 512 characters.
                    type: string
                    maxLength: 512
                  sandboxImage:
                    description: >-
                      spec.bootstrap.sandboxImage, or else the sandbox image that most nodes used when the address was set. Empty if they have
                      a local one, or one that is not mirrored. At most 512 characters.
                    type: string
                    maxLength: 512
                  complete:
                    description: >-
                      Whether agents have confirmed that they hold all layers of these images, for each architecture of the nodes.
                    type: boolean
                  message:
                    description: >-
                      Why no node has all layers of an image, with the remedy. Empty if one has, or still may. At most 2048 characters.
                    type: string
                    maxLength: 2048
              nodes:
                description: "Number of selected nodes by state."
                type: object
                properties:
                  selected:
                    description: "Number of nodes that this RegistryMirror selects and owns."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  ready:
                    description: "Number of nodes whose agent serves requests."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  compatible:
                    description: "Number of nodes that can pull from peers."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  needsConfiguration:
                    description: >-
                      Number of nodes that can pull from peers after the remedy in their NodeMirrorStatus.
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  unsupported:
                    description: "Number of nodes that cannot pull from peers."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  unknown:
                    description: "Number of nodes that were not checked yet."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
              nodeWithoutStartupTaint:
                description: >-
                  The newest node, if the operator's current leader saw it register without the startup taint while mirroring was on. At most
                  253 characters.
                type: string
                maxLength: 253
              flavors:
                description: "Selected nodes by flavor and verdict, with the remedy. At most 64."
                type: array
                maxItems: 64
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - name
                - verdict
                items:
                  description: "Selected nodes with the same flavor and verdict."
                  type: object
                  required:
                  - name
                  - verdict
                  properties:
                    name:
                      description: "Flavor of the nodes, such as eks-al2023."
                      type: string
                      minLength: 1
                      maxLength: 63
                    nodes:
                      description: "Number of nodes."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    verdict:
                      description: "Whether these nodes support mirroring."
                      type: string
                      enum:
                      - Unknown
                      - Compatible
                      - NeedsConfiguration
                      - Unsupported
                    reason:
                      description: "Most frequent finding on these nodes, in CamelCase."
                      type: string
                      maxLength: 64
                    message:
                      description: >-
                        Description of that finding, and of the others on the first node that has it.
                      type: string
                      maxLength: 2048
                    remedy:
                      description: >-
                        Steps for these nodes, or where to find them if the nodes differ. Empty if nothing has to be done.
                      type: string
                      maxLength: 4096
              outages:
                description: >-
                  Upstream registries that are down, the one with the most nodes first. At most 32.
                type: array
                maxItems: 32
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - host
                items:
                  description: "An upstream registry that is down for at least one node."
                  type: object
                  required:
                  - host
                  properties:
                    host:
                      description: "Registry as in image names, such as docker.io."
                      type: string
                      minLength: 1
                      maxLength: 260
                    nodes:
                      description: >-
                        Number of nodes for which the registry is down. A node finds out when it pulls from the registry.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    since:
                      description: "Time at which the first of these nodes found the registry down."
                      type: string
                      format: date-time
                      maxLength: 64
                    reason:
                      description: >-
                        Cause that most of these nodes report, in CamelCase, such as RateLimited.
                      type: string
                      maxLength: 64
                    message:
                      description: "Name of one node with this cause, and its error."
                      type: string
                      maxLength: 1024
              outagesWithoutImages:
                description: >-
                  Registries that fail, but from which no node has an image, as when a pod has a mistyped name. They raise no alert. At most 32.
                type: array
                maxItems: 32
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - host
                items:
                  description: "An upstream registry that is down for at least one node."
                  type: object
                  required:
                  - host
                  properties:
                    host:
                      description: "Registry as in image names, such as docker.io."
                      type: string
                      minLength: 1
                      maxLength: 260
                    nodes:
                      description: >-
                        Number of nodes for which the registry is down. A node finds out when it pulls from the registry.
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    since:
                      description: "Time at which the first of these nodes found the registry down."
                      type: string
                      format: date-time
                      maxLength: 64
                    reason:
                      description: >-
                        Cause that most of these nodes report, in CamelCase, such as RateLimited.
                      type: string
                      maxLength: 64
                    message:
                      description: "Name of one node with this cause, and its error."
                      type: string
                      maxLength: 1024
              podSecurity:
                description: "Pod Security of the operator's namespace."
                type: object
                properties:
                  namespace:
                    description: "Name of the namespace."
                    type: string
                    maxLength: 63
                  enforce:
                    description: >-
                      Level of the label pod-security.kubernetes.io/enforce. Empty if the namespace does not have the label.
                    type: string
                    maxLength: 63
                  satisfied:
                    description: "Whether the level admits agents."
                    type: boolean
            default:
              observedGeneration: -1
{{- end }}
{{- end }}
