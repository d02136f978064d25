name: Problem
description: Herald does not do what you expect.
body:
  - type: textarea
    id: problem
    attributes:
      label: What happens, and what do you expect?
    validations:
      required: true
  - type: textarea
    id: steps
    attributes:
      label: How can we reproduce it?
      description: The objects that you create, and the commands that you run.
    validations:
      required: true
  - type: input
    id: versions
    attributes:
      label: Versions
      description: Of Herald, Kubernetes, the network plugin and the router.
    validations:
      required: true
  - type: textarea
    id: state
    attributes:
      label: State of the cluster
      description: |
        Run `kubectl herald report` and drop the archive here. Look into it first, and remove what you do not want to publish.
        Without the [plugin](https://herald-lb.github.io/herald/docs/reference/kubectl-plugin/), paste the output of
        `kubectl describe service NAME` and of `kubectl --namespace metallb-system get configurationstates.metallb.io,pods -o wide`.
