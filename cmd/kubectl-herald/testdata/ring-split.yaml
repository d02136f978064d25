# A firewall blocks gossip between the nodes.
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  conditions:
  - {type: speakersUnreachable, status: "True", reason: SpeakersUnreachable, message: "no answer on port 7946/tcp from the speakers on node2, node3: check their pods, and allow this port between all nodes", lastTransitionTime: "2026-07-20T09:40:00Z"}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  conditions:
  - {type: speakersUnreachable, status: "True", reason: SpeakersUnreachable, message: "no answer on port 7946/tcp from the speakers on node1: check their pods, and allow this port between all nodes", lastTransitionTime: "2026-07-20T09:40:00Z"}
