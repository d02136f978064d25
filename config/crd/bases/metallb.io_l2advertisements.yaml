---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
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
