# The complete installation: kubectl apply -k config/default, or kubectl apply -f config/manifests/herald.yaml, which
# `make manifests` renders from this directory.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
sortOptions:
  order: legacy # namespace and CRDs first
resources:
  - ../crd
  - ../rbac
  - ../deadpods
  - ../controllers
  - ../webhook
configurations:
  - name-references.yaml
labels:
  - pairs:
      app: metallb
images:
  # The version of Herald. The Makefile reads it from here.
  - name: ghcr.io/herald-lb/controller
    newTag: &version v0.1.0
  - name: ghcr.io/herald-lb/speaker
    newTag: *version
