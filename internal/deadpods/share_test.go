package deadpods

import (
	"fmt"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
)

func TestServicesGetEqualSharesOfTheFilter(t *testing.T) {
	var ports []lb.ServicePort
	add := func(service, pod string, count int) {
		for port := 1; port <= count; port++ {
			ports = append(ports, lb.ServicePort{
				ID: lb.ServicePortID{Service: lb.ServiceKey{Namespace: "x", Name: service}}, Handled: true,
				Backends: []lb.Backend{backend("dead", fmt.Sprint(pod, ":", port)), backend("living", "10.0.9.1:80")},
			})
		}
	}
	add("wide", "10.0.3.1", 20)
	add("wider", "10.0.3.2", 30)
	add("narrow", "10.0.3.3", 1)
	last := ports[49] // the highest port of "wider" is the only one of another Service
	last.ID.Service.Name = "shared"
	ports = append(ports, last)

	kept, cut := Share(ChooseSockets(ports, []lb.NodeName{"dead"}, Place{}), ports, 12)
	byPod := map[string]int{}
	for _, f := range kept {
		byPod[f.Address.Addr().String()]++
	}
	const want = "map[10.0.3.1:5 10.0.3.2:6 10.0.3.3:1] map[dead:{39 [x/wide x/wider]}]"
	if got := fmt.Sprint(byPod, cut); got != want {
		t.Errorf("kept and cut %s, want %s", got, want)
	}
}
