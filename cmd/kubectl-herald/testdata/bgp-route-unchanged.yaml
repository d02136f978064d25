# The signs make a node unfit, but its speaker reports that its route is as good as the others.
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata: {namespace: metallb-system, name: tor}
spec: {myASN: 64512, peerASN: 64513, peerAddress: 192.168.10.1}
---
apiVersion: metallb.io/v1beta1
kind: L2Advertisement
metadata: {namespace: metallb-system, name: lan, deletionTimestamp: now}
---
apiVersion: metallb.io/v1beta1
kind: BGPAdvertisement
metadata: {namespace: metallb-system, name: wan}
spec: {ipAddressPools: [lan], communities: ["64512:100"], localPref: 200}
---
apiVersion: metallb.io/v1beta1
kind: ServiceL2Status
metadata: {namespace: metallb-system, name: l2-web, deletionTimestamp: now}
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata: {namespace: metallb-system, name: bgp-1, labels: {metallb.io/node: node1, metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node1, serviceName: web, serviceNamespace: default, peers: [tor]}
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata: {namespace: metallb-system, name: bgp-2, labels: {metallb.io/node: node2, metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node2, serviceName: web, serviceNamespace: default, peers: [tor]}
---
apiVersion: metallb.io/v1beta1
kind: ServiceBGPStatus
metadata: {namespace: metallb-system, name: bgp-3, labels: {metallb.io/node: node3, metallb.io/service-name: web, metallb.io/service-namespace: default}}
status: {node: node3, serviceName: web, serviceNamespace: default, peers: [tor]}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: web}
status:
  conditions:
  - {type: metallb.io/AddressAssigned, status: "True", reason: IPAllocated, message: '192.168.10.200 from pool "lan"', lastTransitionTime: "2026-07-20T09:00:00Z"}
  - {type: metallb.io/Announced, status: "True", reason: Announced, message: "BGP: node1, node2, node3 to tor", lastTransitionTime: "2026-07-20T09:00:01Z"}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-1}
status: {node: node1, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Established, since: "2026-07-20T08:00:00Z", bfdStatus: Up, prefixesAdvertised: 1}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-2}
status: {node: node2, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Established, since: "2026-07-20T08:00:00Z", bfdStatus: Up, prefixesAdvertised: 1}
---
apiVersion: metallb.io/v1beta1
kind: BGPSessionState
metadata: {namespace: metallb-system, name: session-3}
status: {node: node3, bgpPeer: tor, peer: 192.168.10.1, bgpStatus: Established, since: "2026-07-20T08:00:00Z", bfdStatus: Up, prefixesAdvertised: 1}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node1}
status:
  node:
    version: 7
    links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}]}
    signs: {proxy: works, apiServer: works, podNetwork: works}
    routes: {}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    version: 7
    links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}]}
    signs: {proxy: works, apiServer: works, podNetwork: failed}
    routes: {}
---
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node3}
status:
  node:
    version: 7
    links: {networks: [{interface: eth0, prefix: 192.168.10.0/24}]}
    signs: {proxy: works, apiServer: works, podNetwork: works}
    routes: {}
