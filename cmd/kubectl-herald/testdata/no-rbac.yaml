# The API server permits everything, as in MicroK8s.
# no-rbac:
# unconfined: speaker
