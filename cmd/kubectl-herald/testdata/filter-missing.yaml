# No node has a working filter. That is no failure.
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status: {node: {version: 5, filter: {state: leftOut}}}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status: {node: {version: 5, filter: {state: refused, message: operation not supported}}}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status: {node: {version: 5, filter: {state: noEffect, message: Calico in eBPF mode}}}
