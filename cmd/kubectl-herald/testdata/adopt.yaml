# Another load balancer has given these Services their addresses. The pool lan has 192.168.10.200 to 192.168.10.250.
apiVersion: v1
kind: Service
metadata: {namespace: default, name: plain, annotations: {lbipam.cilium.io/sharing-key: front}}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.21], ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: "192.168.10.221"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: secure, annotations: {lbipam.cilium.io/sharing-key: front}}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.22], ports: [{port: 443}]}
status: {loadBalancer: {ingress: [{ip: "192.168.10.221"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: twice}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.23], ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: "192.168.10.222"}, {ip: "192.168.10.223"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: thrice}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.43], ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: "192.168.10.90"}, {ip: "203.0.113.90"}, {ip: "192.168.10.91"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: dns}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.24], ports: [{port: 53}], loadBalancerIP: 192.168.10.53}
status: {loadBalancer: {ingress: [{ip: "192.168.10.53"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: ntp}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.25], ports: [{port: 123}]}
status: {loadBalancer: {ingress: [{ip: "192.168.10.53"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: leased}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.26], ports: [{port: 80}], loadBalancerIP: 0.0.0.0}
status: {loadBalancer: {ingress: [{ip: "192.168.10.54"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: dual}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.27, "fd00:96::27"], ports: [{port: 80}], ipFamilyPolicy: PreferDualStack}
status: {loadBalancer: {ingress: [{ip: "192.168.10.60"}, {ip: "fd00:10::60"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: half}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.28, "fd00:96::28"], ports: [{port: 80}], ipFamilyPolicy: PreferDualStack}
status: {loadBalancer: {ingress: [{ip: "192.168.10.61"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: split}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.29, "fd00:96::29"], ports: [{port: 80}], ipFamilyPolicy: PreferDualStack}
status: {loadBalancer: {ingress: [{ip: "192.168.10.230"}, {ip: "fd00:10::230"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: routed}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.30], ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: "203.0.113.80"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: same-port-a}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.31], ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: "192.168.10.70"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: same-port-b}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.32], ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: "192.168.10.70"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: classy}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.33], ports: [{port: 80}], loadBalancerClass: kube-vip.io/kube-vip-class}
status: {loadBalancer: {ingress: [{ip: "192.168.10.80"}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: pending}
spec: {type: LoadBalancer, clusterIPs: [10.96.0.34], ports: [{port: 80}]}
status: {loadBalancer: {ingress: []}}
