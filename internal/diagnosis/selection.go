package diagnosis

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/herald-lb/herald/internal/lb"
)

// Selection selects one Service, or the Services of one namespace. The zero value selects all Services.
type Selection struct{ Namespace, Name string }

// Has reports whether the Service is selected.
func (s Selection) Has(key lb.ServiceKey) bool {
	return (s.Namespace == "" || s.Namespace == key.Namespace) && (s.Name == "" || s.Name == key.Name)
}

// Only returns the cluster without the other Services and their events. Use it for lists: what is
// free or taken depends on all Services.
func (c Cluster) Only(s Selection) Cluster {
	c.Services = slices.DeleteFunc(slices.Clone(c.Services), func(o Service) bool { return !s.Has(o.Key) })
	c.Events = slices.DeleteFunc(slices.Clone(c.Events), func(e corev1.Event) bool {
		about := e.InvolvedObject
		return about.Kind == "Service" && !s.Has(lb.ServiceKey{Namespace: about.Namespace, Name: about.Name})
	})
	return c
}
