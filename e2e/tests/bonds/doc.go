// Package bonds contains the end-to-end tests of layer 2 and BGP on bonds and VLANs, and of BGP in
// VRFs. The machine's kernel may lack these features, so the speakers run in a guest: User-Mode
// Linux, a Linux kernel that runs as a process. guest.sh describes the guest's network. The API
// server, the controller and the routers run in a lab. All tests require amd64, root, the packages
// of tools/setup.sh and the programs of "make build":
//
//	go test -tags e2e ./tests/bonds
package bonds
