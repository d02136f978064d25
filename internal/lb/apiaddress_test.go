package lb_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/herald-lb/herald/internal/lb"
)

func TestAPIAddressPorts(t *testing.T) {
	for args, want := range map[string]string{
		"api-server-address --address=192.0.2.1 --api-server-port=6443 --extra-ports=443,8443": "[TCP/6443 TCP/443 TCP/8443]",
		"--extra-ports 8443 -gossip-port=7000 --port 7001":                                     "[TCP/8443 TCP/7000 UDP/7000 TCP/7001]",
		"--node-name 80 --port=0 --extra-ports=65536,x,81 --api-server-port":                   "[TCP/81]",
	} {
		if got := fmt.Sprint(lb.APIAddressPorts(strings.Fields(args))); got != want {
			t.Errorf("%s: got %s, want %s", args, got, want)
		}
	}
}
