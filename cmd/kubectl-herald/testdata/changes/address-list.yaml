apiVersion: v1
kind: Service
metadata:
  name: web
  annotations:
    metallb.io/address-count: ""
    metallb.io/loadBalancerIPs: 192.168.10.200,203.0.113.1
spec: {type: LoadBalancer, selector: {app: web}, ports: [{port: 80}]}
