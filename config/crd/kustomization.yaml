# The CRDs. They require Kubernetes 1.31 or newer: their CEL rules use isIP and isCIDR, which older API servers do not
# support in CRDs.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
- bases/metallb.io_bfdprofiles.yaml
- bases/metallb.io_bgpadvertisements.yaml
- bases/metallb.io_bgppeers.yaml
- bases/metallb.io_bgpsessionstates.yaml
- bases/metallb.io_communities.yaml
- bases/metallb.io_configurationstates.yaml
- bases/metallb.io_ipaddresspools.yaml
- bases/metallb.io_l2advertisements.yaml
- bases/metallb.io_servicebgpstatuses.yaml
- bases/metallb.io_servicel2statuses.yaml
# Argo CD and Flux must keep the CRDs: all objects of their kinds would go with them.
commonAnnotations:
  argocd.argoproj.io/sync-options: Delete=false,Prune=false
  kustomize.toolkit.fluxcd.io/prune: disabled
patches:
# The fields of both versions of BGPPeer have the same names, so no conversion webhook is necessary. But MetalLB's CRD has one,
# with a caBundle that its controller has written. Neither server-side apply nor Helm 4 can remove fields of another manager, and
# a caBundle is valid only with this strategy. So this CRD has the same webhook, which Herald serves.
- target:
    kind: CustomResourceDefinition
    name: bgppeers.metallb.io
  patch: |-
    - op: add
      path: /spec/conversion
      value:
        strategy: Webhook
        webhook:
          conversionReviewVersions: [v1, v1beta1]
          clientConfig:
            service:
              name: metallb-webhook-service
              namespace: metallb-system
              path: /convert
