---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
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
