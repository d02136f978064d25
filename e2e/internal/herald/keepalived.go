package herald

import (
	"context"
	"errors"
	"os"
	"path/filepath"

	"github.com/herald-lb/herald/e2e/lab"
)

// KeepalivedForAPI is a configuration for the address of the API server, and takes that address.
// The rest has the defaults of keepalived.conf(5).
const KeepalivedForAPI = `
vrrp_script ready {
	script "/usr/bin/curl --silent --fail --insecure --noproxy localhost --output /dev/null https://localhost:6443/readyz"
}
vrrp_instance api {
	interface eth0
	virtual_router_id 1
	track_script {
		ready
	}
	virtual_ipaddress {
		%s
	}
}
`

// StartKeepalived starts keepalived in the network of a node. Its PIDs are in the files
// keepalived.pid and vrrp.pid of the node's HostDir.
func StartKeepalived(ctx context.Context, l *lab.Lab, node lab.Host, config string) error {
	file := func(name string) string { return filepath.Join(l.HostDir(node), name) }
	if err := errors.Join(os.MkdirAll(file(""), 0o755), os.WriteFile(file("keepalived.conf"), []byte(config), 0o644)); err != nil {
		return err
	}
	return l.NetnsOnly().Start(ctx, node, "keepalived", "keepalived", "--dont-fork", "--log-console", "--no-syslog", "--vrrp",
		"--use-file", file("keepalived.conf"), "--pid", file("keepalived.pid"), "--vrrp_pid", file("vrrp.pid"))
}
