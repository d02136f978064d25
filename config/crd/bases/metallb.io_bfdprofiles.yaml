---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: bfdprofiles.metallb.io
spec:
  group: metallb.io
  names:
    kind: BFDProfile
    listKind: BFDProfileList
    plural: bfdprofiles
    singular: bfdprofile
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.passiveMode
      name: Passive Mode
      type: boolean
    - jsonPath: .spec.transmitInterval
      name: Transmit Interval
      type: integer
    - jsonPath: .spec.receiveInterval
      name: Receive Interval
      type: integer
    - jsonPath: .spec.detectMultiplier
      name: Multiplier
      type: integer
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: |-
          BFDProfile contains parameters for Bidirectional Forwarding Detection (RFC 5880), which detects the failure of a router
          within a fraction of a second. A BGPPeer names its profile in the field bfdProfile. A profile cannot be deleted while a BGPPeer
          refers to it.
        properties:
          apiVersion:
            description: |-
              APIVersion defines the versioned schema of this representation of an object.
              Servers should convert recognized schemas to the latest internal value, and
              may reject unrecognized values.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#resources
            type: string
          kind:
            description: |-
              Kind is a string value representing the REST resource this object represents.
              Servers may infer this from the endpoint the client submits requests to.
              Cannot be updated.
              In CamelCase.
              More info: https://git.k8s.io/community/contributors/devel/sig-architecture/api-conventions.md#types-kinds
            type: string
          metadata:
            type: object
          spec:
            description: BFDProfileSpec contains the parameters. Each field has a
              default.
            properties:
              detectMultiplier:
                description: |-
                  DetectMultiplier is the number of missed packets after which the session goes down: 2 to 255. For example, an
                  interval of 300 ms and a multiplier of 3 detect a failure after 900 ms. Default: 3.
                format: int32
                maximum: 255
                minimum: 2
                type: integer
              echoInterval:
                description: |-
                  EchoInterval is the shortest interval of echo packets in both directions, in milliseconds: 10 to 60000. Without
                  echoMode, only the router may send echo packets. 0 tells the router to send none; MetalLB does not accept 0. Default: 50.
                format: int32
                maximum: 60000
                minimum: 0
                type: integer
                x-kubernetes-validations:
                - message: echoInterval must be 0, or 10 to 60000
                  rule: self == 0 || self >= 10
              echoMode:
                description: |-
                  EchoMode makes the node also send echo packets, which the router forwards back to the node (RFC 5880, section 6.4). This tests
                  the forwarding plane of the router. EchoMode has no effect if the router may be several hops away. Default: false.
                type: boolean
              minimumTtl:
                description: |-
                  MinimumTTL is the lowest TTL of accepted packets in a multihop session: 1 to 254. The TTL starts at 255 and decreases by 1 at
                  each hop (RFC 5883, section 5). Default: 254.
                format: int32
                maximum: 254
                minimum: 1
                type: integer
              passiveMode:
                description: |-
                  PassiveMode makes the node wait for the first control packet from the router before it sends its own (RFC 5880, section 6.1).
                  Default: false.
                type: boolean
              receiveInterval:
                description: |-
                  ReceiveInterval is the shortest interval at which the node can receive control packets, in milliseconds: 10 to
                  60000. Default: 300.
                format: int32
                maximum: 60000
                minimum: 10
                type: integer
              transmitInterval:
                description: |-
                  TransmitInterval is the shortest interval at which the node sends control packets, in milliseconds: 10 to 60000. If
                  the receive interval of the router is longer, the node uses that interval. Default: 300.
                format: int32
                maximum: 60000
                minimum: 10
                type: integer
            type: object
            x-kubernetes-validations:
            - message: echoMode needs an echoInterval other than 0
              rule: '!has(self.echoMode) || !self.echoMode || !has(self.echoInterval)
                || self.echoInterval != 0'
          status:
            description: BFDProfileStatus is the status of a BFDProfile.
            properties:
              conditions:
                description: |-
                  Conditions contain the condition Valid. If the object is invalid, Valid is False, and its message gives the reason. Most
                  mistakes are refused when the object is applied, but some appear later, for example when another object is deleted.
                items:
                  description: Condition contains details for one aspect of the current
                    state of this API Resource.
                  properties:
                    lastTransitionTime:
                      description: |-
                        lastTransitionTime is the last time the condition transitioned from one status to another.
                        This should be when the underlying condition changed.  If that is not known, then using the time when the API field changed is acceptable.
                      format: date-time
                      type: string
                    message:
                      description: |-
                        message is a human readable message indicating details about the transition.
                        This may be an empty string.
                      maxLength: 32768
                      type: string
                    observedGeneration:
                      description: |-
                        observedGeneration represents the .metadata.generation that the condition was set based upon.
                        For instance, if .metadata.generation is currently 12, but the .status.conditions[x].observedGeneration is 9, the condition is out of date
                        with respect to the current state of the instance.
                      format: int64
                      minimum: 0
                      type: integer
                    reason:
                      description: |-
                        reason contains a programmatic identifier indicating the reason for the condition's last transition.
                        Producers of specific condition types may define expected values and meanings for this field,
                        and whether the values are considered a guaranteed API.
                        The value should be a CamelCase string.
                        This field may not be empty.
                      maxLength: 1024
                      minLength: 1
                      pattern: ^[A-Za-z]([A-Za-z0-9_,:]*[A-Za-z0-9_])?$
                      type: string
                    status:
                      description: status of the condition, one of True, False, Unknown.
                      enum:
                      - "True"
                      - "False"
                      - Unknown
                      type: string
                    type:
                      description: type of condition in CamelCase or in foo.example.com/CamelCase.
                      maxLength: 316
                      pattern: ^([a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?(([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9])$
                      type: string
                  required:
                  - lastTransitionTime
                  - message
                  - reason
                  - status
                  - type
                  type: object
                type: array
                x-kubernetes-list-map-keys:
                - type
                x-kubernetes-list-type: map
              lastValid:
                description: |-
                  LastValid is Herald's record of the last valid version of this object. Herald uses that version while the current version is
                  invalid. Do not edit this field.
                type: string
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
