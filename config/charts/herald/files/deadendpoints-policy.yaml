# RBAC cannot restrict a patch of an EndpointSlice, which could send the traffic of any Service anywhere. This policy lets the controller change only
# the conditions of endpoints: from ready to Herald's mark, and back. The controller writes only after the policy has refused a dry run for each rule.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: metallb-dead-endpoints
spec:
  failurePolicy: Fail
  # This field is atomic, so it spells out the defaults. Otherwise, a server-side apply would conflict with an earlier "kubectl apply".
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [discovery.k8s.io]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [endpointslices]
        scope: "*"
  matchConditions:
    # As in policy.yaml. Kubernetes' own controller sends most of these requests, and need not wait for the authorizer.
    - name: controller
      expression: >-
        request.userInfo.username == 'system:serviceaccount:metallb-system:controller' ||
        !(request.userInfo.username in ['system:serviceaccount:kube-system:endpointslice-controller', 'system:kube-controller-manager']) &&
        authorizer.requestResource.check('mark-only').allowed() && !authorizer.requestResource.check('unlisted-verb').allowed()
  variables:
    - name: before
      expression: dyn(oldObject)
    - name: after
      expression: dyn(object)
    - name: count
      expression: size(variables.after.endpoints)
    - name: ready
      expression: "{'ready': true, 'serving': true, 'terminating': false}"
    # Kubernetes always writes the condition terminating. So only an endpoint that Herald has marked lacks it, and Herald can make no other one ready.
    - name: marked
      expression: "{'ready': false, 'serving': false}"
  validations:
    - message: Herald may not change the metadata of an EndpointSlice
      expression: >-
        variables.before.metadata.all(k, k == 'managedFields' || k in variables.after.metadata) &&
        variables.after.metadata.all(k, k in ['managedFields', 'generation'] ||
        k in variables.before.metadata && variables.after.metadata[k] == variables.before.metadata[k])
    - message: Herald may change only the endpoints of an EndpointSlice, and only if the EndpointSlice controller manages it
      expression: >-
        oldObject.metadata.?labels[?'endpointslice.kubernetes.io/managed-by'].orValue('') == 'endpointslice-controller.k8s.io' &&
        variables.before.all(k, k in variables.after) &&
        variables.after.all(k, k in ['metadata', 'endpoints'] || k in variables.before && variables.after[k] == variables.before[k])
    # Kubernetes 1.31 has no loop over the positions of a list. The three loops over digits count to 1,000, the most that a slice can have.
    - message: Herald may only mark ready endpoints as not ready, and undo that
      expression: >-
        variables.count == size(variables.before.endpoints) && variables.count <= 1000 &&
        [0, 100, 200, 300, 400, 500, 600, 700, 800, 900].all(hundreds, hundreds >= variables.count ||
        [0, 10, 20, 30, 40, 50, 60, 70, 80, 90].all(tens, hundreds + tens >= variables.count ||
        [0, 1, 2, 3, 4, 5, 6, 7, 8, 9].map(ones, hundreds + tens + ones).all(i, i >= variables.count ||
        variables.before.endpoints[i] == variables.after.endpoints[i] ||
        [variables.before.endpoints[i]].all(was, [variables.after.endpoints[i]].all(is,
        size(was) == size(is) && was.all(k, k == 'conditions' || k in is && is[k] == was[k]) &&
        (was.conditions == variables.ready && is.conditions == variables.marked ||
        was.conditions == variables.marked && is.conditions == variables.ready))))))
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: metallb-dead-endpoints
spec:
  policyName: metallb-dead-endpoints
  validationActions: [Deny]
