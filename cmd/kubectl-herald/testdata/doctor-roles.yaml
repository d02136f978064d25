# Herald runs with the roles and CRDs of an older version, and the API server cannot reach the webhook.
# denied: bgpsessionstates httproutes
# webhook: failed calling webhook "ipaddresspoolvalidationwebhook.metallb.io": context deadline exceeded
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: ipaddresspools.metallb.io}
spec: {group: metallb.io, scope: Namespaced, names: {kind: IPAddressPool, plural: ipaddresspools}, versions: [{name: v1beta1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}
