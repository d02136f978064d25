# RBAC cannot restrict a write to some fields of an object, or a creation to a name. This policy does that for the roles in controller.yaml.
# Webhooks do not see changes of webhook configurations, but policies do. The controller works without this policy, and reports that it is missing.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: metallb-controller-writes
spec:
  failurePolicy: Fail
  # This field is atomic, so it spells out the defaults. Otherwise, a server-side apply would conflict with an earlier "kubectl apply".
  matchConstraints:
    matchPolicy: Equivalent
    namespaceSelector: {}
    objectSelector: {}
    resourceRules:
      - {apiGroups: [""], apiVersions: [v1], operations: [UPDATE], resources: [services/status], scope: "*"}
      - {apiGroups: [""], apiVersions: [v1], operations: [CREATE, UPDATE], resources: [secrets], scope: "*"}
      - {apiGroups: [admissionregistration.k8s.io], apiVersions: [v1], operations: [UPDATE], resources: [validatingwebhookconfigurations], scope: "*"}
      - {apiGroups: [apiextensions.k8s.io], apiVersions: [v1], operations: [UPDATE], resources: [customresourcedefinitions], scope: "*"}
      - {apiGroups: [coordination.k8s.io], apiVersions: [v1], operations: [CREATE], resources: [leases], scope: "*"}
      - {apiGroups: [metallb.io], apiVersions: [v1beta1], operations: [CREATE, UPDATE], resources: [configurationstates, configurationstates/status], scope: "*"}
      - {apiGroups: [rbac.authorization.k8s.io], apiVersions: [v1], operations: [UPDATE], resources: [roles], scope: "*"}
  matchConditions:
    # The verb own-fields-only identifies the holders of the controller's ClusterRole, whatever their names are. No role lists the verb unlisted-verb,
    # so only those with a wildcard have it, such as administrators. The name is for roles that lack the first verb. MetalLB's controller has
    # the same name, but may not patch. The API server permits two checks in one expression.
    - name: controller
      expression: >-
        [authorizer.group('').resource('services').subresource('status')].all(statuses,
        request.userInfo.username == 'system:serviceaccount:metallb-system:controller' ? statuses.check('patch').allowed() :
        statuses.check('own-fields-only').allowed() && !statuses.check('unlisted-verb').allowed())
  variables:
    - name: resource
      expression: request.resource.resource
    - name: creates
      expression: request.operation == 'CREATE'
    - name: before
      expression: dyn(oldObject)
    - name: after
      expression: dyn(object)
    # The fields of the metadata that an update adds, removes or changes. The API server itself maintains two fields.
    - name: changedMetadata
      expression: >-
        (variables.before.metadata.filter(k, !(k in variables.after.metadata)) +
        variables.after.metadata.filter(k, !(k in variables.before.metadata) || variables.after.metadata[k] != variables.before.metadata[k])
        ).filter(k, !(k in ['managedFields', 'generation']))
    - name: changedAnnotations
      expression: >-
        [variables.before.metadata.?annotations.orValue({})].map(was, [variables.after.metadata.?annotations.orValue({})].map(is,
        was.filter(k, !(k in is)) + is.filter(k, !(k in was) || is[k] != was[k])))[0][0]
    - name: mayChange
      expression: authorizer.requestResource.check('update').allowed() || authorizer.requestResource.check('patch').allowed()
    # The speakers may share the account of the controller.
    - name: isAlsoSpeaker
      expression: authorizer.group('metallb.io').resource('servicel2statuses').namespace(request.namespace).check('create').allowed()
  validations:
    # An owner that does not exist would make Kubernetes delete the Service.
    - message: Herald may change only the status of a Service, and its own annotations
      expression: >-
        variables.resource != 'services' ||
        variables.changedMetadata.all(k, k == 'annotations') &&
        variables.changedAnnotations.all(k, k == 'metallb.io/ip-allocated-from-pool' || k.startsWith('herald-lb.io/'))
    # Another webhook, or other rules, could see and refuse all writes in the cluster.
    - message: Herald may change only the caBundles of a webhook configuration
      expression: >-
        variables.resource != 'validatingwebhookconfigurations' ||
        size(variables.changedMetadata) == 0 &&
        size(variables.after.?webhooks.orValue([])) == size(variables.before.?webhooks.orValue([])) &&
        variables.after.?webhooks.orValue([]).all(is, variables.before.webhooks.exists(was, was.name == is.name &&
        size(was) == size(is) && was.all(k, k == 'clientConfig' || k in is && is[k] == was[k]) &&
        was.clientConfig.?url == is.clientConfig.?url && was.clientConfig.?service == is.clientConfig.?service))
    # Another conversion webhook could read and change all BGPPeers.
    - message: Herald may change only the caBundle of a CRD
      expression: >-
        variables.resource != 'customresourcedefinitions' ||
        size(variables.changedMetadata) == 0 && size(variables.before.spec) == size(variables.after.spec) &&
        variables.before.spec.all(k, k == 'conversion' || k in variables.after.spec && variables.after.spec[k] == variables.before.spec[k]) &&
        [variables.before.spec.conversion].all(was, [variables.after.spec.conversion].all(is, was.strategy == is.strategy &&
        was.?webhook.?conversionReviewVersions == is.?webhook.?conversionReviewVersions &&
        was.?webhook.?clientConfig.?url == is.?webhook.?clientConfig.?url &&
        was.?webhook.?clientConfig.?service == is.?webhook.?clientConfig.?service))
    # The Role has the names, which depend on the installation. The controller treats this refusal like one by RBAC.
    - message: Herald may create only the Secrets and the Lease that its Role lets it update or patch
      reason: Forbidden
      expression: "!(variables.creates && variables.resource in ['secrets', 'leases']) || variables.mayChange"
    # Kubernetes fills a Secret of another type with the token of any service account. Labels and annotations are free: other programs add some.
    - message: Herald may create only Secrets of the type Opaque, and write only the gossip key and the certificate of the webhook
      expression: >-
        variables.resource != 'secrets' ||
        (!variables.creates || variables.after.type == 'Opaque') &&
        variables.after.?data.orValue({}).all(k, k in ['secretkey', 'ca.crt', 'tls.crt', 'tls.key'] ||
        !variables.creates && variables.before.?data[?k] == variables.after.?data[?k])
    # Kubernetes would let the controller pass on each permission that it has, to an account that this policy does not confine.
    - message: Herald may only permit the speakers to read named Secrets
      expression: >-
        variables.resource != 'roles' ||
        size(variables.changedMetadata) == 0 && (variables.after.?rules.orValue(null) == null || variables.after.rules.all(rule,
        rule.?apiGroups.orValue([]) == [''] && rule.?resources.orValue([]) == ['secrets'] && has(rule.resourceNames) &&
        rule.verbs.all(verb, verb in ['get', 'watch'])))
    # Only the controller of an earlier release writes the annotation, during an upgrade.
    - message: Herald may write only the ConfigurationState of the controller, and requests for probes into those of the speakers
      expression: >-
        variables.resource != 'configurationstates' || variables.after.metadata.name == 'controller' ||
        !variables.creates && request.?subResource.orValue('') == '' &&
        variables.changedMetadata.all(k, k == 'annotations') && variables.changedAnnotations.all(k, k == 'metallb.io/probe') ||
        variables.isAlsoSpeaker
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: metallb-controller-writes
spec:
  policyName: metallb-controller-writes
  validationActions: [Deny]
