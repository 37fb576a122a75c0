{{- /* Made by `make chart` from the kustomizations below config; do not edit. */ -}}
{{- if .Values.crds.install }}
{{- if semverCompare ">=1.25.0-0" .Capabilities.KubeVersion.Version }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: imagesets.peili.dev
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
    kind: ImageSet
    listKind: ImageSetList
    plural: imagesets
    shortNames:
    - imgset
    singular: imageset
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
      description: "Whether the images have reached the nodes."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
    - name: Images
      type: integer
      description: "Number of images."
      jsonPath: ".status.imageCount"
    - name: Nodes
      type: integer
      description: "Number of nodes that need images."
      jsonPath: ".status.nodes.wanted"
    - name: Complete
      type: integer
      description: "Number of nodes with all of their images."
      jsonPath: ".status.nodes.ready"
    - name: Pulling
      type: integer
      description: "Number of nodes that are pulling."
      jsonPath: ".status.nodes.pulling"
    - name: Failed
      type: integer
      description: "Number of nodes whose last pull failed."
      jsonPath: ".status.nodes.failed"
    - name: Size
      type: string
      description: "Compressed size of all images."
      jsonPath: ".status.size"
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
          ImageSet pulls images to nodes before a pod needs them. The kubelet of each node pulls them, so credentials are checked and image garbage
          collection applies as for any pod. The layers come from other nodes. A node that loses an image pulls it again. When an ImageSet is
          deleted, the images stay until the kubelets remove them. It applies to nodes that a RegistryMirror owns.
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
            description: "Images to pull, and the nodes that need them."
            type: object
            properties:
              images:
                description: >-
                  Image references as in a pod, by tag or by digest, such as docker.io/library/redis:7. At most 1000, each of at most 512 characters.
                type: array
                maxItems: 1000
                x-kubernetes-list-type: set
                items:
                  type: string
                  minLength: 1
                  maxLength: 512
                  x-kubernetes-validations:
                  - rule: >-
                      self.matches(r'^[A-Za-z0-9]([-A-Za-z0-9._]|:[A-Za-z0-9_]|/[A-Za-z0-9])*(@sha256:[0-9a-f]{64})?$')
                    message: >-
                      must be an image reference as in a pod, such as docker.io/library/redis:7 or one with @sha256:...
              workloads:
                description: >-
                  Workloads whose images belong to the set, in addition to images. An image is added as soon as one of their pods has run it.
                  Requires the ClusterRole peili-workload-reader for the operator. If unset, no workload is selected.
                type: object
                properties:
                  kinds:
                    description: >-
                      Kinds of the workloads: Deployment, StatefulSet, DaemonSet or CronJob. If unset, all are selected. At most 4.
                    type: array
                    maxItems: 4
                    x-kubernetes-list-type: set
                    items:
                      type: string
                      enum:
                      - Deployment
                      - StatefulSet
                      - DaemonSet
                      - CronJob
                  namespaces:
                    description: >-
                      Namespaces of the workloads. If unset, every namespace is selected. At most 256.
                    type: array
                    maxItems: 256
                    x-kubernetes-list-type: set
                    items:
                      type: string
                      minLength: 1
                      maxLength: 63
                      x-kubernetes-validations:
                      - rule: "self.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')"
                        message: >-
                          must be the name of a namespace: lower-case letters, digits and dashes, without wildcards
                  matchLabels:
                    description: >-
                      Labels that a workload must have in its own metadata, not in its pod template. At most 32.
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
                  matchExpressions:
                    description: >-
                      Expressions that the labels of a workload must match, in addition to matchLabels. At most 16.
                    type: array
                    maxItems: 16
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
                            In: the label has one of the values. NotIn: it has none of them, or is absent. Exists and DoesNotExist: the label
                            is present, or absent.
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
                                must be the value of a label: at most 63 letters, digits, dashes, underscores and dots, with a letter or digit
                                first and last
                      x-kubernetes-validations:
                      - rule: >-
                          (self.operator in ['In', 'NotIn']) == (has(self.values) && self.values.size() > 0)
                        message: >-
                          must have values for the operators In and NotIn, and none for Exists and DoesNotExist
              nodeSelector:
                description: >-
                  Labels that a node must have to be selected. If unset, every node that a RegistryMirror owns is selected, including nodes that
                  join later. At most 32.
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
              nodeSelectorExpressions:
                description: >-
                  Expressions that the labels of a node must match to be selected, in addition to nodeSelector. All of them must match. At most
                  16.
                type: array
                maxItems: 16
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
              nodeExpressions:
                description: >-
                  Deprecated name of nodeSelectorExpressions. If both are set, all expressions must match. At most 16.
                type: array
                maxItems: 16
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
              copies:
                description: >-
                  Number of nodes that store each image and pin it against garbage collection, spread over zones, up to 1000. If a node is removed
                  or loses the image, another node pulls it. 0 selects every node, and pins nothing. Defaults to 0.
                type: integer
                format: int32
                minimum: 0
                maximum: 1000
                default: 0
              imagePullSecrets:
                description: >-
                  Secrets in the operator's namespace for pulling the images. At most 16.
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
              allowUnverified:
                description: >-
                  Whether the set copies images from other nodes although their registry has never accepted its credentials, for example imported
                  images. Every pod may then be able to use a private image on these nodes. If the registry answers 404 for an image, and its
                  repository has no grants, every pod can pull it from the nodes. Defaults to false.
                type: boolean
                default: false
              resources:
                description: >-
                  Resource requests and limits of each container of the pods that pull; there is one container per image. If unset, the pods have
                  none, unless the cluster requires them.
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
              parallelism:
                description: >-
                  Maximum number of nodes that pull or stage at the same time, from 1 to 1000. Defaults to 50.
                type: integer
                format: int32
                minimum: 1
                maximum: 1000
                default: 50
              movedTags:
                description: >-
                  How listed tags that move to another image in their registry are handled. With Follow, every node pulls the new image. With
                  Ignore, nodes keep their image, and only nodes without an image pull the new one. The tags of workloads are always ignored.
                  Defaults to Follow.
                type: string
                enum:
                - Follow
                - Ignore
                default: Follow
              checkInterval:
                description: >-
                  Interval at which one node checks whether a tag has moved, if movedTags is Follow. At least 1m. Defaults to 1h.
                type: string
                minLength: 1
                maxLength: 16
                x-kubernetes-validations:
                - rule: "self.matches(r'^(0|([0-9]+(\\.[0-9]+)?(ms|s|m|h))+)$')"
                  message: "must be a duration with the units ms, s, m or h, such as 1.5s or 1m30s"
                - rule: >-
                    !self.matches(r'^(0|([0-9]+(\.[0-9]+)?(ms|s|m|h))+)$') || duration(self) >= duration('1m')
                  message: "must be at least 1m"
                default: "1h"
              startupWait:
                description: >-
                  Maximum time that a new node keeps the startup taint peili.dev/agent-not-ready while it pulls these images, counted from the
                  registration of the node. Up to 1h. 0s removes the taint without waiting for images. Defaults to 0s.
                type: string
                minLength: 1
                maxLength: 16
                x-kubernetes-validations:
                - rule: "self.matches(r'^(0|([0-9]+(\\.[0-9]+)?(ms|s|m|h))+)$')"
                  message: "must be a duration with the units ms, s, m or h, such as 1.5s or 1m30s"
                - rule: >-
                    !self.matches(r'^(0|([0-9]+(\.[0-9]+)?(ms|s|m|h))+)$') || duration(self) <= duration('1h')
                  message: "must be at most 1h"
                default: "0s"
            x-kubernetes-validations:
            - rule: "self.copies == 0 || self.startupWait.matches(r'^0(ms|s|m|h)?$')"
              message: >-
                must not have copies together with startupWait: with copies, a new node does not need the images
            default:
              copies: 0
              allowUnverified: false
              parallelism: 50
              movedTags: Follow
              checkInterval: "1h"
              startupWait: "0s"
          status:
            description: "Observed state of the ImageSet, written by the operator."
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
                  Conditions of the ImageSet. Ready: at least nine of ten nodes got every image of this spec; nodes that join or lose an image
                  later do not change it. It is false while PullDenied keeps an image below spec.copies. Degraded: a pull fails, copies, pins
                  or layers are missing, or workloads cannot be read; the message has the cause. Stalled: the spec is invalid, or has neither
                  images nor workloads. At most 16.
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
              imageCount:
                description: "Number of images."
                type: integer
                format: int32
                minimum: 0
                maximum: 2147483647
              size:
                description: >-
                  Compressed size of all images, such as 412M. Empty until a node has one of them.
                type: string
                maxLength: 16
              nodes:
                description: "Number of nodes by state."
                type: object
                properties:
                  wanted:
                    description: "Number of nodes that need images."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  ready:
                    description: "Number of nodes with all of their images."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  pulling:
                    description: "Number of nodes that are pulling or staging."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  failed:
                    description: "Number of nodes whose last pull failed. The pull is retried."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  unavailable:
                    description: >-
                      Number of selected nodes that cannot have images: no agent can run there, or it does not respond. The other numbers leave
                      them out.
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
              pullSecrets:
                description: >-
                  Secrets that the set has pulled with. If one leaves the spec, registries must accept the set again. At most 16.
                type: array
                maxItems: 16
                x-kubernetes-list-type: atomic
                items:
                  type: string
                  maxLength: 253
              images:
                description: "State of each image. At most 1000."
                type: array
                maxItems: 1000
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - name
                items:
                  description: "State of one image of an ImageSet."
                  type: object
                  required:
                  - name
                  properties:
                    name:
                      description: "Image reference, as in the spec or in a workload."
                      type: string
                      minLength: 1
                      maxLength: 512
                    workload:
                      description: >-
                        One of the workloads that use the image, such as Deployment shop/cart. Empty for an image of spec.images.
                      type: string
                      maxLength: 512
                    digest:
                      description: "Digest of the image. Empty until a node has pulled it."
                      type: string
                      maxLength: 128
                    admittedAs:
                      description: >-
                        Reference that pods get instead, if an admission policy replaces it, for example its tag by a digest. Empty if none does.
                      type: string
                      maxLength: 1024
                    nodes:
                      description: "Number of nodes that have the image with all its layers."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    checkedAt:
                      description: "Time at which the image was last checked in its registry."
                      type: string
                      format: date-time
                      maxLength: 64
                    pulledAt:
                      description: >-
                        Time at which the registry first accepted the credentials of the set. Until then, only the registry can permit a pull.
                      type: string
                      format: date-time
                      maxLength: 64
                    deletedAt:
                      description: >-
                        Time at which the image was first missing in its registry. Nodes keep the image and pull it from each other.
                      type: string
                      format: date-time
                      maxLength: 64
                    reason:
                      description: >-
                        Reason for missing copies in CamelCase, such as ErrImagePull or LayersMissing. The image of a workload can also have AwaitingPod
                        (no pod has run it yet) or PullDenied (the credentials of the set cannot pull it). Empty if there is none.
                      type: string
                      maxLength: 64
                    message:
                      description: "Error of the registry or the node, with the name of an affected node."
                      type: string
                      maxLength: 2048
            default:
              observedGeneration: -1
        x-kubernetes-validations:
        - rule: >-
            self.metadata.name.size() <= 40 && self.metadata.name.matches(r'^[a-z0-9]([-a-z0-9]*[a-z0-9])?$')
          message: >-
            must have a metadata.name of at most 40 lower-case letters, digits and dashes, with a letter or digit first and last: pods are named
            after it
{{- else }}
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: imagesets.peili.dev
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
    kind: ImageSet
    listKind: ImageSetList
    plural: imagesets
    shortNames:
    - imgset
    singular: imageset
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
      description: "Whether the images have reached the nodes."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
    - name: Images
      type: integer
      description: "Number of images."
      jsonPath: ".status.imageCount"
    - name: Nodes
      type: integer
      description: "Number of nodes that need images."
      jsonPath: ".status.nodes.wanted"
    - name: Complete
      type: integer
      description: "Number of nodes with all of their images."
      jsonPath: ".status.nodes.ready"
    - name: Pulling
      type: integer
      description: "Number of nodes that are pulling."
      jsonPath: ".status.nodes.pulling"
    - name: Failed
      type: integer
      description: "Number of nodes whose last pull failed."
      jsonPath: ".status.nodes.failed"
    - name: Size
      type: string
      description: "Compressed size of all images."
      jsonPath: ".status.size"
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
          ImageSet pulls images to nodes before a pod needs them. The kubelet of each node pulls them, so credentials are checked and image garbage
          collection applies as for any pod. The layers come from other nodes. A node that loses an image pulls it again. When an ImageSet is
          deleted, the images stay until the kubelets remove them. It applies to nodes that a RegistryMirror owns.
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
            description: "Images to pull, and the nodes that need them."
            type: object
            properties:
              images:
                description: >-
                  Image references as in a pod, by tag or by digest, such as docker.io/library/redis:7. At most 1000, each of at most 512 characters.
                type: array
                maxItems: 1000
                x-kubernetes-list-type: set
                items:
                  type: string
                  minLength: 1
                  maxLength: 512
                  pattern: >-
                    ^[A-Za-z0-9]([-A-Za-z0-9._]|:[A-Za-z0-9_]|/[A-Za-z0-9])*(@sha256:[0-9a-f]{64})?$
              workloads:
                description: >-
                  Workloads whose images belong to the set, in addition to images. An image is added as soon as one of their pods has run it.
                  Requires the ClusterRole peili-workload-reader for the operator. If unset, no workload is selected.
                type: object
                properties:
                  kinds:
                    description: >-
                      Kinds of the workloads: Deployment, StatefulSet, DaemonSet or CronJob. If unset, all are selected. At most 4.
                    type: array
                    maxItems: 4
                    x-kubernetes-list-type: set
                    items:
                      type: string
                      enum:
                      - Deployment
                      - StatefulSet
                      - DaemonSet
                      - CronJob
                  namespaces:
                    description: >-
                      Namespaces of the workloads. If unset, every namespace is selected. At most 256.
                    type: array
                    maxItems: 256
                    x-kubernetes-list-type: set
                    items:
                      type: string
                      minLength: 1
                      maxLength: 63
                      pattern: "^[a-z0-9]([-a-z0-9]*[a-z0-9])?$"
                  matchLabels:
                    description: >-
                      Labels that a workload must have in its own metadata, not in its pod template. At most 32.
                    type: object
                    maxProperties: 32
                    additionalProperties:
                      type: string
                      maxLength: 63
                      pattern: "^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$"
                  matchExpressions:
                    description: >-
                      Expressions that the labels of a workload must match, in addition to matchLabels. At most 16.
                    type: array
                    maxItems: 16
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
                            In: the label has one of the values. NotIn: it has none of them, or is absent. Exists and DoesNotExist: the label
                            is present, or absent.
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
              nodeSelector:
                description: >-
                  Labels that a node must have to be selected. If unset, every node that a RegistryMirror owns is selected, including nodes that
                  join later. At most 32.
                type: object
                maxProperties: 32
                additionalProperties:
                  type: string
                  maxLength: 63
                  pattern: "^([A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?)?$"
              nodeSelectorExpressions:
                description: >-
                  Expressions that the labels of a node must match to be selected, in addition to nodeSelector. All of them must match. At most
                  16.
                type: array
                maxItems: 16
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
              nodeExpressions:
                description: >-
                  Deprecated name of nodeSelectorExpressions. If both are set, all expressions must match. At most 16.
                type: array
                maxItems: 16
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
              copies:
                description: >-
                  Number of nodes that store each image and pin it against garbage collection, spread over zones, up to 1000. If a node is removed
                  or loses the image, another node pulls it. 0 selects every node, and pins nothing. Defaults to 0.
                type: integer
                format: int32
                minimum: 0
                maximum: 1000
                default: 0
              imagePullSecrets:
                description: >-
                  Secrets in the operator's namespace for pulling the images. At most 16.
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
              allowUnverified:
                description: >-
                  Whether the set copies images from other nodes although their registry has never accepted its credentials, for example imported
                  images. Every pod may then be able to use a private image on these nodes. If the registry answers 404 for an image, and its
                  repository has no grants, every pod can pull it from the nodes. Defaults to false.
                type: boolean
                default: false
              resources:
                description: >-
                  Resource requests and limits of each container of the pods that pull; there is one container per image. If unset, the pods have
                  none, unless the cluster requires them.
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
              parallelism:
                description: >-
                  Maximum number of nodes that pull or stage at the same time, from 1 to 1000. Defaults to 50.
                type: integer
                format: int32
                minimum: 1
                maximum: 1000
                default: 50
              movedTags:
                description: >-
                  How listed tags that move to another image in their registry are handled. With Follow, every node pulls the new image. With
                  Ignore, nodes keep their image, and only nodes without an image pull the new one. The tags of workloads are always ignored.
                  Defaults to Follow.
                type: string
                enum:
                - Follow
                - Ignore
                default: Follow
              checkInterval:
                description: >-
                  Interval at which one node checks whether a tag has moved, if movedTags is Follow. At least 1m. Defaults to 1h.
                type: string
                minLength: 1
                maxLength: 16
                pattern: "^(0|([0-9]+(\\.[0-9]+)?(ms|s|m|h))+)$"
                default: "1h"
              startupWait:
                description: >-
                  Maximum time that a new node keeps the startup taint peili.dev/agent-not-ready while it pulls these images, counted from the
                  registration of the node. Up to 1h. 0s removes the taint without waiting for images. Defaults to 0s.
                type: string
                minLength: 1
                maxLength: 16
                pattern: "^(0|([0-9]+(\\.[0-9]+)?(ms|s|m|h))+)$"
                default: "0s"
            default:
              copies: 0
              allowUnverified: false
              parallelism: 50
              movedTags: Follow
              checkInterval: "1h"
              startupWait: "0s"
          status:
            description: "Observed state of the ImageSet, written by the operator."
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
                  Conditions of the ImageSet. Ready: at least nine of ten nodes got every image of this spec; nodes that join or lose an image
                  later do not change it. It is false while PullDenied keeps an image below spec.copies. Degraded: a pull fails, copies, pins
                  or layers are missing, or workloads cannot be read; the message has the cause. Stalled: the spec is invalid, or has neither
                  images nor workloads. At most 16.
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
              imageCount:
                description: "Number of images."
                type: integer
                format: int32
                minimum: 0
                maximum: 2147483647
              size:
                description: >-
                  Compressed size of all images, such as 412M. Empty until a node has one of them.
                type: string
                maxLength: 16
              nodes:
                description: "Number of nodes by state."
                type: object
                properties:
                  wanted:
                    description: "Number of nodes that need images."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  ready:
                    description: "Number of nodes with all of their images."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  pulling:
                    description: "Number of nodes that are pulling or staging."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  failed:
                    description: "Number of nodes whose last pull failed. The pull is retried."
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
                  unavailable:
                    description: >-
                      Number of selected nodes that cannot have images: no agent can run there, or it does not respond. The other numbers leave
                      them out.
                    type: integer
                    format: int32
                    minimum: 0
                    maximum: 2147483647
              pullSecrets:
                description: >-
                  Secrets that the set has pulled with. If one leaves the spec, registries must accept the set again. At most 16.
                type: array
                maxItems: 16
                x-kubernetes-list-type: atomic
                items:
                  type: string
                  maxLength: 253
              images:
                description: "State of each image. At most 1000."
                type: array
                maxItems: 1000
                x-kubernetes-list-type: map
                x-kubernetes-list-map-keys:
                - name
                items:
                  description: "State of one image of an ImageSet."
                  type: object
                  required:
                  - name
                  properties:
                    name:
                      description: "Image reference, as in the spec or in a workload."
                      type: string
                      minLength: 1
                      maxLength: 512
                    workload:
                      description: >-
                        One of the workloads that use the image, such as Deployment shop/cart. Empty for an image of spec.images.
                      type: string
                      maxLength: 512
                    digest:
                      description: "Digest of the image. Empty until a node has pulled it."
                      type: string
                      maxLength: 128
                    admittedAs:
                      description: >-
                        Reference that pods get instead, if an admission policy replaces it, for example its tag by a digest. Empty if none does.
                      type: string
                      maxLength: 1024
                    nodes:
                      description: "Number of nodes that have the image with all its layers."
                      type: integer
                      format: int32
                      minimum: 0
                      maximum: 2147483647
                    checkedAt:
                      description: "Time at which the image was last checked in its registry."
                      type: string
                      format: date-time
                      maxLength: 64
                    pulledAt:
                      description: >-
                        Time at which the registry first accepted the credentials of the set. Until then, only the registry can permit a pull.
                      type: string
                      format: date-time
                      maxLength: 64
                    deletedAt:
                      description: >-
                        Time at which the image was first missing in its registry. Nodes keep the image and pull it from each other.
                      type: string
                      format: date-time
                      maxLength: 64
                    reason:
                      description: >-
                        Reason for missing copies in CamelCase, such as ErrImagePull or LayersMissing. The image of a workload can also have AwaitingPod
                        (no pod has run it yet) or PullDenied (the credentials of the set cannot pull it). Empty if there is none.
                      type: string
                      maxLength: 64
                    message:
                      description: "Error of the registry or the node, with the name of an affected node."
                      type: string
                      maxLength: 2048
            default:
              observedGeneration: -1
{{- end }}
{{- end }}
