apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {namespace: metallb-system, name: tor}
spec: {myASNFrom: {nodeLabel: example.org/as}, dynamicASN: external, defaultGateway: {within: [10.0.0.0/8]}}
