# The pods have a port named http, and none named admin.
apiVersion: v1
kind: Service
metadata: {name: wrong-port, annotations: {metallb.io/loadBalancerIPs: 192.168.10.230}}
spec:
  type: LoadBalancer
  selector: {app: web}
  ports: [{name: a, port: 80, targetPort: http}, {name: b, port: 81, targetPort: admin}]
