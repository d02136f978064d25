apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: no-spec
---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: an-empty-spec
spec: {}
---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: the-lowest-values
spec:
  receiveInterval: 10
  transmitInterval: 10
  detectMultiplier: 2
  echoInterval: 10
  minimumTtl: 1
  echoMode: false
  passiveMode: false
---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: the-highest-values
spec:
  receiveInterval: 60000
  transmitInterval: 60000
  detectMultiplier: 255
  echoInterval: 60000
  minimumTtl: 254
  echoMode: true
  passiveMode: true
---
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: no-echo-packets
spec:
  echoInterval: 0
