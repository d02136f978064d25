# The link with the InternalIP of node3 is gone. The other nodes see only the effects.
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}]}
  conditions:
  - {type: speakersUnreachable, status: "True", reason: SpeakersUnreachable, message: 'no answer on port 7946/TCP from the speakers on node3', lastTransitionTime: "2026-07-20T09:00:00Z"}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    links: {networks: [{interface: eth0, prefix: "192.168.10.0/24"}]}
  conditions:
  - {type: statusContested, status: "True", reason: StatusContested, message: 'other nodes announce the same Services as this node: node3', lastTransitionTime: "2026-07-20T09:00:00Z"}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  conditions:
  - {type: connected, status: "True", reason: Connected, message: 'eth0 192.168.10.0/24', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: speakersUnreachable, status: "True", reason: SpeakersUnreachable, message: 'the node has lost the address 100.64.0.3, which gossip uses: check its interface or its VPN', lastTransitionTime: "2026-07-20T09:00:00Z"}
  node: {version: 4, gossipAddressLost: true, links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}]}}
