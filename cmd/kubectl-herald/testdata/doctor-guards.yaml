# Both admission policies are missing, and the controller may not read the pods in kube-system.
# unconfined: controller speaker
# denied: pods
