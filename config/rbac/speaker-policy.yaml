# The controller acts on what the speakers report in their ConfigurationStates. RBAC cannot restrict a speaker to the report of its own node.
# This policy does, by the name of the node in the token of the pod.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: metallb-speaker-reports
spec:
  failurePolicy: Fail
  # This field is atomic, so it spells out the defaults. Otherwise, a server-side apply would conflict with an earlier "kubectl apply".
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - apiGroups: [metallb.io]
        apiVersions: [v1beta1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [configurationstates, configurationstates/status]
        scope: "*"
  matchConditions:
    - name: token-of-a-pod
      expression: has(request.userInfo.extra) && 'authentication.kubernetes.io/node-name' in request.userInfo.extra
    # The verb own-node-only identifies the holders of the speakers' Role, whatever their names are. No role lists the second verb, so only
    # those with a wildcard have it, such as administrators. The name is for roles that lack the first verb.
    - name: speaker
      expression: >-
        request.userInfo.username == 'system:serviceaccount:metallb-system:speaker' ||
        authorizer.requestResource.check('own-node-only').allowed() && !authorizer.requestResource.check('unlisted-verb').allowed()
    # The controller writes to all ConfigurationStates, and may share its service account with the speakers.
    - name: not-the-controller
      expression: "!authorizer.group('').resource('services').subresource('status').check('update').allowed()"
  variables:
    - name: node
      expression: request.userInfo.extra['authentication.kubernetes.io/node-name'][0]
    - name: state
      expression: "request.operation == 'DELETE' ? oldObject : object"
    - name: label
      expression: variables.state.metadata.?labels[?'metallb.io/node-name'].orValue(variables.node)
  # If the name of a node is too long for a name or a label, a hash replaces its end.
  validations:
    - message: A speaker may write only the ConfigurationState of its own node
      expression: >-
        variables.state.metadata.name == 'speaker-' + variables.node ||
        size(variables.node) > 245 && variables.state.metadata.name.startsWith('speaker-' + variables.node.substring(0, 220))
    - message: A speaker may write only the ConfigurationState of its own node, and label it only with that node
      expression: >-
        variables.label == variables.node ||
        size(variables.node) > 63 && variables.label.startsWith(variables.node.substring(0, 40))
    - message: A speaker may not change the spec of its ConfigurationState, which belongs to the controller
      expression: >-
        request.operation == 'DELETE' ||
        (request.operation == 'CREATE' ? !has(object.spec) : object.?spec == oldObject.?spec)
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: metallb-speaker-reports
spec:
  policyName: metallb-speaker-reports
  validationActions: [Deny]
