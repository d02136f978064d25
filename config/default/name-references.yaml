# Tells kustomize where else the manifest names its own objects, so that namePrefix and nameSuffix change these places, too.
nameReference:
  - kind: ValidatingWebhookConfiguration
    fieldSpecs:
      - {kind: ClusterRole, path: rules/resourceNames}
      - {kind: Deployment, path: spec/template/metadata/annotations/herald-lb.io\/webhook-configuration}
  - kind: Service
    version: v1
    fieldSpecs:
      - {kind: CustomResourceDefinition, path: spec/conversion/webhook/clientConfig/service}
      - {kind: Deployment, path: spec/template/metadata/annotations/herald-lb.io\/webhook-service}
  - kind: Role
    group: rbac.authorization.k8s.io
    fieldSpecs:
      - {kind: Role, path: rules/resourceNames}
      - {kind: Deployment, path: spec/template/metadata/annotations/herald-lb.io\/password-role}
  # Only recent versions of kustomize know this reference.
  - kind: ValidatingAdmissionPolicy
    group: admissionregistration.k8s.io
    fieldSpecs:
      - {kind: ValidatingAdmissionPolicyBinding, group: admissionregistration.k8s.io, path: spec/policyName}
