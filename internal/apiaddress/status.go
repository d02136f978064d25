package apiaddress

import "github.com/herald-lb/herald/internal/lb"

// StatusPath is where a member serves its [Status], on the port of its metrics.
const StatusPath = "/status"

// Status is what a member knows.
type Status struct {
	// Link is empty while the node has no interface in the network of the address.
	Link string `json:"link,omitempty"`
	// Owner is empty while this member sees none.
	Owner lb.NodeName `json:"owner,omitempty"`
	// APIServer is the Health of this node. Why explains it, unless the API server is ready.
	APIServer string `json:"apiServer"`
	Why       string `json:"why,omitempty"`
	// Members lists the nodes that answer, including this one.
	Members []lb.NodeName `json:"members,omitempty"`
	// Assigned is the field of [State]. Conflicts lists the MAC addresses of other machines that
	// answer for the address.
	Assigned  bool     `json:"assigned,omitempty"`
	Conflicts []string `json:"conflicts,omitempty"`
	// Outsiders lists the MAC addresses of machines that answer for the address, and that this
	// member does not hear as members. If Owner is empty, this member leaves the address to them.
	Outsiders []string `json:"outsiders,omitempty"`
}
