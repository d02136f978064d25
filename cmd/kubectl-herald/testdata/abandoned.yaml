# Herald's class has changed after it gave "former" an address. Another load balancer uses the pool, too.
apiVersion: v1
kind: Service
metadata: {namespace: default, name: former, annotations: {metallb.io/ip-allocated-from-pool: lan}}
spec: {type: LoadBalancer, loadBalancerClass: example.com/former, clusterIPs: [10.96.0.30], ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: 192.168.10.201}]}}
---
apiVersion: v1
kind: Service
metadata: {namespace: default, name: cloud}
spec: {type: LoadBalancer, loadBalancerClass: example.com/cloud, clusterIPs: [10.96.0.31], ports: [{port: 80}]}
status: {loadBalancer: {ingress: [{ip: 192.168.10.202}]}}
