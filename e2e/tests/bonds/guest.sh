# The first process of the guest, after uml.Prelude. This script creates three switches, three nodes and a
# client. The nodes and the client each have a network namespace:
#
#   switch    link of the nodes                     network                       link of the client
#   gossip    eth0                                  lab addresses and 198.18.0.0  -
#   switch1   bond0 of eth1 and eth2                192.168.40.0, fd00:40::       eth1
#             bond0.100, not on node3               192.168.100.0, fd00:100::     eth1.100
#             br0 over bond0.101                    192.168.101.0, fd00:101::     eth1.101
#             -                                     192.168.103.0, fd00:103::     eth1.103
#   switch2   eth3, without an address              -                             eth2
#             eth3.102                              192.168.102.0, fd00:102::     eth2.102
#
# The bond of node2 uses LACP; the other bonds are active-backup. The switch port of eth1 on node1 has the name node1-eth1.
# The guest's own links eth1, eth2 and eth3 lead to routers in the lab. They are ports of switch1: untagged, in VLAN 100 and in VLAN 104.
#
# DIR    directory for logs; the guest sees it as /run/lab
# TESTS  the test binary; in the guest, it runs the shell commands that the tests send
mount -t hostfs lab /run/lab -o "$DIR"
/run/modprobe --all bonding 8021q bridge veth vrf

# "on HOST" reads ip commands from standard input and runs them on HOST.
on() { ip -netns "$1" -batch -; }

# add_host HOST
add_host() {
	ip netns add "$1"
	ip netns exec "$1" sh -ec 'cd /proc/sys/net; echo 0 >ipv6/conf/default/accept_dad; echo 1 >ipv4/ip_forward; echo 1 >ipv6/conf/all/forwarding'
	ip -netns "$1" link set lo up
}

# "cable HOST LINK MASTER" prints the commands that connect a host to a switch.
cable() {
	echo "link add $1-$2 type veth peer name $2 netns $1"
	echo "link set $1-$2 master $3"
	echo "link set $1-$2 up"
}

# "addresses LINK NETWORK HOST" prints the commands that bring a link up and give it addresses in a network.
addresses() {
	echo "link set $1 up"
	echo "address add 192.168.$2.$3/24 dev $1"
	echo "address add fd00:$2::$3/64 dev $1"
}

# "vlan PARENT ID HOST" prints the commands that create a VLAN interface.
vlan() {
	echo "link add $1.$2 link $1 type vlan id $2"
	addresses "$1.$2" "$2" "$3"
}

# "access_port LINK ID" prints the commands that connect a link without tags to a VLAN of switch1.
access_port() {
	echo "link add access$2 up type bridge mcast_snooping 0"
	echo "link add switch1.$2 link switch1 type vlan id $2"
	echo "link set switch1.$2 master access$2 up"
	echo "link set $1 master access$2 up"
}

# The switches have no IPv6 addresses, and learn no multicast groups.
echo 1 >/proc/sys/net/ipv6/conf/default/disable_ipv6
ip -batch - <<END
link add gossip up type bridge mcast_snooping 0
link add switch1 up type bridge mcast_snooping 0
link add switch2 up type bridge mcast_snooping 0
link set eth0 master gossip up
address add 198.18.0.2/24 dev gossip
link add node2-bond0 type bond mode 802.3ad miimon 100 lacp_rate fast
link set node2-bond0 master switch1 up
link set eth1 master switch1 up
$(access_port eth2 100)
$(access_port eth3 104)
END

for n in 1 2 3; do
	node=node$n mode=active-backup master=switch1
	[ $n != 2 ] || mode="802.3ad lacp_rate fast" master=node2-bond0
	add_host $node
	{
		cable $node eth0 gossip
		cable $node eth1 $master
		cable $node eth2 $master
		cable $node eth3 switch2
	} | ip -batch -
	on $node <<END
$(addresses eth0 10 1$n)
address add 198.18.0.1$n/24 dev eth0
route add 192.168.10.2 via 198.18.0.1
link add bond0 address 02:00:00:00:00:0$n type bond mode $mode miimon 100
link set eth1 master bond0
link set eth2 master bond0
$(addresses bond0 40 1$n)
$([ $n = 3 ] || vlan bond0 100 1$n)
link add br0 address 02:00:00:00:01:0$n type bridge
link add bond0.101 link bond0 type vlan id 101
link set bond0.101 master br0 up
$(addresses br0 101 1$n)
link set eth3 address 02:00:00:00:03:0$n up
$(vlan eth3 102 1$n)
END
done

add_host client
{
	cable client eth1 switch1
	cable client eth2 switch2
} | ip -batch -
on client <<END
$(addresses eth1 40 5)
$(vlan eth1 100 5)
$(vlan eth1 101 5)
$(vlan eth1 103 5)
$(addresses eth2 41 5)
$(vlan eth2 102 5)
END
for link in eth1 eth2; do
	ip netns exec client tcpdump -i $link -Q in --immediate-mode -l -tnev -s 256 'arp or icmp6' >/run/lab/$link.frames &
done

HERALD_GUEST=1 exec "$TESTS"
