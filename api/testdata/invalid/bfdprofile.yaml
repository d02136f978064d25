# want: spec.receiveInterval in body should be greater than or equal to 10
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: receiveinterval-too-low
spec:
  receiveInterval: 9
---
# want: spec.receiveInterval in body should be less than or equal to 60000
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: receiveinterval-too-high
spec:
  receiveInterval: 60001
---
# want: spec.transmitInterval in body should be greater than or equal to 10
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: transmitinterval-too-low
spec:
  transmitInterval: 9
---
# want: spec.transmitInterval in body should be less than or equal to 60000
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: transmitinterval-too-high
spec:
  transmitInterval: 60001
---
# want: spec.detectMultiplier in body should be greater than or equal to 2
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: detectmultiplier-too-low
spec:
  detectMultiplier: 1
---
# want: spec.detectMultiplier in body should be less than or equal to 255
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: detectmultiplier-too-high
spec:
  detectMultiplier: 256
---
# want: echoMode needs an echoInterval other than 0
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: echomode-without-echo-packets
spec:
  echoMode: true
  echoInterval: 0
---
# want: echoInterval must be 0, or 10 to 60000
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: echointerval-too-low
spec:
  echoInterval: 9
---
# want: spec.echoInterval in body should be less than or equal to 60000
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: echointerval-too-high
spec:
  echoInterval: 60001
---
# want: spec.minimumTtl in body should be greater than or equal to 1
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: minimumttl-too-low
spec:
  minimumTtl: 0
---
# want: spec.minimumTtl in body should be less than or equal to 254
apiVersion: metallb.io/v1beta1
kind: BFDProfile
metadata:
  name: minimumttl-too-high
spec:
  minimumTtl: 255
