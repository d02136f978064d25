# node2 announces the address of web, and does not forward IPv4 packets.
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status:
  node:
    unforwarded: [{address: 192.168.10.200, message: "net.ipv4.conf.eth0.forwarding is 0: packets for 192.168.10.200 are not forwarded to pods. Set net.ipv4.ip_forward to 1"}]
  conditions:
  - {type: nodeMisconfigured, status: "True", reason: NodeMisconfigured, message: "net.ipv4.conf.eth0.forwarding is 0: packets for 192.168.10.200 are not forwarded to pods. Set net.ipv4.ip_forward to 1", lastTransitionTime: "2026-07-20T09:50:00Z"}
