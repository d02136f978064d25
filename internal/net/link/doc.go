// Package link watches the network interfaces of this node. After every netlink message about a link or an address, it reads all links and
// addresses again. It then decides which links can be used to announce addresses. It needs no privileges.
package link
