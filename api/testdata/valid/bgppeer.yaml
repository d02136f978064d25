apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: an-external-peer
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: an-internal-peer
spec:
  myASN: 64512
  peerASN: 64512
  peerAddress: "192.0.2.1"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: an-ipv6-peer
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "2001:db8::1"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: the-highest-numbers
spec:
  myASN: 4294967295
  peerASN: 4294967294
  peerAddress: "192.0.2.1"
  localASN: 4294967295
  peerPort: 16384
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: an-external-peer-of-any-number
spec:
  myASN: 64512
  peerAddress: "192.0.2.1"
  dynamicASN: "external"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: an-internal-peer-of-any-number
spec:
  myASN: 64512
  peerASN: 0
  peerAddress: "192.0.2.1"
  dynamicASN: "internal"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-peer-behind-an-interface
spec:
  myASN: 64512
  peerASN: 64513
  interface: "eth1"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-peer-behind-an-interface-with-an-empty-address
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: ""
  interface: "eth1"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: no-hold-time
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "0s"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-hold-time-of-less-than-a-second
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "900ms"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-hold-time-of-three-seconds-and-a-bit
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "3.5s"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: times-in-minutes
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "1m30s"
  keepaliveTime: "0.5m"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: times-of-zero
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "0s"
  keepaliveTime: "0s"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-keepalive-time-alone
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  keepaliveTime: "10s"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: the-shortest-connect-time
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  connectTime: "1s"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: the-longest-connect-time
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  connectTime: "65535s"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-connect-time-in-minutes
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  connectTime: "1.5m"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-router-one-hop-away
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  ebgpMultiHop: false
  ttlSecurity: true
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-password
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  password: "hunter2"
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-password-and-an-empty-secret-name
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  password: "hunter2"
  passwordSecret:
    namespace: metallb-system
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-password-secret
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  passwordSecret:
    name: tor
    namespace: metallb-system
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: an-external-peer-several-hops-away
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  ebgpMultiHop: true
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: everything
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  localASN: 64999
  sourceAddress: "192.0.2.10"
  peerPort: 1179
  passive: true
  holdTime: "90s"
  keepaliveTime: "30s"
  connectTime: "10s"
  routerID: "192.0.2.10"
  nodeSelectors:
  - matchLabels:
      rack: a
  - matchExpressions:
    - key: rack
      operator: NotIn
      values: [b, c]
  passwordSecret:
    name: tor
    namespace: metallb-system
  bfdProfile: "fast"
  bfdStrict: true
  bfdMultiHop: true
  enableGracefulRestart: true
  gracefulRestartTime: "5m"
  gracefulRestartNotification: true
  ebgpMultiHop: true
  vrf: "red"
  disableMP: true
  dualStackAddressFamily: true
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-peer-that-is-external-by-local-asn
spec:
  myASN: 64512
  localASN: 64999
  peerASN: 64512
  peerAddress: "192.0.2.1"
  ebgpMultiHop: true
---
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: each-node-finds-its-router-and-number
spec:
  myASNFrom: {nodeLabel: example.org/asn}
  peerASN: 64513
  ebgpMultiHop: true
  defaultGateway: {within: [10.0.0.0/8, "fe80::/64"]}
