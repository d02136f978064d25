apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: bgpadvertisements.metallb.io
spec:
  group: metallb.io
  names:
    kind: BGPAdvertisement
    listKind: BGPAdvertisementList
    plural: bgpadvertisements
    singular: bgpadvertisement
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.ipAddressPools
      name: IPAddressPools
      type: string
    - jsonPath: .spec.ipAddressPoolSelectors
      name: IPAddressPool Selectors
      type: string
    - jsonPath: .spec.peers
      name: Peers
      type: string
    - jsonPath: .spec.nodeSelectors
      name: Node Selectors
      priority: 10
      type: string
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: |-
          BGPAdvertisement announces addresses to routers over BGP. Each selected node advertises a route to each address, and
          the routers spread the traffic over the nodes. With an empty spec, all nodes advertise the addresses of all pools to all
          peers, as /32 and /128 routes.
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
            description: BGPAdvertisementSpec selects addresses, nodes and peers,
              and sets the attributes of the routes.
            properties:
              aggregationLength:
                default: 32
                description: |-
                  AggregationLength is the prefix length of IPv4 routes: 1 to 32. For example, 24 advertises one route for all
                  addresses in the same /24. It must not be shorter than the prefixes of the selected pools: otherwise the route would
                  also attract traffic for other addresses. Default: 32, one route for each address.
                format: int32
                minimum: 1
                type: integer
                x-kubernetes-validations:
                - message: 'invalid aggregation length for IPv4: aggregationLength
                    must be 1 to 32'
                  rule: self <= 32
              aggregationLengthV6:
                default: 128
                description: |-
                  AggregationLengthV6 is the prefix length of IPv6 routes: 0 to 128. The same rules apply as for aggregationLength. Default:
                  128.
                format: int32
                minimum: 0
                type: integer
                x-kubernetes-validations:
                - message: 'invalid aggregation length for IPv6: aggregationLengthV6
                    must be at most 128'
                  rule: self <= 128
              asPathPrepend:
                description: |-
                  ASPathPrepend repeats the node's AS number in the AS path: 0 to 10 additional times. Routers prefer routes with a shorter
                  path. This field applies to external peers only, since internal peers would detect a loop. Default: 0.
                format: int32
                maximum: 10
                minimum: 0
                type: integer
              communities:
                description: |-
                  Communities lists up to 63 communities to add to the routes. Each is one of:
                  a standard community such as "64512:100" (RFC 1997, two numbers from 0 to 65535);
                  a large community such as "large:64512:1:2" (RFC 8092, three numbers from 0 to 4294967295);
                  an alias from a Community object;
                  a well-known name: GRACEFUL_SHUTDOWN, ACCEPT_OWN, LLGR_STALE, NO_LLGR, BLACKHOLE, NO_EXPORT, NO_ADVERTISE,
                  NO_EXPORT_SUBCONFED (or LOCAL_AS) or NO_PEER. An alias with the same name has precedence.
                items:
                  maxLength: 1024
                  type: string
                  x-kubernetes-validations:
                  - message: 'invalid community value: invalid section: a standard
                      community is two numbers from 0 to 65535, such as 64512:100'
                    rule: size(self.split(":")) != 2 || (self.matches("^[0-9]{1,10}:[0-9]{1,10}$")
                      && self.split(":").all(n, int(n) <= 65535))
                  - message: 'invalid community value: expected community to be of
                      format large, such as large:64512:1:2'
                    rule: size(self.split(":")) != 4 || self.startsWith("large:")
                  - message: 'invalid community value: invalid section: a large community
                      is three numbers from 0 to 4294967295, such as large:64512:1:2'
                    rule: size(self.split(":")) != 4 || !self.startsWith("large:")
                      || (self.matches("^large(:[0-9]{1,18}){3}$") && self.substring(6).split(":").all(n,
                      int(n) <= 4294967295))
                maxItems: 63
                type: array
              ipAddressPoolSelectors:
                description: IPAddressPoolSelectors select more pools by their labels.
                  A pool must match one of them.
                items:
                  description: |
                    LabelSelector selects objects by their labels. An object must match all matchLabels and all matchExpressions. An empty
                    selector matches every object.
                  properties:
                    matchExpressions:
                      description: MatchExpressions are further conditions on the
                        labels.
                      items:
                        description: LabelSelectorRequirement is a condition on one
                          label.
                        properties:
                          key:
                            description: Key is the name of the label.
                            type: string
                          operator:
                            description: |-
                              Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
                              Exists (the object has the label) or DoesNotExist.
                            enum:
                            - In
                            - NotIn
                            - Exists
                            - DoesNotExist
                            type: string
                          values:
                            description: Values are the values for In and NotIn. They
                              must be empty for Exists and DoesNotExist.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - key
                        - operator
                        type: object
                        x-kubernetes-validations:
                        - message: 'invalid label selector: the operators In and NotIn
                            need values, and the other operators must have none'
                          rule: (self.operator == "In" || self.operator == "NotIn")
                            == (has(self.values) && size(self.values) > 0)
                      type: array
                      x-kubernetes-list-type: atomic
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: MatchLabels are labels that an object must have,
                        with their values.
                      type: object
                  type: object
                  x-kubernetes-map-type: atomic
                type: array
              ipAddressPools:
                description: |-
                  IPAddressPools are the names of the pools to advertise. Names that do not exist are ignored. Without ipAddressPools
                  and ipAddressPoolSelectors, all pools are advertised.
                items:
                  type: string
                type: array
              localPref:
                description: |-
                  LocalPref is the LOCAL_PREF of routes to internal peers: 0 to 4294967295 (RFC 4271, section 5.1.5). Routers prefer
                  the highest value. External peers get no LOCAL_PREF. If the field is 0 or not set, the node sends 100, which is the usual
                  default of routers.
                format: int64
                maximum: 4294967295
                minimum: 0
                type: integer
              med:
                description: |-
                  MED is the MULTI_EXIT_DISC of the routes: 0 to 4294967295 (RFC 4271, section 5.1.4). Among routes from the same
                  neighboring AS, routers prefer the lowest value. MetalLB does not have this field. Default: none.
                format: int64
                maximum: 4294967295
                minimum: 0
                type: integer
              nodeSelectors:
                description: 'NodeSelectors select the nodes that advertise the routes.
                  A node must match one of them. Default: all nodes.'
                items:
                  description: |
                    LabelSelector selects objects by their labels. An object must match all matchLabels and all matchExpressions. An empty
                    selector matches every object.
                  properties:
                    matchExpressions:
                      description: MatchExpressions are further conditions on the
                        labels.
                      items:
                        description: LabelSelectorRequirement is a condition on one
                          label.
                        properties:
                          key:
                            description: Key is the name of the label.
                            type: string
                          operator:
                            description: |-
                              Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
                              Exists (the object has the label) or DoesNotExist.
                            enum:
                            - In
                            - NotIn
                            - Exists
                            - DoesNotExist
                            type: string
                          values:
                            description: Values are the values for In and NotIn. They
                              must be empty for Exists and DoesNotExist.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - key
                        - operator
                        type: object
                        x-kubernetes-validations:
                        - message: 'invalid label selector: the operators In and NotIn
                            need values, and the other operators must have none'
                          rule: (self.operator == "In" || self.operator == "NotIn")
                            == (has(self.values) && size(self.values) > 0)
                      type: array
                      x-kubernetes-list-type: atomic
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: MatchLabels are labels that an object must have,
                        with their values.
                      type: object
                  type: object
                  x-kubernetes-map-type: atomic
                type: array
              peers:
                description: 'Peers are the names of the BGPPeers that get the routes.
                  Names that do not exist are ignored. Default: all peers.'
                items:
                  type: string
                type: array
              relayPacketTooBig:
                description: |-
                  RelayPacketTooBig keeps large answers from hanging for clients behind a smaller MTU, such as a VPN. Routers may send the ICMP error
                  "fragmentation needed" or "packet too big" to a node that does not know the connection. With this field, the node passes the error to the
                  other nodes of this advertisement. It reaches only nodes on the link on which the error has arrived, and none behind a router.
                  MetalLB does not have this field. Default: false.
                type: boolean
              serviceSelectors:
                description: |-
                  ServiceSelectors select Services by their labels. A Service must match one of them. Selecting Services requires one route for
                  each address, so aggregationLength must be 32 and aggregationLengthV6 must be 128. Default: all Services.
                items:
                  description: |
                    LabelSelector selects objects by their labels. An object must match all matchLabels and all matchExpressions. An empty
                    selector matches every object.
                  properties:
                    matchExpressions:
                      description: MatchExpressions are further conditions on the
                        labels.
                      items:
                        description: LabelSelectorRequirement is a condition on one
                          label.
                        properties:
                          key:
                            description: Key is the name of the label.
                            type: string
                          operator:
                            description: |-
                              Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
                              Exists (the object has the label) or DoesNotExist.
                            enum:
                            - In
                            - NotIn
                            - Exists
                            - DoesNotExist
                            type: string
                          values:
                            description: Values are the values for In and NotIn. They
                              must be empty for Exists and DoesNotExist.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - key
                        - operator
                        type: object
                        x-kubernetes-validations:
                        - message: 'invalid label selector: the operators In and NotIn
                            need values, and the other operators must have none'
                          rule: (self.operator == "In" || self.operator == "NotIn")
                            == (has(self.values) && size(self.values) > 0)
                      type: array
                      x-kubernetes-list-type: atomic
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: MatchLabels are labels that an object must have,
                        with their values.
                      type: object
                  type: object
                  x-kubernetes-map-type: atomic
                type: array
              terminatingEndpoints:
                description: |-
                  TerminatingEndpoints says what a node advertises for a Service with externalTrafficPolicy Local while all endpoints on the node
                  terminate and another node has a ready endpoint. With "avoid", the node marks its routes as the last choice, and routers send new
                  connections to the other nodes. Most routers also move the open connections, and only TCP connections with a second chance
                  survive that. With "use", the routes stay unchanged until the endpoints stop serving. The other connections then last longer, but
                  new connections fail while a pod exits.
                  If several advertisements create the same route, "use" has precedence. MetalLB does not have this field. Default: avoid.
                enum:
                - avoid
                - use
                type: string
              weighted:
                description: |-
                  Weighted adds a weight to the routes, which tells routers what share of the connections each node should get. With the value
                  "endpoints", the weight of a node is the number of ready endpoints that the Service has on the node. Each endpoint then gets
                  equally many connections. This applies to Services with externalTrafficPolicy Local; for other Services, all nodes get equal
                  shares. The weight is sent as a link bandwidth community (RFC 10005) of 1 Mbit/s for each endpoint. Routers without support
                  for weighted multipath ignore the weight. Each change of a weight moves connections to other nodes. Herald therefore ignores
                  changes of less than 25%, and waits at least 10 seconds between two changes. MetalLB does not have this field. Default: no
                  weights.
                enum:
                - endpoints
                type: string
            type: object
            x-kubernetes-validations:
            - message: 'serviceSelectors and aggregationLength are mutually exclusive:
                with serviceSelectors, aggregationLength must be 32 and aggregationLengthV6
                must be 128'
              rule: '!has(self.serviceSelectors) || size(self.serviceSelectors) ==
                0 || ((!has(self.aggregationLength) || self.aggregationLength == 32)
                && (!has(self.aggregationLengthV6) || self.aggregationLengthV6 ==
                128))'
          status:
            description: BGPAdvertisementStatus is the status of a BGPAdvertisement.
              ServiceBGPStatus objects show the nodes and peers for each Service.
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: bgppeers.metallb.io
spec:
  conversion:
    strategy: Webhook
    webhook:
      clientConfig:
        service:
          name: metallb-webhook-service
          namespace: {{ .Release.Namespace }}
          path: /convert
      conversionReviewVersions:
      - v1
      - v1beta1
  group: metallb.io
  names:
    kind: BGPPeer
    listKind: BGPPeerList
    plural: bgppeers
    singular: bgppeer
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.peerAddress
      name: Address
      type: string
    - jsonPath: .spec.peerASN
      name: ASN
      type: string
    - jsonPath: .spec.bfdProfile
      name: BFD Profile
      type: string
    - jsonPath: .spec.ebgpMultiHop
      name: Multi Hops
      type: string
    - jsonPath: .status.established
      name: Established
      type: string
    - jsonPath: .status.problem
      name: Problem
      type: string
    deprecated: true
    deprecationWarning: v1beta1 is deprecated, please use v1beta2
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: BGPPeer is the deprecated version of BGPPeer in v1beta2. It has
          the same fields.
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
            description: BGPPeerSpec contains the parameters of the sessions.
            properties:
              bfdMultiHop:
                description: 'BFDMultiHop: see v1beta2.'
                type: boolean
              bfdProfile:
                description: 'BFDProfile is the name of the BFDProfile for a BFD session
                  with the router. Default: no BFD.'
                type: string
              bfdStrict:
                description: 'BFDStrict: see v1beta2.'
                type: boolean
              connectTime:
                description: 'ConnectTime: see v1beta2.'
                maxLength: 64
                type: string
                x-kubernetes-validations:
                - message: connectTime must be 1s to 65535s, in whole seconds
                  rule: self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                    && duration(self) >= duration("1s") && duration(self) <= duration("65535s")
                    && duration(self).getMilliseconds() % 1000 == 0
              defaultGateway:
                description: 'DefaultGateway: see v1beta2.'
                properties:
                  within:
                    description: |-
                      Within lists 1 to 16 networks, such as "10.0.0.0/8". The node ignores gateways outside them, so that a rogue DHCP server or router
                      advertisement does not become a peer. An IPv6 link-local gateway counts only for a link-local network, such as "fe80::1/128"
                      or "fe80::/64".
                    items:
                      maxLength: 64
                      type: string
                      x-kubernetes-validations:
                      - message: each item of within must be a network such as 10.0.0.0/8
                        rule: isCIDR(self)
                    maxItems: 16
                    minItems: 1
                    type: array
                required:
                - within
                type: object
              disableMP:
                description: 'DisableMP: see v1beta2.'
                type: boolean
              dualStackAddressFamily:
                description: 'DualStackAddressFamily: see v1beta2.'
                type: boolean
              dynamicASN:
                description: 'DynamicASN: see v1beta2.'
                enum:
                - internal
                - external
                type: string
              ebgpMultiHop:
                description: 'EBGPMultiHop allows an external router to be more than
                  one hop away. Default: false.'
                type: boolean
              enableGracefulRestart:
                description: 'EnableGracefulRestart: see v1beta2.'
                type: boolean
                x-kubernetes-validations:
                - message: 'enableGracefulRestart is immutable: remove the field,
                    and then add it with the new value'
                  rule: self == oldSelf
              gracefulRestartNotification:
                description: 'GracefulRestartNotification: see v1beta2.'
                type: boolean
              gracefulRestartTime:
                description: 'GracefulRestartTime: see v1beta2.'
                maxLength: 64
                type: string
                x-kubernetes-validations:
                - message: gracefulRestartTime must be 1s to 4095s, in whole seconds
                  rule: self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                    && duration(self) >= duration("1s") && duration(self) <= duration("4095s")
                    && duration(self).getMilliseconds() % 1000 == 0
              holdTime:
                description: |-
                  HoldTime is how long the router may stay silent before the session ends, such as "90s". It is truncated to whole
                  seconds and must be 0s (no limit) or at least 3s. Default: 90s; if keepaliveTime is set, three times that, but at least 3s.
                maxLength: 64
                type: string
                x-kubernetes-validations:
                - message: holdTime must be a duration such as 90s
                  rule: self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                - message: holdTime must be 0s or at least 3s
                  rule: '!self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                    || duration(self).getSeconds() == 0 || duration(self).getSeconds()
                    >= 3'
              interface:
                description: 'Interface: see v1beta2.'
                type: string
              keepaliveTime:
                description: |-
                  KeepaliveTime is the interval at which the node sends KEEPALIVE messages, such as "30s". It must not be longer than
                  holdTime. Default: a third of the negotiated hold time.
                maxLength: 64
                type: string
                x-kubernetes-validations:
                - message: keepaliveTime must be a duration such as 30s
                  rule: self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                    && duration(self) >= duration("0s")
              localASN:
                description: 'LocalASN: see v1beta2.'
                format: int64
                maximum: 4294967295
                minimum: 1
                type: integer
              myASN:
                description: 'MyASN is the AS number of the nodes: 1 to 4294967295,
                  such as 64512.'
                format: int64
                maximum: 4294967295
                minimum: 0
                type: integer
                x-kubernetes-validations:
                - message: 'missing local ASN: myASN must be 1 to 4294967295'
                  rule: self != 0
              myASNFrom:
                description: 'MyASNFrom: see v1beta2.'
                properties:
                  nodeAnnotation:
                    description: NodeAnnotation is the key of the annotation, such
                      as "example.org/asn". Set either nodeLabel or nodeAnnotation.
                    maxLength: 317
                    minLength: 1
                    type: string
                  nodeLabel:
                    description: NodeLabel is the key of the label, such as "example.org/asn".
                      Set either nodeLabel or nodeAnnotation.
                    maxLength: 317
                    minLength: 1
                    type: string
                type: object
                x-kubernetes-validations:
                - message: exactly one of nodeLabel and nodeAnnotation must be set
                  rule: has(self.nodeLabel) != has(self.nodeAnnotation)
              nodeSelectors:
                description: 'NodeSelectors select the nodes that have a session with
                  this router. A node must match one of them. Default: all nodes.'
                items:
                  description: |
                    LabelSelector selects objects by their labels. An object must match all matchLabels and all matchExpressions. An empty
                    selector matches every object.
                  properties:
                    matchExpressions:
                      description: MatchExpressions are further conditions on the
                        labels.
                      items:
                        description: LabelSelectorRequirement is a condition on one
                          label.
                        properties:
                          key:
                            description: Key is the name of the label.
                            type: string
                          operator:
                            description: |-
                              Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
                              Exists (the object has the label) or DoesNotExist.
                            enum:
                            - In
                            - NotIn
                            - Exists
                            - DoesNotExist
                            type: string
                          values:
                            description: Values are the values for In and NotIn. They
                              must be empty for Exists and DoesNotExist.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - key
                        - operator
                        type: object
                        x-kubernetes-validations:
                        - message: 'invalid label selector: the operators In and NotIn
                            need values, and the other operators must have none'
                          rule: (self.operator == "In" || self.operator == "NotIn")
                            == (has(self.values) && size(self.values) > 0)
                      type: array
                      x-kubernetes-list-type: atomic
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: MatchLabels are labels that an object must have,
                        with their values.
                      type: object
                  type: object
                  x-kubernetes-map-type: atomic
                type: array
              passive:
                description: 'Passive: see v1beta2.'
                type: boolean
              password:
                description: Password is the key for TCP MD5 signatures (RFC 2385).
                type: string
              passwordSecret:
                description: 'PasswordSecret: see v1beta2.'
                properties:
                  name:
                    description: name is unique within a namespace to reference a
                      secret resource.
                    type: string
                  namespace:
                    description: namespace defines the space within which the secret
                      name must be unique.
                    type: string
                type: object
                x-kubernetes-map-type: atomic
              peerASN:
                description: 'PeerASN is the AS number of the router: 1 to 4294967295.
                  If it equals myASN, the session is internal (iBGP).'
                format: int64
                maximum: 4294967295
                minimum: 0
                type: integer
                x-kubernetes-validations:
                - message: 'missing peer ASN: peerASN must be 1 to 4294967295'
                  rule: self != 0
              peerAddress:
                description: PeerAddress is the IPv4 or IPv6 address of the router,
                  such as "192.0.2.1".
                type: string
                x-kubernetes-validations:
                - message: for a router with a link-local address, set interface instead
                    of peerAddress
                  rule: '!self.matches("^[fF][eE][89aAbB]")'
                - message: 'invalid BGPPeer address: peerAddress must be an IP address
                    such as 192.0.2.1'
                  rule: isIP(self) || self.matches("^[fF][eE][89aAbB]")
              peerPort:
                description: 'PeerPort is the TCP port of the router: 1 to 16384.
                  Default: 179. The value 0 also means 179.'
                maximum: 16384
                minimum: 0
                type: integer
              routerID:
                description: 'RouterID is the BGP identifier of the node, written
                  as an IPv4 address. Default: an IPv4 address of the node.'
                type: string
                x-kubernetes-validations:
                - message: routerID must be an IPv4 address such as 192.0.2.10
                  rule: self == "" || (isIP(self) && ip(self).family() == 4)
              sourceAddress:
                description: 'SourceAddress is the address of the node in this session.
                  Default: the address that the routing table of the node selects.'
                type: string
                x-kubernetes-validations:
                - message: sourceAddress must be an IP address such as 192.0.2.10
                  rule: self == "" || isIP(self)
              ttlSecurity:
                description: 'TTLSecurity: see v1beta2.'
                type: boolean
              vrf:
                description: 'VRF: see v1beta2.'
                type: string
            required:
            - myASN
            - peerASN
            - peerAddress
            type: object
            x-kubernetes-validations:
            - message: exactly one of peerASN and dynamicASN must be set
              rule: (has(self.peerASN) && self.peerASN != 0) != has(self.dynamicASN)
            - message: exactly one of peerAddress and interface must be set, or else
                defaultGateway
              rule: has(self.defaultGateway) || (has(self.peerAddress) && self.peerAddress
                != "") != (has(self.interface) && self.interface != "")
            - fieldPath: .defaultGateway
              message: 'defaultGateway replaces peerAddress and interface: set only
                one of the three'
              rule: '!has(self.defaultGateway) || (!has(self.peerAddress) || self.peerAddress
                == "") && (!has(self.interface) || self.interface == "")'
            - fieldPath: .myASNFrom
              message: myASN and myASNFrom are mutually exclusive
              rule: '!has(self.myASN) || !has(self.myASNFrom)'
            - message: 'ebgpMultiHop is for external peers: peerASN must differ from
                myASN, or from localASN if that is set'
              rule: '!has(self.ebgpMultiHop) || !self.ebgpMultiHop || !has(self.peerASN)
                || self.peerASN != (has(self.localASN) ? self.localASN : has(self.myASN)
                ? self.myASN : -1)'
            - message: 'ttlSecurity and ebgpMultiHop are mutually exclusive: ttlSecurity
                is for a router that is one hop away'
              rule: '!has(self.ttlSecurity) || !self.ttlSecurity || !has(self.ebgpMultiHop)
                || !self.ebgpMultiHop'
            - message: password and passwordSecret are mutually exclusive
              rule: '!has(self.password) || self.password == "" || !has(self.passwordSecret)
                || !has(self.passwordSecret.name) || self.passwordSecret.name == ""'
            - message: keepaliveTime must not be longer than holdTime
              rule: '!has(self.holdTime) || !has(self.keepaliveTime) || !self.holdTime.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                || !self.keepaliveTime.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                || duration(self.keepaliveTime) <= duration(self.holdTime)'
          status:
            description: BGPPeerStatus is the status of a BGPPeer. Its fields are
              documented in v1beta2.
            properties:
              conditions:
                description: 'Conditions: see v1beta2.'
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
              established:
                description: 'Established: see v1beta2.'
                type: string
              lastValid:
                description: 'LastValid: see v1beta2.'
                type: string
              problem:
                description: 'Problem: see v1beta2.'
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: false
    subresources:
      status: {}
  - additionalPrinterColumns:
    - jsonPath: .spec.peerAddress
      name: Address
      type: string
    - jsonPath: .spec.peerASN
      name: ASN
      type: string
    - jsonPath: .spec.bfdProfile
      name: BFD Profile
      type: string
    - jsonPath: .spec.ebgpMultiHop
      name: Multi Hops
      type: string
    - jsonPath: .status.established
      name: Established
      type: string
    - jsonPath: .status.problem
      name: Problem
      type: string
    name: v1beta2
    schema:
      openAPIV3Schema:
        description: |-
          BGPPeer is a router with which each selected node has a BGP session (RFC 4271). BGPAdvertisements define the routes that
          the nodes advertise in these sessions.

          An edit restarts the sessions, unless it changes only nodeSelectors, defaultGateway.within, passive, keepaliveTime, connectTime, bfdProfile or
          bfdMultiHop. A new password in the Secret restarts them, too. So does keepaliveTime if holdTime is not set, and adding or removing
          bfdProfile with bfdStrict. The nodes take turns, and all have the new settings within a minute.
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
            description: BGPPeerSpec contains the parameters of the sessions.
            properties:
              bfdMultiHop:
                description: |-
                  BFDMultiHop selects multihop BFD (RFC 5883) if true, and single-hop BFD (RFC 5881) if false. BFD stays down unless the node and
                  the router use the same kind. Set it to true for an external FRR router with ttlSecurity. MetalLB does not have this field.
                  Default: multihop for a router with ebgpMultiHop, and for an internal router outside the networks of the node.
                type: boolean
              bfdProfile:
                description: |-
                  BFDProfile is the name of the BFDProfile for a BFD session with the router, which detects failures quickly. Default: no
                  BFD.
                type: string
              bfdStrict:
                description: |-
                  BFDStrict keeps the BGP session down whenever the BFD session with the router is not up. The router must run BFD even while
                  BGP is down. Without bfdStrict, the node normally waits for BFD only after a BFD failure, and then for
                  at most 10 seconds. MetalLB does not have this field. Default: false.
                type: boolean
              connectTime:
                description: |-
                  ConnectTime is the pause between two connection attempts, in whole seconds: "1s" to "65535s". Default: a backoff that
                  starts with short pauses.
                maxLength: 64
                type: string
                x-kubernetes-validations:
                - message: connectTime must be 1s to 65535s, in whole seconds
                  rule: self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                    && duration(self) >= duration("1s") && duration(self) <= duration("65535s")
                    && duration(self).getMilliseconds() % 1000 == 0
              defaultGateway:
                description: |-
                  DefaultGateway lets each node find its routers: it has a session with each gateway of its default routes, at most 8. If another
                  BGPPeer names the same router, that BGPPeer has the session. Set one of peerAddress, interface and defaultGateway. MetalLB does
                  not have this field.
                properties:
                  within:
                    description: |-
                      Within lists 1 to 16 networks, such as "10.0.0.0/8". The node ignores gateways outside them, so that a rogue DHCP server or router
                      advertisement does not become a peer. An IPv6 link-local gateway counts only for a link-local network, such as "fe80::1/128"
                      or "fe80::/64".
                    items:
                      maxLength: 64
                      type: string
                      x-kubernetes-validations:
                      - message: each item of within must be a network such as 10.0.0.0/8
                        rule: isCIDR(self)
                    maxItems: 16
                    minItems: 1
                    type: array
                required:
                - within
                type: object
              disableMP:
                default: false
                description: |-
                  DisableMP has no effect.

                  Deprecated: use dualStackAddressFamily.
                type: boolean
              dualStackAddressFamily:
                default: false
                description: |-
                  DualStackAddressFamily advertises both IPv4 and IPv6 routes in the session. Without it, the session carries only routes of the
                  IP family of the router's address. A session with a link-local address always carries both families. Default: false.
                type: boolean
              dynamicASN:
                description: |-
                  DynamicASN accepts the AS number that the router sends: "internal" accepts only myASN, "external" accepts any other.
                  Set either peerASN or dynamicASN.
                enum:
                - internal
                - external
                type: string
              ebgpMultiHop:
                description: |-
                  EBGPMultiHop allows an external router to be more than one hop away. Do not set it for internal routers: they may
                  always be several hops away. A router whose peerASN equals myASN does not need it either, even with another localASN.
                  Default: false.
                type: boolean
              enableGracefulRestart:
                description: |-
                  EnableGracefulRestart makes the router keep the routes while the speaker on the node restarts (RFC 4724), if the router
                  supports graceful restart. Without it, an update of the speakers interrupts the routes, and only TCP connections with a second
                  chance survive that. You can add the field to an existing BGPPeer, or remove it.
                  To replace an explicit false by true, first remove the field. Default: false.
                type: boolean
                x-kubernetes-validations:
                - message: 'enableGracefulRestart is immutable: remove the field,
                    and then add it with the new value'
                  rule: self == oldSelf
              gracefulRestartNotification:
                description: |-
                  GracefulRestartNotification makes the router keep the routes also when a session ends with a NOTIFICATION, for example because
                  the speaker hangs (RFC 8538). The disadvantage is that the router also keeps the routes of a failed node, for the hold time
                  plus gracefulRestartTime. This field has an effect only with enableGracefulRestart. MetalLB does not have this field. Default:
                  false.
                type: boolean
              gracefulRestartTime:
                description: |-
                  GracefulRestartTime sets how long the router keeps the routes while the speaker restarts, in whole seconds: "1s" to "4095s".
                  It has an effect only with enableGracefulRestart. MetalLB does not have this field. Default: 120s.
                maxLength: 64
                type: string
                x-kubernetes-validations:
                - message: gracefulRestartTime must be 1s to 4095s, in whole seconds
                  rule: self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                    && duration(self) >= duration("1s") && duration(self) <= duration("4095s")
                    && duration(self).getMilliseconds() % 1000 == 0
              holdTime:
                description: |-
                  HoldTime is how long the router may stay silent before the session ends, such as "90s". The node and the router
                  use the lower of their values. HoldTime is truncated to whole seconds and must be 0s (no limit) or at least 3s. Default: 90s;
                  if keepaliveTime is set, three times that, but at least 3s.
                maxLength: 64
                type: string
                x-kubernetes-validations:
                - message: holdTime must be a duration such as 90s
                  rule: self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                - message: holdTime must be 0s or at least 3s
                  rule: '!self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                    || duration(self).getSeconds() == 0 || duration(self).getSeconds()
                    >= 3'
              interface:
                description: |-
                  Interface is the network interface of the node, such as "eth1", for an unnumbered session: the node learns the IPv6
                  link-local address of the router on this interface. Set one of peerAddress, interface and defaultGateway.
                type: string
              keepaliveTime:
                description: |-
                  KeepaliveTime is the interval at which the node sends KEEPALIVE messages, such as "30s". It must not be longer than
                  holdTime. Less than 1s counts as 1s. Default: a third of the negotiated hold time.
                maxLength: 64
                type: string
                x-kubernetes-validations:
                - message: keepaliveTime must be a duration such as 30s
                  rule: self.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                    && duration(self) >= duration("0s")
              localASN:
                description: |-
                  LocalASN replaces myASN for this router, also in the AS path of the routes: 1 to 4294967295. It is useful for external
                  sessions during a migration to another AS number. Default: myASN.
                format: int64
                maximum: 4294967295
                minimum: 1
                type: integer
              myASN:
                description: 'MyASN is the AS number of the nodes: 1 to 4294967295,
                  such as 64512. Set either myASN or myASNFrom.'
                format: int64
                maximum: 4294967295
                minimum: 0
                type: integer
                x-kubernetes-validations:
                - message: 'missing local ASN: myASN must be 1 to 4294967295'
                  rule: self != 0
              myASNFrom:
                description: |-
                  MyASNFrom lets each node take its AS number from a label or an annotation of its Node object. A node without a valid value
                  opens no session, and reports why. If the value becomes invalid later, the node keeps its last number until its speaker restarts.
                  Set either myASN or myASNFrom. MetalLB does not have this field.
                properties:
                  nodeAnnotation:
                    description: NodeAnnotation is the key of the annotation, such
                      as "example.org/asn". Set either nodeLabel or nodeAnnotation.
                    maxLength: 317
                    minLength: 1
                    type: string
                  nodeLabel:
                    description: NodeLabel is the key of the label, such as "example.org/asn".
                      Set either nodeLabel or nodeAnnotation.
                    maxLength: 317
                    minLength: 1
                    type: string
                type: object
                x-kubernetes-validations:
                - message: exactly one of nodeLabel and nodeAnnotation must be set
                  rule: has(self.nodeLabel) != has(self.nodeAnnotation)
              nodeSelectors:
                description: 'NodeSelectors select the nodes that have a session with
                  this router. A node must match one of them. Default: all nodes.'
                items:
                  description: |
                    LabelSelector selects objects by their labels. An object must match all matchLabels and all matchExpressions. An empty
                    selector matches every object.
                  properties:
                    matchExpressions:
                      description: MatchExpressions are further conditions on the
                        labels.
                      items:
                        description: LabelSelectorRequirement is a condition on one
                          label.
                        properties:
                          key:
                            description: Key is the name of the label.
                            type: string
                          operator:
                            description: |-
                              Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
                              Exists (the object has the label) or DoesNotExist.
                            enum:
                            - In
                            - NotIn
                            - Exists
                            - DoesNotExist
                            type: string
                          values:
                            description: Values are the values for In and NotIn. They
                              must be empty for Exists and DoesNotExist.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - key
                        - operator
                        type: object
                        x-kubernetes-validations:
                        - message: 'invalid label selector: the operators In and NotIn
                            need values, and the other operators must have none'
                          rule: (self.operator == "In" || self.operator == "NotIn")
                            == (has(self.values) && size(self.values) > 0)
                      type: array
                      x-kubernetes-list-type: atomic
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: MatchLabels are labels that an object must have,
                        with their values.
                      type: object
                  type: object
                  x-kubernetes-map-type: atomic
                type: array
              passive:
                description: |-
                  Passive lets the router open the connection: the node accepts it on TCP port 179. The node waits for connectTime, or about a
                  second if connectTime is not set. If the router has not connected by then, the node opens the connection itself. The speakers
                  need permission to listen on the port: set the chart value speaker.allowPassivePeers. MetalLB does not have this field.
                  Default: false, which means that the node connects.
                type: boolean
              password:
                description: |-
                  Password is the TCP MD5 password of the session (RFC 2385). Everyone who can read this object sees the password, so prefer
                  passwordSecret. Do not set both. Default: no signatures.
                type: string
              passwordSecret:
                description: |-
                  PasswordSecret is the Secret with the TCP MD5 password. Its type must be kubernetes.io/basic-auth, with the password in the
                  key "password". The Secret must be in Herald's namespace; passwordSecret.namespace is ignored. An empty password means no signatures.
                  Do not set both password and passwordSecret.
                properties:
                  name:
                    description: name is unique within a namespace to reference a
                      secret resource.
                    type: string
                  namespace:
                    description: namespace defines the space within which the secret
                      name must be unique.
                    type: string
                type: object
                x-kubernetes-map-type: atomic
              peerASN:
                description: |-
                  PeerASN is the AS number of the router: 1 to 4294967295. If it equals myASN, the session is internal (iBGP). Set either
                  peerASN or dynamicASN.
                format: int64
                maximum: 4294967295
                minimum: 0
                type: integer
              peerAddress:
                description: PeerAddress is the IPv4 or IPv6 address of the router,
                  such as "192.0.2.1". Set one of peerAddress, interface and defaultGateway.
                type: string
                x-kubernetes-validations:
                - message: for a router with a link-local address, set interface instead
                    of peerAddress
                  rule: '!self.matches("^[fF][eE][89aAbB]")'
                - message: 'invalid BGPPeer address: peerAddress must be an IP address
                    such as 192.0.2.1'
                  rule: self == "" || isIP(self) || self.matches("^[fF][eE][89aAbB]")
              peerPort:
                default: 179
                description: 'PeerPort is the TCP port of the router: 1 to 16384.
                  Default: 179.'
                maximum: 16384
                minimum: 1
                type: integer
              routerID:
                description: |-
                  RouterID is the BGP identifier of the node, written as an IPv4 address such as "192.0.2.10". It may differ between the
                  BGPPeers of a node. Default: the IPv4 address of the node or, if it has none, a number derived from its name.
                type: string
                x-kubernetes-validations:
                - message: routerID must be an IPv4 address such as 192.0.2.10
                  rule: self == "" || (isIP(self) && ip(self).family() == 4)
              sourceAddress:
                description: |-
                  SourceAddress is the address of the node in this session. Each selected node must have this address. Default: the address that
                  the routing table of the node selects.
                type: string
                x-kubernetes-validations:
                - message: sourceAddress must be an IP address such as 192.0.2.10
                  rule: self == "" || isIP(self)
              ttlSecurity:
                description: |-
                  TTLSecurity accepts only packets with a TTL of 255, which cannot come from more than one hop away (RFC 5082). This
                  protects the session from attackers in other networks. Configure the same on the router, for example with "neighbor
                  192.0.2.10 ttl-security hops 1". TTLSecurity cannot be combined with ebgpMultiHop. With BFD, see also bfdMultiHop. MetalLB
                  does not have this field. Default: false.
                type: boolean
              vrf:
                description: 'VRF is the name of a Linux VRF device on the node. The
                  session runs in this VRF. Default: none.'
                type: string
            type: object
            x-kubernetes-validations:
            - message: exactly one of peerASN and dynamicASN must be set
              rule: (has(self.peerASN) && self.peerASN != 0) != has(self.dynamicASN)
            - message: exactly one of peerAddress and interface must be set, or else
                defaultGateway
              rule: has(self.defaultGateway) || (has(self.peerAddress) && self.peerAddress
                != "") != (has(self.interface) && self.interface != "")
            - fieldPath: .defaultGateway
              message: 'defaultGateway replaces peerAddress and interface: set only
                one of the three'
              rule: '!has(self.defaultGateway) || (!has(self.peerAddress) || self.peerAddress
                == "") && (!has(self.interface) || self.interface == "")'
            - fieldPath: .myASN
              message: 'missing local ASN: set myASN or myASNFrom'
              reason: FieldValueRequired
              rule: has(self.myASN) || has(self.myASNFrom)
            - fieldPath: .myASNFrom
              message: myASN and myASNFrom are mutually exclusive
              rule: '!has(self.myASN) || !has(self.myASNFrom)'
            - message: 'ebgpMultiHop is for external peers: peerASN must differ from
                myASN, or from localASN if that is set'
              rule: '!has(self.ebgpMultiHop) || !self.ebgpMultiHop || !has(self.peerASN)
                || self.peerASN != (has(self.localASN) ? self.localASN : has(self.myASN)
                ? self.myASN : -1)'
            - message: 'ttlSecurity and ebgpMultiHop are mutually exclusive: ttlSecurity
                is for a router that is one hop away'
              rule: '!has(self.ttlSecurity) || !self.ttlSecurity || !has(self.ebgpMultiHop)
                || !self.ebgpMultiHop'
            - message: password and passwordSecret are mutually exclusive
              rule: '!has(self.password) || self.password == "" || !has(self.passwordSecret)
                || !has(self.passwordSecret.name) || self.passwordSecret.name == ""'
            - message: keepaliveTime must not be longer than holdTime
              rule: '!has(self.holdTime) || !has(self.keepaliveTime) || !self.holdTime.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                || !self.keepaliveTime.matches("^[+]?(0|(([0-9]+[.]?[0-9]*|[.][0-9]+)(ns|us|µs|μs|ms|s|m|h))+)$")
                || duration(self.keepaliveTime) <= duration(self.holdTime)'
          status:
            description: BGPPeerStatus summarizes the sessions of all nodes. Each
              session has its own BGPSessionState.
            properties:
              conditions:
                description: |-
                  Conditions contain Established and Valid. Established is False if an expected session is down; its message gives the
                  reason for each node. Valid is False if the object is invalid; its message gives the reason. Most mistakes are refused
                  when the object is applied, but some appear later, for example when another object is deleted.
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
              established:
                description: |-
                  Established is the number of established sessions and the number of expected ones, such as "2/3". A session is expected
                  for each selected node with a speaker, or for each of its gateways. Sessions of nodes that are not Ready do not count as established.
                type: string
              lastValid:
                description: |-
                  LastValid is Herald's record of the last valid version of this object, without its password. Herald uses that version while
                  the current version is invalid. Do not edit this field.
                type: string
              problem:
                description: Problem describes what is wrong with this object or with
                  one of its sessions. It is empty if nothing is wrong.
                type: string
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: bgpsessionstates.metallb.io
spec:
  group: metallb.io
  names:
    kind: BGPSessionState
    listKind: BGPSessionStateList
    plural: bgpsessionstates
    singular: bgpsessionstate
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.node
      name: Node
      type: string
    - jsonPath: .status.bgpPeer
      name: BGPPeer
      type: string
    - jsonPath: .status.peer
      name: Peer
      type: string
    - jsonPath: .status.vrf
      name: VRF
      type: string
    - jsonPath: .status.bgpStatus
      name: BGP
      type: string
    - jsonPath: .status.bfdStatus
      name: BFD
      type: string
    - jsonPath: .status.reason
      name: Reason
      type: string
    - jsonPath: .status.prefixesAdvertised
      name: Prefixes
      priority: 1
      type: integer
    - jsonPath: .status.since
      name: Since
      priority: 1
      type: date
    - jsonPath: .status.message
      name: Message
      priority: 1
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: |-
          BGPSessionState shows the state of the BGP session between one node and one router and, if it is down, the reason.
          Herald creates one object for each BGPPeer and node, or for each gateway that the node has
          found. The object has the labels metallb.io/node, metallb.io/peer (status.peer, with
          dashes instead of colons) and metallb.io/vrf. The API group frrk8s.metallb.io has a kind with the same name and some of the
          same fields.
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
          status:
            description: BGPSessionStateStatus is the current state.
            properties:
              bfdDetectionTime:
                description: BFDDetectionTime is the negotiated time without packets
                  after which the BFD session goes down, in milliseconds.
                format: int32
                type: integer
              bfdDiagnostic:
                description: BFDDiagnostic is the reason why the BFD session last
                  went down, as reported by the node (RFC 5880, section 4.1).
                type: string
              bfdRemoteDiagnostic:
                description: BFDRemoteDiagnostic is the reason why the BFD session
                  last went down, as reported by the router.
                type: string
              bfdStatus:
                description: |-
                  BFDStatus is the state of the BFD session with the router: AdminDown, Down, Init or Up (RFC 5880, section 6.2). It is
                  N/A if there is no BFD session.
                type: string
              bfdTransmitInterval:
                description: BFDTransmitInterval is the negotiated interval at which
                  the node sends control packets, in milliseconds.
                format: int32
                type: integer
              bgpPeer:
                description: BGPPeer is the name of the BGPPeer object.
                type: string
              bgpStatus:
                description: |-
                  BGPStatus is the state of the session: Idle, Connect, Active, OpenSent, OpenConfirm or Established (RFC 4271, section
                  8.2.2). Routes are exchanged only in Established.
                type: string
              doubt:
                description: Doubt says why the speaker cannot rule out that another
                  program on the node wants a session with the same router.
                type: string
              gatewayFamily:
                description: GatewayFamily is IPv4 or IPv6 if the router is a default
                  gateway, and the session carries only routes of that family.
                type: string
              message:
                description: Message describes the last failure of the session. It
                  stays after the session is established again.
                type: string
              negotiated:
                description: |-
                  Negotiated is what the node and the router have agreed on. It is absent unless the session is
                  established.
                properties:
                  gracefulRestartNotification:
                    description: |-
                      GracefulRestartNotification is true if both sides use RFC 8538. The router then keeps the
                      routes for the restart time after the hold time has ended.
                    type: boolean
                  holdTimeSeconds:
                    description: HoldTimeSeconds is the shorter of both hold times.
                      With 0, the session has no hold timer.
                    format: int32
                    type: integer
                  routerOffersGracefulRestart:
                    description: |-
                      RouterOffersGracefulRestart is true if the router can keep the routes of a restarting speaker.
                      A router in helper-only mode can. It does so only if the BGPPeer has enableGracefulRestart.
                    type: boolean
                required:
                - holdTimeSeconds
                - routerOffersGracefulRestart
                type: object
              node:
                description: Node is the name of the node.
                type: string
              nodeASN:
                description: NodeASN is the AS number that the node has taken from
                  its label or annotation. It is absent unless the BGPPeer has myASNFrom.
                format: int64
                maximum: 4294967295
                minimum: 0
                type: integer
              notice:
                description: Notice is a warning that does not make the BGPPeer object
                  invalid, for example about a trailing newline in the password.
                type: string
              omittedFamily:
                description: |-
                  OmittedFamily is IPv4 or IPv6 if the router gets none of the node's routes of that family. Either the router does not accept
                  that family, or the node has no address of that family on the link to the router.
                type: string
              peer:
                description: |-
                  Peer is the address of the router or, for an unnumbered session, the network interface of the node. A link-local gateway has
                  both, such as "fe80::1%eth0". Peer is empty if the node has found no gateway.
                type: string
              prefixesAdvertised:
                description: PrefixesAdvertised is the number of routes that the node
                  has advertised to the router.
                format: int32
                type: integer
              problem:
                description: |-
                  Problem describes what is wrong with the BGPPeer object. It is empty if the object is valid. While there is a problem, the
                  session uses the last valid version of the object. If the object was never valid, there is no session.
                type: string
              reason:
                description: |-
                  Reason explains in one word why the session is not established, such as connectionRefused, wrongASN or holdTimerExpired. It is
                  empty if the session is established.
                type: string
              since:
                description: Since is the time at which the session entered the state
                  in bgpStatus.
                format: date-time
                type: string
              vrf:
                description: VRF is the name of the VRF in which the session runs,
                  or empty.
                type: string
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: communities.metallb.io
spec:
  group: metallb.io
  names:
    kind: Community
    listKind: CommunityList
    plural: communities
    singular: community
  scope: Namespaced
  versions:
  - name: v1beta1
    schema:
      openAPIV3Schema:
        description: Community defines aliases for BGP communities, which BGPAdvertisements
          can use.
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
            description: CommunitySpec contains the aliases.
            properties:
              communities:
                description: Communities are the aliases. Each name must be unique
                  among all Community objects.
                items:
                  description: CommunityAlias is a name for a BGP community.
                  properties:
                    name:
                      description: Name is the alias, such as "blackhole-upstream".
                      type: string
                    value:
                      description: |-
                        Value is a standard community such as "64512:100" (RFC 1997, two numbers from 0 to 65535), or a large community such
                        as "large:64512:1:2" (RFC 8092, three numbers from 0 to 4294967295).
                      type: string
                  required:
                  - name
                  - value
                  type: object
                type: array
            type: object
          status:
            description: CommunityStatus is the status of a Community.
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: configurationstates.metallb.io
spec:
  group: metallb.io
  names:
    kind: ConfigurationState
    listKind: ConfigurationStateList
    plural: configurationstates
    singular: configurationstate
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.result
      name: Result
      type: string
    - jsonPath: .status.errorSummary
      name: ErrorSummary
      type: string
    - jsonPath: .metadata.creationTimestamp
      name: Age
      type: date
    - jsonPath: .status.conditions[?(@.type=="nodeProblems")].message
      name: Node Problems
      type: string
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: |-
          ConfigurationState shows whether one of Herald's processes considers the configuration valid. Herald creates one object named
          "controller" and, for each node, one named "speaker-NODE". The objects have the labels metallb.io/component-type (controller or
          speaker) and metallb.io/node-name.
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
            description: ConfigurationStateSpec holds what the controller asks of
              a speaker. Users do not set it.
            properties:
              probe:
                description: Probe is the last request to probe addresses. The answer
                  is in status.node.probe.
                properties:
                  addresses:
                    description: Addresses are the IP addresses to probe.
                    items:
                      maxLength: 45
                      type: string
                    maxItems: 128
                    type: array
                    x-kubernetes-list-type: atomic
                  id:
                    description: ID identifies the request. The speaker answers each
                      request whose ID differs from that of the one before.
                    format: int64
                    type: integer
                  pace:
                    description: 'Pace says how much of a link''s budget of frames
                      the probes may use: Prompt, Measured or AtRest. Any other value
                      means Prompt.'
                    maxLength: 32
                    type: string
                required:
                - addresses
                - id
                type: object
                x-kubernetes-map-type: atomic
            type: object
          status:
            description: ConfigurationStateStatus is the status of a ConfigurationState.
            properties:
              conditions:
                description: |-
                  Conditions contain configReconcilerValid from a speaker, or poolReconcilerValid from the controller. The reason is
                  Reconciled, ConfigurationError or UnknownError. A speaker also sets the condition "connected", which lists the networks in which
                  its node can announce addresses. Each of the following conditions is present only while the speaker has that problem:
                  speakersUnreachable (it cannot reach other speakers), kubeProxyFailed, nodeMisconfigured (a setting of its node prevents
                  traffic to an address), statusContested (another program keeps changing its objects) and tooManyNetworks. While any of these
                  is present, the condition nodeProblems repeats all their messages.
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
              controller:
                description: |-
                  Controller is the report of the controller, for programs. It is present only while a guard is missing. The condition guardMissing repeats
                  it for people.
                properties:
                  assignmentPaused:
                    description: AssignmentPaused means that the controller assigns
                      no new addresses, because it cannot read which address the API
                      server has.
                    type: boolean
                  missingGuards:
                    description: MissingGuards has a message for each admission policy
                      or permission that the controller lacks.
                    items:
                      maxLength: 1024
                      type: string
                    maxItems: 128
                    type: array
                    x-kubernetes-list-type: atomic
                type: object
                x-kubernetes-map-type: atomic
              errorSummary:
                description: |-
                  ErrorSummary lists the errors in the configuration, one per line. It is empty if the result is Valid. Other problems of a speaker are
                  in the conditions.
                type: string
              node:
                description: Node is the report of a speaker about its node, for programs.
                  The conditions repeat it for people.
                properties:
                  bfdPriorityRefused:
                    description: BFDPriorityRefused is true if the kernel has refused
                      real-time priority to the process for BFD.
                    type: boolean
                  conflicts:
                    description: Conflicts lists the addresses of Services that other
                      machines use.
                    items:
                      description: ConflictReport is an address that another machine
                        uses.
                      properties:
                        address:
                          description: Address is the IP address.
                          maxLength: 45
                          type: string
                        mac:
                          description: MAC is the MAC address of the machine.
                          maxLength: 59
                          type: string
                        node:
                          description: Node is the name of the machine, if it is a
                            node.
                          maxLength: 253
                          type: string
                      required:
                      - address
                      - mac
                      type: object
                    maxItems: 256
                    type: array
                    x-kubernetes-list-type: atomic
                  cutOff:
                    description: CutOff is true while the node reaches no other node.
                      It is absent before version 7.
                    type: boolean
                  filter:
                    description: |-
                      Filter says whether the node can keep clients away from the pods of a dead node. It is absent
                      while the speaker starts, and before version 5.
                    properties:
                      message:
                        description: Message has details, such as the kernel's error
                          or the name of the proxy.
                        maxLength: 1024
                        type: string
                      state:
                        description: |-
                          State is working, leftOut (the pod has no such container), notRunning (it does not answer),
                          refused (by the kernel) or noEffect (with the node's proxy). A later version may add states.
                        maxLength: 253
                        type: string
                    required:
                    - state
                    type: object
                  gateways:
                    description: Gateways are the IP addresses of the node's default
                      gateways.
                    items:
                      maxLength: 45
                      type: string
                    maxItems: 128
                    type: array
                    x-kubernetes-list-type: atomic
                  gossipAddressLost:
                    description: GossipAddressLost is true while no interface of the
                      node has the address that gossip uses.
                    type: boolean
                  host:
                    description: Host is what pools with nodeAddresses or followNetwork
                      need to know about the node.
                    properties:
                      cilium:
                        description: Cilium is true if the node has the interface
                          of Cilium's agent.
                        type: boolean
                      ignoresExcludeLabel:
                        description: IgnoresExcludeLabel is true if the speaker runs
                          with --ignore-exclude-lb.
                        type: boolean
                      ipvs:
                        description: IPVS is true if the node's proxy adds the addresses
                          of Services to an interface.
                        type: boolean
                      kubeRouter:
                        description: KubeRouter is true if that proxy is the one of
                          kube-router.
                        type: boolean
                      networks:
                        description: Networks are the networks in which the node has
                          an address that is not deprecated.
                        items:
                          description: NetworkReport is one network of a node.
                          properties:
                            interface:
                              description: Interface is the name of the network interface.
                              maxLength: 253
                              type: string
                            prefix:
                              description: Prefix is the network in CIDR notation.
                                0.0.0.0/0 and ::/0 stand for an interface without
                                an address of that IP family.
                              maxLength: 49
                              type: string
                          required:
                          - interface
                          - prefix
                          type: object
                        maxItems: 128
                        type: array
                        x-kubernetes-list-type: atomic
                      ports:
                        description: Ports are the ports on which the speaker listens.
                        items:
                          description: PortReport is a port of a node.
                          properties:
                            port:
                              description: Port is the number of the port.
                              format: int32
                              maximum: 65535
                              minimum: 0
                              type: integer
                            protocol:
                              description: Protocol is TCP or UDP.
                              maxLength: 32
                              type: string
                          required:
                          - port
                          - protocol
                          type: object
                        maxItems: 128
                        type: array
                        x-kubernetes-list-type: atomic
                      translatedAddresses:
                        description: TranslatedAddresses are the ExternalIPs of the
                          node that none of its interfaces has.
                        items:
                          maxLength: 45
                          type: string
                        maxItems: 128
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                  links:
                    description: Links says where the node can announce addresses.
                      It is absent while the speaker starts.
                    properties:
                      forwardingOff:
                        description: ForwardingOff lists the sysctls that turn the
                          forwarding of packets off.
                        items:
                          maxLength: 253
                          type: string
                        maxItems: 512
                        type: array
                        x-kubernetes-list-type: atomic
                      lostNetworks:
                        description: LostNetworks are the networks of interfaces that
                          have no carrier, or reach no other node.
                        items:
                          description: NetworkReport is one network of a node.
                          properties:
                            interface:
                              description: Interface is the name of the network interface.
                              maxLength: 253
                              type: string
                            prefix:
                              description: Prefix is the network in CIDR notation.
                                0.0.0.0/0 and ::/0 stand for an interface without
                                an address of that IP family.
                              maxLength: 49
                              type: string
                          required:
                          - interface
                          - prefix
                          type: object
                        maxItems: 512
                        type: array
                        x-kubernetes-list-type: atomic
                      networks:
                        description: Networks are the networks in which the node can
                          announce addresses.
                        items:
                          description: NetworkReport is one network of a node.
                          properties:
                            interface:
                              description: Interface is the name of the network interface.
                              maxLength: 253
                              type: string
                            prefix:
                              description: Prefix is the network in CIDR notation.
                                0.0.0.0/0 and ::/0 stand for an interface without
                                an address of that IP family.
                              maxLength: 49
                              type: string
                          required:
                          - interface
                          - prefix
                          type: object
                        maxItems: 512
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                  lossyPaths:
                    description: |-
                      LossyPaths lists the paths to other nodes that steadily lose some pings. The fault may be at
                      either end.
                    items:
                      description: LossyPathReport is a path to another node that
                        steadily loses some pings.
                      properties:
                        interface:
                          description: Interface is the network interface of the reporting
                            node. It is absent for a tunnel.
                          maxLength: 253
                          type: string
                        node:
                          description: Node is the name of the other node.
                          maxLength: 253
                          type: string
                      required:
                      - node
                      type: object
                    maxItems: 128
                    type: array
                    x-kubernetes-list-type: atomic
                  nodesWithoutAPIServer:
                    description: NodesWithoutAPIServer lists the other nodes whose
                      speakers run, but have lost the API server. Their own reports
                      are out of date.
                    items:
                      maxLength: 253
                      type: string
                    maxItems: 128
                    type: array
                    x-kubernetes-list-type: atomic
                  nonStrictARP:
                    description: |-
                      NonStrictARP is true while kube-proxy in IPVS mode lets the kernel answer ARP for an address
                      that is announced over layer 2.
                    type: boolean
                  pauseTolerance:
                    description: PauseTolerance says how long the other nodes wait
                      for this node while it is silent.
                    properties:
                      duration:
                        description: Duration is the tolerance, such as "1s".
                        maxLength: 32
                        type: string
                      origin:
                        description: Origin says where the value comes from.
                        maxLength: 1024
                        type: string
                    required:
                    - duration
                    - origin
                    type: object
                  pod:
                    description: Pod is the name of the speaker's pod. If another
                      pod owns the object, that is an older speaker, which does not
                      read spec.probe.
                    maxLength: 253
                    type: string
                  probe:
                    description: Probe answers spec.probe. It is present as soon as
                      the speaker can probe addresses.
                    properties:
                      id:
                        description: ID is the ID of that request. It is absent before
                          the first request.
                        format: int64
                        type: integer
                      pendingID:
                        description: PendingID is the ID of a newer request, whose
                          frames wait for the budget of an interface.
                        format: int64
                        type: integer
                      progress:
                        description: Progress grows every few seconds while the speaker
                          works on that newer request.
                        format: int64
                        type: integer
                      proxies:
                        description: Proxies are the MAC addresses of machines that
                          answer for every address. Their answers do not count.
                        items:
                          maxLength: 59
                          type: string
                        maxItems: 128
                        type: array
                        x-kubernetes-list-type: atomic
                      used:
                        description: Used lists the addresses of the request that
                          other machines use.
                        items:
                          description: ConflictReport is an address that another machine
                            uses.
                          properties:
                            address:
                              description: Address is the IP address.
                              maxLength: 45
                              type: string
                            mac:
                              description: MAC is the MAC address of the machine.
                              maxLength: 59
                              type: string
                            node:
                              description: Node is the name of the machine, if it
                                is a node.
                              maxLength: 253
                              type: string
                          required:
                          - address
                          - mac
                          type: object
                        maxItems: 256
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                  proxyDown:
                    description: ProxyDown is true while the health check of kube-proxy
                      fails.
                    type: boolean
                  routes:
                    description: |-
                      Routes describes the BGP routes that the node sends. It is absent while the speaker starts, and
                      before version 7.
                    properties:
                      incomplete:
                        description: Incomplete is true if there are more such addresses
                          than the list can hold.
                        type: boolean
                      lastChoice:
                        description: LastChoice lists the addresses of these routes.
                        items:
                          maxLength: 45
                          type: string
                        maxItems: 128
                        type: array
                        x-kubernetes-list-type: atomic
                    type: object
                  secondChance:
                    description: |-
                      SecondChance says whether the node passes the TCP segments of unknown connections to other
                      nodes. It is absent while the speaker starts, and before version 6.
                    properties:
                      hops:
                        description: Hops has an entry for each subnet in which the
                          node passes segments.
                        items:
                          description: HopsReport lists the nodes of one subnet to
                            which a node can pass segments.
                          properties:
                            nodes:
                              description: Nodes names the other nodes that answer
                                the probes of this node.
                              items:
                                maxLength: 253
                                type: string
                              maxItems: 32
                              type: array
                              x-kubernetes-list-type: atomic
                            subnet:
                              description: Subnet is the subnet in CIDR notation.
                              maxLength: 49
                              type: string
                          required:
                          - subnet
                          type: object
                        maxItems: 128
                        type: array
                        x-kubernetes-list-type: atomic
                      message:
                        description: Message has details, such as the kernel's error
                          or the name of the proxy.
                        maxLength: 1024
                        type: string
                      omittedPools:
                        description: OmittedPools names the pools for which the filter
                          has no room.
                        items:
                          maxLength: 253
                          type: string
                        maxItems: 128
                        type: array
                        x-kubernetes-list-type: atomic
                      state:
                        description: |-
                          State is working, off (--second-chance=false), noGossip, or one of the other states of the
                          filter. A later version may add states.
                        maxLength: 253
                        type: string
                      tunnel:
                        description: |-
                          Tunnel means that the speaker runs with --second-chance-tunnel. The hops then have the
                          link-local subnets of the tunnel.
                        type: boolean
                    required:
                    - state
                    type: object
                  signs:
                    description: Signs are the results of the speaker's checks of
                      its node.
                    properties:
                      apiServer:
                        description: APIServer is the speaker's connection to the
                          API server.
                        maxLength: 253
                        type: string
                      podNetwork:
                        description: PodNetwork is the way from the node to the pods
                          of other nodes. It has the worse result of the IP families
                          that have ever worked.
                        maxLength: 253
                        type: string
                      podNetworkIPv4:
                        description: |-
                          PodNetworkIPv4 is the result for IPv4 alone. If nothing has ever answered, it can also be routed or
                          unrouted: the node has a route to the pods of other nodes, or none.
                        maxLength: 253
                        type: string
                      podNetworkIPv6:
                        description: PodNetworkIPv6 is the same for IPv6.
                        maxLength: 253
                        type: string
                      podRoutesIPv4:
                        description: PodRoutesIPv4 describes the node's IPv4 routes
                          to the pods of other nodes.
                        properties:
                          kind:
                            description: Kind is direct or tunneled. It is absent
                              if the node has no such route through a gateway.
                            maxLength: 253
                            type: string
                          missing:
                            description: Missing names up to four nodes with serving
                              pods to which only the default route leads, if any.
                            items:
                              maxLength: 253
                              type: string
                            maxItems: 128
                            type: array
                            x-kubernetes-list-type: atomic
                        type: object
                      podRoutesIPv6:
                        description: PodRoutesIPv6 is the same for IPv6.
                        properties:
                          kind:
                            description: Kind is direct or tunneled. It is absent
                              if the node has no such route through a gateway.
                            maxLength: 253
                            type: string
                          missing:
                            description: Missing names up to four nodes with serving
                              pods to which only the default route leads, if any.
                            items:
                              maxLength: 253
                              type: string
                            maxItems: 128
                            type: array
                            x-kubernetes-list-type: atomic
                        type: object
                      proxy:
                        description: Proxy is the health check of kube-proxy, or of
                          its replacement.
                        maxLength: 253
                        type: string
                      proxyStalledIPv4:
                        description: ProxyStalledIPv4 means that the proxy answers
                          that it cannot write its rules for IPv4.
                        type: boolean
                      proxyStalledIPv6:
                        description: ProxyStalledIPv6 means the same for IPv6.
                        type: boolean
                      rulesIPv4:
                        description: RulesIPv4 says whether the node translates the
                          IPv4 addresses of Services, as kube-proxy's rules do.
                        maxLength: 253
                        type: string
                      rulesIPv6:
                        description: RulesIPv6 is the same for IPv6.
                        maxLength: 253
                        type: string
                    type: object
                  silences:
                    description: Silences lists the other nodes that have stopped
                      answering in the last minute, or answer again.
                    items:
                      description: SilenceReport says that another node has stopped
                        answering, or answers again.
                      properties:
                        milliseconds:
                          description: Milliseconds is how long the node had been
                            silent when the speaker reported it.
                          format: int64
                          minimum: 0
                          type: integer
                        node:
                          description: Node is the name of the other node.
                          maxLength: 253
                          type: string
                        over:
                          description: Over is true if the node answers again, and
                            has not rebooted.
                          type: boolean
                      required:
                      - node
                      type: object
                    maxItems: 64
                    type: array
                    x-kubernetes-list-type: atomic
                  startTime:
                    description: StartTime is when the speaker's process started.
                      It tells a report from before a reboot from one with the same
                      results after it.
                    format: date-time
                    type: string
                  unanswered:
                    description: |-
                      Unanswered lists the other nodes that do not answer, but are not in silences: the fault may be in
                      the network, as when half of the nodes are silent. It is absent before version 7.
                    items:
                      maxLength: 253
                      type: string
                    maxItems: 128
                    type: array
                    x-kubernetes-list-type: atomic
                  unforwarded:
                    description: Unforwarded names, for each network and IP family,
                      one announced address whose packets the kernel does not forward.
                    items:
                      description: UnforwardedReport is an address whose packets do
                        not reach the pods.
                      properties:
                        address:
                          description: Address is the IP address.
                          maxLength: 45
                          type: string
                        message:
                          description: Message gives the cause and the remedy.
                          maxLength: 1024
                          type: string
                      required:
                      - address
                      - message
                      type: object
                    maxItems: 128
                    type: array
                    x-kubernetes-list-type: atomic
                  version:
                    description: Version is the version of this format, currently
                      6. A later version adds fields, and keeps the meaning of the
                      others.
                    format: int32
                    minimum: 1
                    type: integer
                required:
                - version
                type: object
                x-kubernetes-map-type: atomic
              result:
                description: |-
                  Result is Valid if the whole configuration is valid, Invalid if an object is invalid, and Unknown if the process has
                  not read the configuration yet.
                enum:
                - Valid
                - Invalid
                - Unknown
                type: string
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: ipaddresspools.metallb.io
spec:
  group: metallb.io
  names:
    kind: IPAddressPool
    listKind: IPAddressPoolList
    plural: ipaddresspools
    singular: ipaddresspool
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.autoAssign
      name: Auto Assign
      type: boolean
    - jsonPath: .spec.avoidBuggyIPs
      name: Avoid Buggy IPs
      type: boolean
    - jsonPath: .spec.addresses
      name: Addresses
      type: string
    - jsonPath: .status.assignedIPv4
      name: Assigned IPv4
      type: integer
    - jsonPath: .status.availableIPv4
      name: Available IPv4
      type: integer
    - jsonPath: .status.assignedIPv6
      name: Assigned IPv6
      type: integer
    - jsonPath: .status.availableIPv6
      name: Available IPv6
      type: integer
    - jsonPath: .status.addresses
      name: Found Addresses
      priority: 1
      type: string
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: |-
          IPAddressPool contains the addresses that Herald can assign to Services of type LoadBalancer. To make the addresses
          reachable, an L2Advertisement or BGPAdvertisement must select the pool, unless it has nodeAddresses
          or announcedExternally.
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
            description: IPAddressPoolSpec contains the addresses and the rules for
              their assignment.
            properties:
              addresses:
                description: |
                  Addresses are the ranges of the pool, IPv4 or IPv6, in the order in which they are used. Each is a CIDR such as
                  "198.51.100.0/24", a first and a last address such as "198.51.100.10-198.51.100.20", or a single address. A CIDR means its whole
                  network, so "198.51.100.10/24" equals "198.51.100.0/24". Ranges must not overlap, within a pool or between pools.
                items:
                  maxLength: 100
                  type: string
                  x-kubernetes-validations:
                  - message: each item in spec.addresses must be a CIDR such as 198.51.100.0/24
                      (no spaces, leading zeros or netmask), a first and a last address
                      such as 198.51.100.10-198.51.100.20, or a single address
                    rule: 'self.contains("/") ? isCIDR(self) : self.matches("[.:]")'
                maxItems: 100000
                minItems: 1
                type: array
              allowClusterAddresses:
                description: |-
                  AllowClusterAddresses lets the pool assign addresses that the cluster needs: those of nodes, their default gateways, the API server
                  and BGP peers, and the network and broadcast addresses of the nodes' networks. A Service with such an address can make a node unreachable.
                  Some clusters with a single node use its address on purpose. Default: false.
                type: boolean
              announcedExternally:
                description: |-
                  AnnouncedExternally says that another program, such as Calico or kube-router, announces the
                  addresses. The pool then needs no advertisement and no speaker. Herald does not check that
                  program. The field has no effect while an advertisement selects the pool, or with
                  nodeAddresses. Default: false.
                type: boolean
              answerPing:
                description: |-
                  AnswerPing lets an announced address answer ping while its Service has a ready endpoint. Only the sources in the Service's
                  loadBalancerSourceRanges get an answer, if it has any. The field has no effect with nodeAddresses: nodes answer by themselves. Default: false.
                type: boolean
              autoAssign:
                default: true
                description: |-
                  AutoAssign allows assignment to Services that do not request this pool. If it is false, only Services with the
                  annotation metallb.io/address-pool or metallb.io/loadBalancerIPs get an address from it. Default: true.
                type: boolean
              avoidBuggyIPs:
                default: false
                description: |-
                  AvoidBuggyIPs excludes IPv4 addresses that end in .0 or .255. Some old routers and clients treat them as network or broadcast
                  addresses. Default: false.
                type: boolean
              conflictDetection:
                description: |-
                  ConflictDetection is Enabled or Disabled. If it is enabled and an L2Advertisement selects the pool, Herald assigns only addresses for which
                  no other machine answers, and reports machines that use an address later. Default: Enabled.
                enum:
                - Enabled
                - Disabled
                type: string
              followNetwork:
                description: |-
                  FollowNetwork adds ranges in networks of the nodes whose prefix can change. When it changes, each Service keeps the host part of its
                  address. These ranges are used after those in addresses.
                items:
                  description: FollowNetwork describes addresses in a network of the
                    nodes whose prefix can change.
                  properties:
                    hosts:
                      description: |-
                        Hosts are the host parts of the addresses, with zeros in place of the network: "::200-::250", or "0.0.0.200-0.0.0.250". They are
                        written like the items of spec.addresses, and are all of one family.
                      items:
                        maxLength: 100
                        type: string
                      maxItems: 64
                      minItems: 1
                      type: array
                    interface:
                      description: 'Interface is the name of the network interface
                        on which the nodes have the network. Default: any interface.'
                      maxLength: 15
                      type: string
                    within:
                      description: |-
                        Within is a CIDR that contains the network to follow, and all its future prefixes. For example, "2000::/3" means a public IPv6 network.
                        Default: any network of the family of the hosts.
                      maxLength: 100
                      type: string
                  required:
                  - hosts
                  type: object
                maxItems: 16
                minItems: 1
                type: array
              maxAddressesPerService:
                description: |-
                  MaxAddressesPerService is how many addresses of each IP family one Service can get from this pool, from 1 to 16. A Service asks for
                  several with the annotation metallb.io/address-count or metallb.io/loadBalancerIPs. A ResourceQuota counts Services, not addresses, so
                  only this field keeps one Service from taking many. If you lower it, Services keep what they have. It has no effect with nodeAddresses. Default: 1.
                format: int32
                maximum: 16
                minimum: 1
                type: integer
              nodeAddresses:
                description: |-
                  NodeAddresses lets the pool offer the nodes' own addresses in place of ranges. A Service then lists the addresses of the nodes that can
                  serve it, and Services need different ports. Nothing is announced. An empty object selects all nodes.
                properties:
                  allowedPorts:
                    description: |-
                      AllowedPorts are ports that Services may have, although they are reserved: those of SSH, Kubernetes, Herald and common network plugins,
                      and the NodePorts 30000-32767. Each item is a number such as 22, or a range such as "30000-30100". A program on the nodes can no longer
                      be reached on a port that a Service has.
                    items:
                      anyOf:
                      - type: integer
                      - type: string
                      x-kubernetes-int-or-string: true
                    maxItems: 256
                    type: array
                  nodeSelectors:
                    description: 'NodeSelectors select nodes by their labels. A node
                      must match one of them. Default: all nodes.'
                    items:
                      description: |
                        LabelSelector selects objects by their labels. An object must match all matchLabels and all matchExpressions. An empty
                        selector matches every object.
                      properties:
                        matchExpressions:
                          description: MatchExpressions are further conditions on
                            the labels.
                          items:
                            description: LabelSelectorRequirement is a condition on
                              one label.
                            properties:
                              key:
                                description: Key is the name of the label.
                                type: string
                              operator:
                                description: |-
                                  Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
                                  Exists (the object has the label) or DoesNotExist.
                                enum:
                                - In
                                - NotIn
                                - Exists
                                - DoesNotExist
                                type: string
                              values:
                                description: Values are the values for In and NotIn.
                                  They must be empty for Exists and DoesNotExist.
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - key
                            - operator
                            type: object
                            x-kubernetes-validations:
                            - message: 'invalid label selector: the operators In and
                                NotIn need values, and the other operators must have
                                none'
                              rule: (self.operator == "In" || self.operator == "NotIn")
                                == (has(self.values) && size(self.values) > 0)
                          type: array
                          x-kubernetes-list-type: atomic
                        matchLabels:
                          additionalProperties:
                            type: string
                          description: MatchLabels are labels that an object must
                            have, with their values.
                          type: object
                      type: object
                      x-kubernetes-map-type: atomic
                    type: array
                  reservedPorts:
                    description: ReservedPorts are more ports that no Service may
                      have, for example that of an SSH server on port 2222. The items
                      are like those of allowedPorts.
                    items:
                      anyOf:
                      - type: integer
                      - type: string
                      x-kubernetes-int-or-string: true
                    maxItems: 256
                    type: array
                  type:
                    description: 'Type is InternalIP or ExternalIP. Default: ExternalIP
                      where a node has one, and otherwise InternalIP.'
                    enum:
                    - InternalIP
                    - ExternalIP
                    type: string
                type: object
              serviceAllocation:
                description: |-
                  ServiceAllocation reserves the pool for some Services. These Services use reserved pools first, and pools without
                  serviceAllocation only if the reserved pools are full. Default: not reserved.
                properties:
                  namespaceSelectors:
                    description: NamespaceSelectors select more namespaces by their
                      labels. A namespace must match one of them.
                    items:
                      description: |
                        LabelSelector selects objects by their labels. An object must match all matchLabels and all matchExpressions. An empty
                        selector matches every object.
                      properties:
                        matchExpressions:
                          description: MatchExpressions are further conditions on
                            the labels.
                          items:
                            description: LabelSelectorRequirement is a condition on
                              one label.
                            properties:
                              key:
                                description: Key is the name of the label.
                                type: string
                              operator:
                                description: |-
                                  Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
                                  Exists (the object has the label) or DoesNotExist.
                                enum:
                                - In
                                - NotIn
                                - Exists
                                - DoesNotExist
                                type: string
                              values:
                                description: Values are the values for In and NotIn.
                                  They must be empty for Exists and DoesNotExist.
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - key
                            - operator
                            type: object
                            x-kubernetes-validations:
                            - message: 'invalid label selector: the operators In and
                                NotIn need values, and the other operators must have
                                none'
                              rule: (self.operator == "In" || self.operator == "NotIn")
                                == (has(self.values) && size(self.values) > 0)
                          type: array
                          x-kubernetes-list-type: atomic
                        matchLabels:
                          additionalProperties:
                            type: string
                          description: MatchLabels are labels that an object must
                            have, with their values.
                          type: object
                      type: object
                      x-kubernetes-map-type: atomic
                    type: array
                  namespaces:
                    description: |-
                      Namespaces are the names of the selected namespaces. If both this field and namespaceSelectors are empty, all
                      namespaces are selected.
                    items:
                      type: string
                    type: array
                  priority:
                    description: |-
                      Priority sets the order in which Herald tries the reserved pools for a Service: 1 before 2, and 0 last. Pools with the same
                      priority are tried in the order of their names. Default: 0.
                    type: integer
                  serviceSelectors:
                    description: 'ServiceSelectors select Services by their labels.
                      A Service must match one of them. Default: all Services.'
                    items:
                      description: |
                        LabelSelector selects objects by their labels. An object must match all matchLabels and all matchExpressions. An empty
                        selector matches every object.
                      properties:
                        matchExpressions:
                          description: MatchExpressions are further conditions on
                            the labels.
                          items:
                            description: LabelSelectorRequirement is a condition on
                              one label.
                            properties:
                              key:
                                description: Key is the name of the label.
                                type: string
                              operator:
                                description: |-
                                  Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
                                  Exists (the object has the label) or DoesNotExist.
                                enum:
                                - In
                                - NotIn
                                - Exists
                                - DoesNotExist
                                type: string
                              values:
                                description: Values are the values for In and NotIn.
                                  They must be empty for Exists and DoesNotExist.
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - key
                            - operator
                            type: object
                            x-kubernetes-validations:
                            - message: 'invalid label selector: the operators In and
                                NotIn need values, and the other operators must have
                                none'
                              rule: (self.operator == "In" || self.operator == "NotIn")
                                == (has(self.values) && size(self.values) > 0)
                          type: array
                          x-kubernetes-list-type: atomic
                        matchLabels:
                          additionalProperties:
                            type: string
                          description: MatchLabels are labels that an object must
                            have, with their values.
                          type: object
                      type: object
                      x-kubernetes-map-type: atomic
                    type: array
                type: object
            type: object
            x-kubernetes-validations:
            - fieldPath: .addresses
              message: 'a pool needs addresses, followNetwork or nodeAddresses; for
                the addresses of all nodes, write nodeAddresses: {}'
              reason: FieldValueRequired
              rule: has(self.addresses) || has(self.followNetwork) || has(self.nodeAddresses)
            - fieldPath: .nodeAddresses
              message: 'a pool with nodeAddresses cannot also have addresses or followNetwork:
                use two pools'
              rule: '!has(self.nodeAddresses) || !has(self.addresses) && !has(self.followNetwork)'
          status:
            description: IPAddressPoolStatus is the status of an IPAddressPool. An
              address that several Services share counts once.
            properties:
              addresses:
                description: Addresses lists the first 256 current ranges or addresses
                  of a pool with followNetwork or nodeAddresses.
                items:
                  type: string
                type: array
                x-kubernetes-list-type: atomic
              assignedIPv4:
                description: AssignedIPv4 is the number of IPv4 addresses in use.
                format: int64
                type: integer
              assignedIPv6:
                description: AssignedIPv6 is the number of IPv6 addresses in use.
                format: int64
                type: integer
              availableIPv4:
                description: AvailableIPv4 is the number of free IPv4 addresses.
                format: int64
                type: integer
              availableIPv6:
                description: |-
                  AvailableIPv6 is the number of free IPv6 addresses. It is 9223372036854775807 if there are too many to count, as in a
                  /66 or a larger network.
                format: int64
                type: integer
              conditions:
                description: |-
                  Conditions contain the condition Valid. If the object is invalid, Valid is False, and its message gives the reason. Most
                  mistakes are refused when the object is applied, but some appear later, for example when another object is deleted.
                  A pool with followNetwork or nodeAddresses also has the condition AddressesFound, which says where its addresses come from.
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
              followedNetworks:
                description: FollowedNetworks are the networks that the items of spec.followNetwork
                  follow. The controller and the speakers read them from here.
                items:
                  description: FollowedNetwork is the network that an item of spec.followNetwork
                    follows.
                  properties:
                    earlier:
                      description: Earlier lists up to three earlier networks, the
                        newest first. A Service with an address in one of them moves
                        to the current network.
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: atomic
                    foundOn:
                      description: |-
                        FoundOn is the interface on which most nodes have had the network. The pool takes a successor only from there. It is empty if the item
                        names an interface.
                      type: string
                    foundOnByNode:
                      additionalProperties:
                        type: string
                      description: FoundOnByNode has the interfaces of up to 256 nodes
                        that differ from foundOn, by the name of the node.
                      type: object
                    interface:
                      description: Interface is the interface of the item.
                      type: string
                    network:
                      description: Network is the prefix of the network.
                      type: string
                    within:
                      description: Within is the CIDR of the item.
                      type: string
                  required:
                  - network
                  - within
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              lastValid:
                description: |-
                  LastValid is Herald's record of the last valid version of this object. Herald uses that version while the current version is
                  invalid. Do not edit this field.
                type: string
              quarantined:
                description: Quarantined lists the lowest 256 of these addresses.
                  An address leaves the list when its machine has not answered for
                  10 minutes.
                items:
                  description: QuarantinedAddress is an address of a pool that another
                    machine uses.
                  properties:
                    address:
                      description: Address is the IP address.
                      type: string
                    lastSeen:
                      description: LastSeen is the time of its last answer.
                      format: date-time
                      type: string
                    mac:
                      description: MAC is the MAC address of the machine.
                      type: string
                    node:
                      description: Node is set if the machine is a node of this cluster.
                      type: string
                    since:
                      description: Since is the time of the machine's first answer.
                      format: date-time
                      type: string
                  required:
                  - address
                  - lastSeen
                  - mac
                  - since
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              quarantinedAddresses:
                description: QuarantinedAddresses is the number of addresses that
                  Herald does not assign, because other machines use them. They do
                  not count as available.
                format: int64
                type: integer
              reserved:
                description: |-
                  Reserved lists the reserved addresses (see reservedIPv4), at most the newest 256. After a restart, the controller
                  restores the reservations from this list.
                items:
                  description: ReservedAddress is a free address whose Services were
                    recently deleted.
                  properties:
                    address:
                      description: Address is the IP address.
                      type: string
                    services:
                      description: Services are the namespaces and names of the deleted
                        Services, such as "default/web".
                      items:
                        type: string
                      type: array
                      x-kubernetes-list-type: atomic
                    until:
                      description: Until is the time at which the address becomes
                        available to all Services again.
                      format: date-time
                      type: string
                  required:
                  - address
                  - until
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              reservedIPv4:
                description: |-
                  ReservedIPv4 is the number of free IPv4 addresses that a deleted Service had until recently. If the Service is created again
                  within a few minutes, it gets its addresses back. During these minutes, other Services get them only if no other address is free.
                format: int64
                type: integer
              reservedIPv6:
                description: ReservedIPv6 is like reservedIPv4, but counts IPv6 addresses.
                format: int64
                type: integer
            required:
            - assignedIPv4
            - assignedIPv6
            - availableIPv4
            - availableIPv6
            type: object
        required:
        - spec
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: l2advertisements.metallb.io
spec:
  group: metallb.io
  names:
    kind: L2Advertisement
    listKind: L2AdvertisementList
    plural: l2advertisements
    singular: l2advertisement
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .spec.ipAddressPools
      name: IPAddressPools
      type: string
    - jsonPath: .spec.ipAddressPoolSelectors
      name: IPAddressPool Selectors
      type: string
    - jsonPath: .spec.interfaces
      name: Interfaces
      type: string
    - jsonPath: .spec.nodeSelectors
      name: Node Selectors
      priority: 10
      type: string
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: |-
          L2Advertisement announces addresses on the local network. For each address, one node answers ARP (IPv4) or NDP (IPv6).
          If that node fails, another node takes over. With an empty spec, the addresses of all pools are announced, from any node
          and on all its interfaces.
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
            description: L2AdvertisementSpec selects addresses, nodes and interfaces.
            properties:
              drainTime:
                description: |-
                  DrainTime sets how long a node still serves its existing clients after an address has moved to another node, for example "1h".
                  Connections that are open stay open during this time. New clients use the new node. With "0s", all clients change to the new
                  node immediately. After the change, only TCP connections with a second chance stay open: see "kubectl herald why SERVICE".
                  If several L2Advertisements select a Service, the shortest time applies.
                  Default: the flag --l2-drain-time of the speakers, which is 10 minutes.
                type: string
              interfaces:
                description: |-
                  Interfaces are the names of the network interfaces on which nodes answer, such as "eth0". Herald prefers nodes on which one of
                  these interfaces is usable. Default: all interfaces.
                items:
                  type: string
                type: array
              ipAddressPoolSelectors:
                description: IPAddressPoolSelectors select more pools by their labels.
                  A pool must match one of them.
                items:
                  description: |
                    LabelSelector selects objects by their labels. An object must match all matchLabels and all matchExpressions. An empty
                    selector matches every object.
                  properties:
                    matchExpressions:
                      description: MatchExpressions are further conditions on the
                        labels.
                      items:
                        description: LabelSelectorRequirement is a condition on one
                          label.
                        properties:
                          key:
                            description: Key is the name of the label.
                            type: string
                          operator:
                            description: |-
                              Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
                              Exists (the object has the label) or DoesNotExist.
                            enum:
                            - In
                            - NotIn
                            - Exists
                            - DoesNotExist
                            type: string
                          values:
                            description: Values are the values for In and NotIn. They
                              must be empty for Exists and DoesNotExist.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - key
                        - operator
                        type: object
                        x-kubernetes-validations:
                        - message: 'invalid label selector: the operators In and NotIn
                            need values, and the other operators must have none'
                          rule: (self.operator == "In" || self.operator == "NotIn")
                            == (has(self.values) && size(self.values) > 0)
                      type: array
                      x-kubernetes-list-type: atomic
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: MatchLabels are labels that an object must have,
                        with their values.
                      type: object
                  type: object
                  x-kubernetes-map-type: atomic
                type: array
              ipAddressPools:
                description: |-
                  IPAddressPools are the names of the pools to announce. Names that do not exist are ignored. Without ipAddressPools
                  and ipAddressPoolSelectors, all pools are announced.
                items:
                  type: string
                type: array
              nodeSelectors:
                description: 'NodeSelectors select the nodes that may announce the
                  addresses. A node must match one of them. Default: all nodes.'
                items:
                  description: |
                    LabelSelector selects objects by their labels. An object must match all matchLabels and all matchExpressions. An empty
                    selector matches every object.
                  properties:
                    matchExpressions:
                      description: MatchExpressions are further conditions on the
                        labels.
                      items:
                        description: LabelSelectorRequirement is a condition on one
                          label.
                        properties:
                          key:
                            description: Key is the name of the label.
                            type: string
                          operator:
                            description: |-
                              Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
                              Exists (the object has the label) or DoesNotExist.
                            enum:
                            - In
                            - NotIn
                            - Exists
                            - DoesNotExist
                            type: string
                          values:
                            description: Values are the values for In and NotIn. They
                              must be empty for Exists and DoesNotExist.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - key
                        - operator
                        type: object
                        x-kubernetes-validations:
                        - message: 'invalid label selector: the operators In and NotIn
                            need values, and the other operators must have none'
                          rule: (self.operator == "In" || self.operator == "NotIn")
                            == (has(self.values) && size(self.values) > 0)
                      type: array
                      x-kubernetes-list-type: atomic
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: MatchLabels are labels that an object must have,
                        with their values.
                      type: object
                  type: object
                  x-kubernetes-map-type: atomic
                type: array
              preferredNodeSelectors:
                description: |-
                  PreferredNodeSelectors select the nodes that should announce the addresses if they can. The score of a node is the sum of the
                  weights of all preferences that match its labels, in all L2Advertisements for the address. The node with the highest score
                  announces the address. If scores are equal, Herald spreads the addresses over these nodes, as it does without preferences.
                items:
                  description: PreferredNodeSelector is a weight for the nodes that
                    match a selector.
                  properties:
                    preference:
                      description: Preference selects nodes by their labels. An empty
                        selector matches every node.
                      properties:
                        matchExpressions:
                          description: MatchExpressions are further conditions on
                            the labels.
                          items:
                            description: LabelSelectorRequirement is a condition on
                              one label.
                            properties:
                              key:
                                description: Key is the name of the label.
                                type: string
                              operator:
                                description: |-
                                  Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
                                  Exists (the object has the label) or DoesNotExist.
                                enum:
                                - In
                                - NotIn
                                - Exists
                                - DoesNotExist
                                type: string
                              values:
                                description: Values are the values for In and NotIn.
                                  They must be empty for Exists and DoesNotExist.
                                items:
                                  type: string
                                type: array
                                x-kubernetes-list-type: atomic
                            required:
                            - key
                            - operator
                            type: object
                            x-kubernetes-validations:
                            - message: 'invalid label selector: the operators In and
                                NotIn need values, and the other operators must have
                                none'
                              rule: (self.operator == "In" || self.operator == "NotIn")
                                == (has(self.values) && size(self.values) > 0)
                          type: array
                          x-kubernetes-list-type: atomic
                        matchLabels:
                          additionalProperties:
                            type: string
                          description: MatchLabels are labels that an object must
                            have, with their values.
                          type: object
                      type: object
                      x-kubernetes-map-type: atomic
                    weight:
                      description: 'Weight is added to the score of each node that
                        matches the selector in the field "preference": 1 to 100.'
                      format: int32
                      maximum: 100
                      minimum: 1
                      type: integer
                  required:
                  - preference
                  - weight
                  type: object
                type: array
              serviceSelectors:
                description: |-
                  ServiceSelectors select Services by their labels. A Service must match one of them. A Service with the annotation
                  metallb.io/allow-shared-ip is not announced if an L2Advertisement with serviceSelectors selects it, because other Services
                  with the same address might need another node. Default: all Services.
                items:
                  description: |
                    LabelSelector selects objects by their labels. An object must match all matchLabels and all matchExpressions. An empty
                    selector matches every object.
                  properties:
                    matchExpressions:
                      description: MatchExpressions are further conditions on the
                        labels.
                      items:
                        description: LabelSelectorRequirement is a condition on one
                          label.
                        properties:
                          key:
                            description: Key is the name of the label.
                            type: string
                          operator:
                            description: |-
                              Operator is In (the label has one of the values), NotIn (it has none of them, or the object lacks the label),
                              Exists (the object has the label) or DoesNotExist.
                            enum:
                            - In
                            - NotIn
                            - Exists
                            - DoesNotExist
                            type: string
                          values:
                            description: Values are the values for In and NotIn. They
                              must be empty for Exists and DoesNotExist.
                            items:
                              type: string
                            type: array
                            x-kubernetes-list-type: atomic
                        required:
                        - key
                        - operator
                        type: object
                        x-kubernetes-validations:
                        - message: 'invalid label selector: the operators In and NotIn
                            need values, and the other operators must have none'
                          rule: (self.operator == "In" || self.operator == "NotIn")
                            == (has(self.values) && size(self.values) > 0)
                      type: array
                      x-kubernetes-list-type: atomic
                    matchLabels:
                      additionalProperties:
                        type: string
                      description: MatchLabels are labels that an object must have,
                        with their values.
                      type: object
                  type: object
                  x-kubernetes-map-type: atomic
                type: array
            type: object
          status:
            description: L2AdvertisementStatus is the status of an L2Advertisement.
              A ServiceL2Status object shows the node for each Service.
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
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: servicebgpstatuses.metallb.io
spec:
  group: metallb.io
  names:
    kind: ServiceBGPStatus
    listKind: ServiceBGPStatusList
    plural: servicebgpstatuses
    singular: servicebgpstatus
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.node
      name: Node
      type: string
    - jsonPath: .status.serviceName
      name: Service Name
      type: string
    - jsonPath: .status.serviceNamespace
      name: Service Namespace
      type: string
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: |-
          ServiceBGPStatus shows to which BGPPeers one node advertises the addresses of a Service. Herald creates one object for each
          Service and node. The object has the labels metallb.io/node, metallb.io/service-name and metallb.io/service-namespace.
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
            description: ServiceBGPStatusSpec is empty.
            type: object
          status:
            description: ServiceBGPStatusStatus is the current state.
            properties:
              node:
                description: Node is the name of the node that advertises the addresses.
                type: string
              peers:
                description: |-
                  Peers are the names of the BGPPeers to which the node advertises the addresses, sorted. The list includes peers with
                  a session that is down.
                items:
                  type: string
                type: array
              serviceName:
                description: ServiceName is the name of the Service.
                type: string
              serviceNamespace:
                description: ServiceNamespace is the namespace of the Service.
                type: string
              unannounced:
                description: Unannounced are the addresses of the Service that this
                  node does not advertise.
                items:
                  description: UnannouncedAddress is an address of a Service that
                    is not announced, although another address of the Service is.
                  properties:
                    address:
                      description: Address is the IPv4 or IPv6 address.
                      type: string
                    message:
                      description: Message explains in a sentence why the address
                        is not announced.
                      type: string
                    reason:
                      description: Reason explains in one word why the address is
                        not announced.
                      type: string
                  required:
                  - address
                  - reason
                  type: object
                type: array
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    argocd.argoproj.io/sync-options: Delete=false,Prune=false
    controller-gen.kubebuilder.io/version: v0.23.0
    helm.sh/resource-policy: keep
    kustomize.toolkit.fluxcd.io/prune: disabled
  name: servicel2statuses.metallb.io
spec:
  group: metallb.io
  names:
    kind: ServiceL2Status
    listKind: ServiceL2StatusList
    plural: servicel2statuses
    singular: servicel2status
  scope: Namespaced
  versions:
  - additionalPrinterColumns:
    - jsonPath: .status.node
      name: Allocated Node
      type: string
    - jsonPath: .status.serviceName
      name: Service Name
      type: string
    - jsonPath: .status.serviceNamespace
      name: Service Namespace
      type: string
    - jsonPath: .status.address
      name: Address
      priority: 1
      type: string
    name: v1beta1
    schema:
      openAPIV3Schema:
        description: |-
          ServiceL2Status shows which node announces the addresses of a Service on the local network. Herald creates one object for each
          Service that it announces this way, or one for each address if the Service has several of one IP family. The object
          has the labels metallb.io/node, metallb.io/service-name and metallb.io/service-namespace.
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
            description: ServiceL2StatusSpec is empty.
            type: object
          status:
            description: 'ServiceL2StatusStatus is the current state. Its node and
              Service are immutable: to change them, Herald creates a new object.'
            properties:
              address:
                description: Address is the one address that this object is about.
                  It is set only if the Service has several addresses of one IP family.
                type: string
              holders:
                description: |-
                  Holders are the other nodes that keep their earlier clients until the drain time ends. They
                  are listed only while a check finds a fault on some node.
                items:
                  description: AddressHolder is a node whose MAC address clients may
                    still use for an address.
                  properties:
                    address:
                      description: Address is the IPv4 or IPv6 address.
                      type: string
                    node:
                      description: Node is the name of the node.
                      type: string
                  required:
                  - address
                  - node
                  type: object
                type: array
                x-kubernetes-list-type: atomic
              interfaces:
                description: |-
                  Interfaces are the network interfaces on which the node answers. The list is empty if the L2Advertisements allow all
                  interfaces.
                items:
                  description: InterfaceInfo names one network interface of a node.
                  properties:
                    name:
                      description: Name is the interface's name on the node, such
                        as "eth0".
                      type: string
                  type: object
                type: array
              node:
                description: Node is the name of the node that announces the addresses.
                type: string
                x-kubernetes-validations:
                - message: 'node is immutable: delete the object and create another'
                  rule: self == oldSelf
              serviceName:
                description: ServiceName is the name of the Service.
                type: string
                x-kubernetes-validations:
                - message: 'serviceName is immutable: delete the object and create
                    another'
                  rule: self == oldSelf
              serviceNamespace:
                description: ServiceNamespace is the namespace of the Service.
                type: string
                x-kubernetes-validations:
                - message: 'serviceNamespace is immutable: delete the object and create
                    another'
                  rule: self == oldSelf
              unannounced:
                description: Unannounced are the addresses of the Service that no
                  node announces.
                items:
                  description: UnannouncedAddress is an address of a Service that
                    is not announced, although another address of the Service is.
                  properties:
                    address:
                      description: Address is the IPv4 or IPv6 address.
                      type: string
                    message:
                      description: Message explains in a sentence why the address
                        is not announced.
                      type: string
                    reason:
                      description: Reason explains in one word why the address is
                        not announced.
                      type: string
                  required:
                  - address
                  - reason
                  type: object
                type: array
            type: object
        type: object
    served: true
    storage: true
    subresources:
      status: {}
