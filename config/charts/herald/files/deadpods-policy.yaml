# RBAC cannot restrict a patch of pods/status, which may also change the labels and the IP addresses of a pod. This policy lets the controller change
# only the condition Ready: from True to False with Herald's reason, and back. The controller marks a pod only after the policy has refused a dry run.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: metallb-dead-pods
spec:
  failurePolicy: Fail
  # This field is atomic, so it spells out the defaults. Otherwise, a server-side apply would conflict with an earlier "kubectl apply".
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [pods/status]
        scope: "*"
  matchConditions:
    # Kubelets send most of these requests, and need not wait for the authorizer.
    - name: no-kubelet
      expression: "!request.userInfo.username.startsWith('system:node:')"
    # The verb mark-only identifies the holders of the role in rbac.yaml, whatever their names are. No role lists the second verb, so only
    # those with a wildcard have it, such as administrators. The name is for clusters without RBAC, and for roles that lack the first verb.
    - name: controller
      expression: >-
        request.userInfo.username == 'system:serviceaccount:metallb-system:controller' ||
        authorizer.requestResource.check('mark-only').allowed() && !authorizer.requestResource.check('unlisted-verb').allowed()
  variables:
    - name: before
      expression: dyn(oldObject)
    - name: after
      expression: dyn(object)
    - name: was
      expression: oldObject.status.conditions.filter(c, c.type == 'Ready')
    - name: is
      expression: object.status.conditions.filter(c, c.type == 'Ready')
  validations:
    - message: Herald may not change the metadata of a pod
      expression: >-
        variables.before.metadata.all(k, k == 'managedFields' || k in variables.after.metadata) &&
        variables.after.metadata.all(k, k == 'managedFields' || k in variables.before.metadata && variables.after.metadata[k] == variables.before.metadata[k])
    - message: Herald may change only the condition Ready of a pod
      expression: >-
        variables.before.status.all(k, k in variables.after.status) &&
        variables.after.status.all(k, k == 'conditions' || k in variables.before.status && variables.after.status[k] == variables.before.status[k]) &&
        object.status.conditions.filter(c, c.type != 'Ready') == oldObject.status.conditions.filter(c, c.type != 'Ready')
    - message: Herald may only mark a ready pod as not ready, with the reason HeraldNodeSilent, and undo that
      expression: >-
        size(variables.was) == 1 && size(variables.is) == 1 && (
        variables.was[0].status == 'True' && variables.is[0].status == 'False' && variables.is[0].?reason.orValue('') == 'HeraldNodeSilent' ||
        variables.was[0].?reason.orValue('') == 'HeraldNodeSilent' && variables.is[0].status == 'True' && !has(variables.is[0].reason))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: metallb-dead-pods
spec:
  policyName: metallb-dead-pods
  validationActions: [Deny]
