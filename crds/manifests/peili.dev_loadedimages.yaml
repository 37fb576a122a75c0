# Made by `make crds` from the records of crds/Peili.Crds; do not edit.
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  name: loadedimages.peili.dev
spec:
  group: peili.dev
  names:
    categories:
    - peili
    kind: LoadedImage
    listKind: LoadedImageList
    plural: loadedimages
    shortNames:
    - limg
    singular: loadedimage
  scope: Cluster
  versions:
  - name: v1alpha1
    served: true
    storage: true
    subresources:
      status: {}
    additionalPrinterColumns:
    - name: Image
      type: string
      description: "Name that pods use."
      jsonPath: ".spec.image"
    - name: Ready
      type: string
      description: "Whether the image is stored."
      jsonPath: ".status.conditions[?(@.type==\"Ready\")].status"
    - name: Degraded
      type: string
      description: "Whether a part of the spec is not met."
      jsonPath: ".status.conditions[?(@.type==\"Degraded\")].status"
    - name: Copies
      type: integer
      description: "Number of pinned copies."
      jsonPath: ".status.copies"
    - name: Digest
      type: string
      description: "Digest that the name resolves to."
      jsonPath: ".spec.content.digest"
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
          LoadedImage is a name of an image that no registry has. kubectl peili load creates it and uploads the image. Nodes keep pinned copies,
          and every agent resolves the name. Deleting it unloads the image.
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
            description: "Name, content and number of copies."
            type: object
            properties:
              image:
                description: >-
                  Name that pods use, with a registry and either a tag or a digest. The name of the object is derived from it.
                type: string
                maxLength: 255
              copies:
                description: >-
                  Number of nodes that keep a pinned copy. Between 1 and 16. Defaults to 2.
                type: integer
                format: int32
                minimum: 1
                maximum: 16
                default: 2
              content:
                description: >-
                  Image that the name resolves to. Unset until the first upload is complete.
                type: object
                required:
                - digest
                - mediaType
                - targetSize
                - size
                properties:
                  digest:
                    description: "Digest of the manifest or index."
                    type: string
                    maxLength: 71
                  mediaType:
                    description: "Media type of the manifest or index."
                    type: string
                    maxLength: 100
                  targetSize:
                    description: "Size of the manifest or index in bytes."
                    type: integer
                    format: int32
                    minimum: 1
                    maximum: 4194304
                  size:
                    description: "Size of all blobs in bytes. Agents store no more."
                    type: integer
                    format: int64
                    minimum: 1
                    maximum: 17592186044416
                  manifests:
                    description: >-
                      Digests of the manifests below an index that are loaded. An index may list further ones. At most 8.
                    type: array
                    maxItems: 8
                    x-kubernetes-list-type: atomic
                    items:
                      type: string
                      maxLength: 71
                  platforms:
                    description: >-
                      Platforms that are loaded, such as linux/amd64. Only their nodes keep copies. At most 8.
                    type: array
                    maxItems: 8
                    x-kubernetes-list-type: atomic
                    items:
                      type: string
                      maxLength: 64
                  blobs:
                    description: >-
                      Blobs of the image. One that several images list counts once towards spec.loadedImages.maxSize of a RegistryMirror. At most
                      512.
                    type: array
                    maxItems: 512
                    x-kubernetes-list-type: atomic
                    items:
                      description: "A layer, config, manifest or index of a loaded image."
                      type: object
                      required:
                      - digest
                      - size
                      properties:
                        digest:
                          description: "Digest of the blob."
                          type: string
                          maxLength: 71
                        size:
                          description: "Size of the blob in bytes."
                          type: integer
                          format: int64
                          minimum: 0
                          maximum: 17592186044416
              upload:
                description: >-
                  Upload in progress. The name keeps its content until the upload is complete.
                type: object
                required:
                - content
                - tokenDigest
                properties:
                  content:
                    description: "Image to upload. The agent accepts only its blobs."
                    type: object
                    required:
                    - digest
                    - mediaType
                    - targetSize
                    - size
                    properties:
                      digest:
                        description: "Digest of the manifest or index."
                        type: string
                        maxLength: 71
                      mediaType:
                        description: "Media type of the manifest or index."
                        type: string
                        maxLength: 100
                      targetSize:
                        description: "Size of the manifest or index in bytes."
                        type: integer
                        format: int32
                        minimum: 1
                        maximum: 4194304
                      size:
                        description: "Size of all blobs in bytes. Agents store no more."
                        type: integer
                        format: int64
                        minimum: 1
                        maximum: 17592186044416
                      manifests:
                        description: >-
                          Digests of the manifests below an index that are loaded. An index may list further ones. At most 8.
                        type: array
                        maxItems: 8
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                          maxLength: 71
                      platforms:
                        description: >-
                          Platforms that are loaded, such as linux/amd64. Only their nodes keep copies. At most 8.
                        type: array
                        maxItems: 8
                        x-kubernetes-list-type: atomic
                        items:
                          type: string
                          maxLength: 64
                      blobs:
                        description: >-
                          Blobs of the image. One that several images list counts once towards spec.loadedImages.maxSize of a RegistryMirror.
                          At most 512.
                        type: array
                        maxItems: 512
                        x-kubernetes-list-type: atomic
                        items:
                          description: "A layer, config, manifest or index of a loaded image."
                          type: object
                          required:
                          - digest
                          - size
                          properties:
                            digest:
                              description: "Digest of the blob."
                              type: string
                              maxLength: 71
                            size:
                              description: "Size of the blob in bytes."
                              type: integer
                              format: int64
                              minimum: 0
                              maximum: 17592186044416
                  tokenDigest:
                    description: >-
                      SHA-256 digest of a random token. The agent accepts blobs only together with the token.
                    type: string
                    maxLength: 71
            default:
              copies: 2
          status:
            description: "Observed state of the LoadedImage, written by the operator."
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
                  Conditions of the LoadedImage. Ready: the content has all copies that the nodes can keep. Degraded, only with spec.content:
                  copies are missing or unpinned, or a node cannot pull the name; the message has the remedy. Uploading, only with spec.upload:
                  an agent accepts the blobs. Unknown is work in progress. At most 16.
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
              copies:
                description: "Number of pinned copies on nodes whose agent responds."
                type: integer
                format: int32
                minimum: 0
                maximum: 2147483647
              nodes:
                description: "Nodes with these copies. At most 16."
                type: array
                maxItems: 16
                x-kubernetes-list-type: atomic
                items:
                  type: string
                  maxLength: 253
              absentNodes:
                description: >-
                  Nodes that had a copy, and whose agents do not respond. While no copy is left, all that had one last. At most 16.
                type: array
                maxItems: 16
                x-kubernetes-list-type: atomic
                items:
                  type: string
                  maxLength: 253
              holdersDeleted:
                description: >-
                  True if the image is lost, and the Nodes of all absentNodes are deleted. No copy can come back then.
                type: boolean
              admission:
                description: >-
                  Check of the name and the digest. An image that every RegistryMirror has allowed is admitted: it then resolves in every pool
                  that mirrors its registry, and keeps its copies, whatever prefixes and maxSize become. Unset until one RegistryMirror allows
                  it.
                type: object
                properties:
                  image:
                    description: "Name that was checked."
                    type: string
                    maxLength: 255
                  digest:
                    description: "Digest that was checked."
                    type: string
                    maxLength: 71
                  refusedBy:
                    description: >-
                      RegistryMirrors that have not allowed the name since the image was stored, also deleted ones. Without any, the image is
                      admitted. At most 64.
                    type: array
                    maxItems: 64
                    x-kubernetes-list-type: atomic
                    items:
                      type: string
                      maxLength: 253
              uploadNode:
                description: "Node whose agent accepts the upload."
                type: string
                maxLength: 253
              downloadToken:
                description: >-
                  Bearer token with which kubectl peili reads the image from the ops port of a node with a copy. The operator generates it once.
                type: string
                maxLength: 64
            default:
              observedGeneration: -1
