apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: an-old-peer
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
---
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: an-old-peer-with-the-times-that-old-clients-write
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "0s"
  keepaliveTime: "0s"
---
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: an-old-peer-with-port-0
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  peerPort: 0
---
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: everything-old
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  sourceAddress: "192.0.2.10"
  peerPort: 1179
  holdTime: "90s"
  keepaliveTime: "30s"
  routerID: "192.0.2.10"
  nodeSelectors:
  - matchLabels:
      rack: a
  - matchExpressions:
    - key: rack
      operator: NotIn
      values: [b, c]
  password: "hunter2"
  bfdProfile: "fast"
  ebgpMultiHop: true
---
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: a-newer-peer-read-as-an-old-one
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  localASN: 64999
  connectTime: "10s"
  passwordSecret:
    name: tor
    namespace: metallb-system
  enableGracefulRestart: true
  vrf: "red"
  disableMP: false
  dualStackAddressFamily: true
  ttlSecurity: true
  bfdStrict: true
  bfdMultiHop: true
  passive: true
  gracefulRestartTime: "5m"
  gracefulRestartNotification: true
