apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {namespace: metallb-system, name: tor}
spec: {myASNFrom: {nodeLabel: example.org/asn}, dynamicASN: external, defaultGateway: {within: [10.1.0.0/24]}}
