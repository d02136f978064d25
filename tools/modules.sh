#!/usr/bin/env bash
# Loads the kernel modules that the tests need, and that the kernel does not load in time by itself.
# It loads those of links, queues, file systems and rules at their first use, but none for a sysctl.
#
# This script never fails: most tests also run without these modules.
set -uo pipefail
sysctls=/proc/sys/net

# load MODULE SYSCTL succeeds if it has loaded the module. If the sysctl exists, the module is
# loaded or built in. modprobe cannot tell that in a container, which lacks /lib/modules.
load() {
	[ ! -e "$sysctls/$2" ] || return 1
	modprobe "$1" 2>/dev/null && return
	echo "Could not load the kernel module $1. Tests that need it will fail: run \"modprobe $1\"." >&2
	return 1
}

load nf_conntrack netfilter/nf_conntrack_max

if load br_netfilter bridge/bridge-nf-call-iptables; then
	# The module makes the machine's firewall filter its bridges, which can cut off virtual machines.
	# Turn that off again. The network namespaces of the tests have their own sysctls.
	for sysctl in "$sysctls"/bridge/bridge-nf-call-*; do
		echo 0 >"$sysctl"
	done
fi
exit 0
