# Most nodes are cut off, so the other one reports none as dead. Kubernetes has not noticed it yet.
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    version: 7
    links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}]}
    signs: {proxy: works, apiServer: works, podNetwork: works}
    unanswered: [node3, node1]
