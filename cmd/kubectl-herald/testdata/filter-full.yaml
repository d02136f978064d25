# One Service had more ports on the dead node than the filter has room for.
apiVersion: v1
kind: Event
metadata:
  namespace: default
  name: node3.1
  annotations:
    metallb.io/facts: >-
      {"version":1,"filtering":{"node":"node3","witnesses":{"first":["node1"]},"endpoints":4096,"resetAfter":"10s",
      "leftOut":{"endpoints":905,"services":{"first":["games/wide"]}}}}
involvedObject: {kind: Node, name: node3}
type: Warning
reason: deadPodsFiltered
lastTimestamp: "2026-07-20T09:30:00Z"
