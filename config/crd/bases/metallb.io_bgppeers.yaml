---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
  name: bgppeers.metallb.io
spec:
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
