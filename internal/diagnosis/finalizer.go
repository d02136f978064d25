package diagnosis

import "fmt"

// CleanupFinalizer is the finalizer that the service controller of a cloud provider adds to
// Services, also that of ServiceLB in k3s. If that controller is turned off, nothing removes it.
// Herald leaves it alone, because it cannot know that the controller will not return.
const CleanupFinalizer = "service.kubernetes.io/load-balancer-cleanup"

// whyNotDeleted returns a fault if the finalizer of another load balancer holds up the deletion of
// a Service.
func whyNotDeleted(s Service) *fault {
	if !s.AwaitsCleanup {
		return nil
	}
	patch := fmt.Sprintf(`{"metadata": {"$deleteFromPrimitiveList/finalizers": [%q]}}`, CleanupFinalizer)
	return &fault{
		service: s.Key,
		effect:  notDeleted,
		message: fmt.Sprintf("it has the finalizer %s of another load balancer, and keeps its addresses and ports until that is removed", CleanupFinalizer),
		remedy:  fmt.Sprintf("If that load balancer is turned off, run: kubectl -n %s patch service %s --patch '%s'", s.Key.Namespace, s.Key.Name, patch),
	}
}

// stuckDeletions returns a problem for each Service whose deletion waits for another load balancer.
func (c Cluster) stuckDeletions() []Problem {
	var out []Problem
	for _, s := range c.Services {
		if f := whyNotDeleted(s); f != nil {
			out = append(out, f.problem())
		}
	}
	return out
}
