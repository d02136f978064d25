---
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata:
  annotations:
    controller-gen.kubebuilder.io/version: v0.23.0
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
