# want: spec: Required value
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: no-spec
---
# want: spec.myASN: Required value
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: no-number-of-ours
spec:
  peerASN: 64513
  peerAddress: "192.0.2.1"
---
# want: missing local ASN
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-zero-as-number-of-ours
spec:
  myASN: 0
  peerASN: 64513
  peerAddress: "192.0.2.1"
---
# want: spec.myASN in body should be less than or equal to 4294967295
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-number-of-ours-too-high
spec:
  myASN: 4294967296
  peerASN: 64513
  peerAddress: "192.0.2.1"
---
# want: spec.peerASN in body should be less than or equal to 4294967295
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-peer-number-too-high
spec:
  myASN: 64512
  peerASN: 4294967296
  peerAddress: "192.0.2.1"
---
# want: invalid BGPPeer address
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: an-address-that-is-a-name
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "tor-1"
---
# want: invalid BGPPeer address
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: an-address-that-is-a-cidr
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1/24"
---
# want: sourceAddress must be an IP address
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-source-address-that-is-a-name
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  sourceAddress: "eth0"
---
# want: routerID must be an IPv4 address
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-router-id-that-is-a-number
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  routerID: "1234"
---
# want: spec.peerPort in body should be less than or equal to 16384
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-port-too-high
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  peerPort: 16385
---
# want: holdTime must be 0s or at least 3s
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-hold-time-too-short
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "2s"
---
# want: holdTime must be 0s or at least 3s
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-hold-time-too-short-by-a-bit
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "2999ms"
---
# want: holdTime must be a duration
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-hold-time-without-a-unit
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "90"
---
# want: holdTime must be a duration
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-negative-hold-time
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "-90s"
---
# want: keepaliveTime must be a duration
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-keepalive-time-in-days
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  keepaliveTime: "1d"
---
# want: spec.keepaliveTime: Invalid value
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-keepalive-time-beyond-all-measure
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  keepaliveTime: "9999999999h"
---
# want: keepaliveTime must not be longer than holdTime
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-keepalive-time-longer-than-the-hold-time
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  holdTime: "9s"
  keepaliveTime: "10s"
---
# want: ebgpMultiHop is for external peers
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: an-internal-peer-several-hops-away
spec:
  myASN: 64512
  peerASN: 64512
  peerAddress: "192.0.2.1"
  ebgpMultiHop: true
---
# want: exactly one of peerASN and dynamicASN must be set
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: no-number-of-the-peer
spec:
  myASN: 64512
  peerAddress: "192.0.2.1"
---
# want: exactly one of peerASN and dynamicASN must be set
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-number-of-the-peer-and-a-dynamic-one
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  dynamicASN: "external"
---
# want: spec.dynamicASN: Unsupported value
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-dynamic-number-of-another-kind
spec:
  myASN: 64512
  peerAddress: "192.0.2.1"
  dynamicASN: "any"
---
# want: exactly one of peerAddress and interface must be set
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: no-address-and-no-interface
spec:
  myASN: 64512
  peerASN: 64513
---
# want: exactly one of peerAddress and interface must be set
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: an-address-and-an-interface
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  interface: "eth1"
---
# want: spec.localASN in body should be greater than or equal to 1
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-zero-as-local-number
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  localASN: 0
---
# want: spec.peerPort in body should be greater than or equal to 1
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: port-0
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  peerPort: 0
---
# want: connectTime must be 1s to 65535s
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-connect-time-of-zero
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  connectTime: "0s"
---
# want: connectTime must be 1s to 65535s
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-connect-time-too-long
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  connectTime: "65536s"
---
# want: connectTime must be 1s to 65535s, in whole seconds
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-connect-time-with-parts-of-a-second
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  connectTime: "1500ms"
---
# want: connectTime must be 1s to 65535s
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-connect-time-without-a-unit
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  connectTime: "10"
---
# want: password and passwordSecret are mutually exclusive
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-password-and-a-password-secret
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  password: "hunter2"
  passwordSecret:
    name: tor
    namespace: metallb-system
---
# want: routerID must be an IPv4 address
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: an-ipv6-router-id
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  routerID: "2001:db8::1"
---
# want: ttlSecurity and ebgpMultiHop are mutually exclusive
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: one-hop-away-and-many
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  ebgpMultiHop: true
  ttlSecurity: true
---
# want: for a router with a link-local address, set interface
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-link-local-address
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "fe80::1"
---
# want: for a router with a link-local address, set interface
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-link-local-address-with-an-interface
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "FE80::1%eth1"
---
# want: gracefulRestartTime must be 1s to 4095s
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-restart-time-too-long
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  gracefulRestartTime: "4096s"
---
# want: ebgpMultiHop is for external peers
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-peer-that-is-internal-by-local-asn
spec:
  myASN: 64512
  peerASN: 64513
  peerAddress: "192.0.2.1"
  localASN: 64513
  ebgpMultiHop: true
---
# want: spec.defaultGateway: Invalid value
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-gateway-and-an-address
spec: {peerASN: 64513, myASN: 1, peerAddress: 10.0.0.1, defaultGateway: {within: [10.0.0.0/8]}}
---
# want: spec.defaultGateway.within: Required value
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: any-gateway
spec: {peerASN: 64513, myASN: 1, defaultGateway: {}}
---
# want: spec.defaultGateway.within in body should have at least 1 items
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-gateway-within-nothing
spec: {peerASN: 64513, myASN: 1, defaultGateway: {within: []}}
---
# want: each item of within must be a network
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-gateway-within-an-address
spec: {peerASN: 64513, myASN: 1, defaultGateway: {within: [10.0.0.1]}}
---
# want: myASN and myASNFrom are mutually exclusive
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: two-numbers-of-ours
spec: {peerASN: 64513, myASN: 1, myASNFrom: {nodeLabel: asn}, peerAddress: 10.0.0.1}
---
# want: exactly one of nodeLabel and nodeAnnotation must be set
apiVersion: metallb.io/v1beta2
kind: BGPPeer
metadata:
  name: a-number-from-nowhere
spec: {peerASN: 64513, myASNFrom: {}, peerAddress: 10.0.0.1}
