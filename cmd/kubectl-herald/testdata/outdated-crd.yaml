# The CRD has refused the report of a speaker, which has stored only its conditions.
apiVersion: metallb.io/v1beta1
kind: ConfigurationState
metadata: {namespace: metallb-system, name: speaker-node2}
status: {node: null}
