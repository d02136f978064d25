# want: spec: Required value
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-no-spec
---
# want: spec.myASN: Required value
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-no-number-of-ours
spec:
  peerASN: 64513
  peerAddress: "192.0.2.1"
---
# want: missing local ASN
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-zero-as-number-of-ours
spec:
  myASN: 0
  peerASN: 64513
  peerAddress: "192.0.2.1"
---
# want: spec.myASN in body should be less than or equal to 4294967295
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-number-of-ours-too-high
spec:
  myASN: 4294967296
  peerASN: 64513
  peerAddress: "192.0.2.1"
---
# want: spec.peerASN in body should be less than or equal to 4294967295
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-peer-number-too-high
spec:
  myASN: 64512
  peerASN: 4294967296
  peerAddress: "192.0.2.1"
---
# want: invalid BGPPeer address
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-an-address-that-is-a-name
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "tor-1"
---
# want: invalid BGPPeer address
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-an-address-that-is-a-cidr
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1/24"
---
# want: sourceAddress must be an IP address
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-source-address-that-is-a-name
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  sourceAddress: "eth0"
---
# want: routerID must be an IPv4 address
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-router-id-that-is-a-number
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  routerID: "1234"
---
# want: spec.peerPort in body should be less than or equal to 16384
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-port-too-high
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  peerPort: 16385
---
# want: holdTime must be 0s or at least 3s
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-hold-time-too-short
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "2s"
---
# want: holdTime must be 0s or at least 3s
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-hold-time-too-short-by-a-bit
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "2999ms"
---
# want: holdTime must be a duration
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-hold-time-without-a-unit
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "90"
---
# want: holdTime must be a duration
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-negative-hold-time
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "-90s"
---
# want: keepaliveTime must be a duration
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-keepalive-time-in-days
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  keepaliveTime: "1d"
---
# want: spec.keepaliveTime: Invalid value
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-keepalive-time-beyond-all-measure
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  keepaliveTime: "9999999999h"
---
# want: keepaliveTime must not be longer than holdTime
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-keepalive-time-longer-than-the-hold-time
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "9s"
  keepaliveTime: "10s"
---
# want: ebgpMultiHop is for external peers
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-an-internal-peer-several-hops-away
spec:
  myASN: 64512
  peerASN: 64512
  peerAddress: "192.0.2.1"
  ebgpMultiHop: true
---
# want: spec.peerASN: Required value
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-no-number-of-the-peer
spec:
  myASN: 64512
  peerAddress: "192.0.2.1"
---
# want: missing peer ASN
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-zero-as-number-of-the-peer
spec:
  myASN: 64512
  peerASN: 0
  peerAddress: "192.0.2.1"
---
# want: spec.peerAddress: Required value
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-no-address
spec:
  myASN: 64512
  peerASN: 64513
---
# want: invalid BGPPeer address
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-an-empty-address
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: ""
---
# want: exactly one of peerASN and dynamicASN must be set
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-dynamic-number
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  dynamicASN: "external"
---
# want: exactly one of peerAddress and interface must be set
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-an-interface
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  interface: "eth1"
---
# want: routerID must be an IPv4 address
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-an-ipv6-router-id
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  routerID: "2001:db8::1"
---
# want: ttlSecurity and ebgpMultiHop are mutually exclusive
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-one-hop-away-and-many
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  ebgpMultiHop: true
  ttlSecurity: true
---
# want: for a router with a link-local address, set interface
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-link-local-address
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "fe80::1"
---
# want: for a router with a link-local address, set interface
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-link-local-address-with-an-interface
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "FE80::1%eth1"
---
# want: gracefulRestartTime must be 1s to 4095s
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-restart-time-too-long
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  gracefulRestartTime: "4096s"
---
# want: ebgpMultiHop is for external peers
apiVersion: metallb.io/v1beta1
kind: BGPPeer
metadata:
  name: old-a-peer-that-is-internal-by-local-asn
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  localASN: 64513
  ebgpMultiHop: true
