---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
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
