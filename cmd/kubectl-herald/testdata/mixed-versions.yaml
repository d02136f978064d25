# An update has replaced one controller.
apiVersion: v1
kind: Pod
metadata: {namespace: metallb-system, name: controller-2}
spec: {containers: [{name: controller, image: "ghcr.io/herald-lb/controller:v0.3.0"}]}
