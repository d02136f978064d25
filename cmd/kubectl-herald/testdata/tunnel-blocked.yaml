# A firewall on all nodes has always blocked the tunnel of the pod network.
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    version: 2
    links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}]}
    signs: {proxy: works, apiServer: works, podNetwork: silent}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    version: 2
    links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}]}
    signs: {proxy: works, apiServer: works, podNetwork: silent}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  node:
    version: 2
    links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}]}
    signs: {proxy: works, apiServer: works, podNetwork: silent}
