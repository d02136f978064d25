#!/usr/bin/env bash
# Installs the Debian packages that are missing. Ubuntu has the same names. No service of a new
# package starts, now or at the next boot. Services that the machine has already stay as they are.
#
#   setup.sh basic               what "make demo" and "make test" need; pairs may follow
#   setup.sh                     also what the other tests and the benchmark need
#   setup.sh COMMAND:PACKAGE...  each PACKAGE whose COMMAND (or absolute path) is missing
set -euo pipefail
tools=$(dirname "$0")

basic=(
	ip:iproute2 nsenter:util-linux mount:mount nft:nftables iptables:iptables conntrack:conntrack
	arping:iputils-arping ping:iputils-ping ndisc6:ndisc6 curl:curl vtysh:frr
)
further=(
	tcpdump:tcpdump iperf3:iperf3 bird:bird2 bgpctl:openbgpd exabgp:exabgp keepalived:keepalived
	radvd:radvd promtool:prometheus gobgpd:gobgpd
)
case "${1:-}" in
basic) set -- "${basic[@]}" "${@:2}" ;;
'') set -- "${basic[@]}" "${further[@]}" ;;
esac

missing=() list=
for pair in "$@"; do
	wanted=${pair%:*}
	command -v "$wanted" >/dev/null || [[ $wanted == /* && -e $wanted ]] || {
		missing+=("${pair#*:}")
		list+="${list:+, }$wanted (Debian: ${pair#*:})"
	}
done
[ ${#missing[@]} -gt 0 ] || exit 0

if [ "$(id -u)" != 0 ] || ! command -v apt-get >/dev/null; then
	echo "Install these commands and files, or run this as root on Debian or Ubuntu: $list" >&2
	exit 1
fi
echo "Installing Debian packages, with their services disabled: ${missing[*]}"
# Tests that run in parallel call this script. Each call needs policy-rc.d for itself.
exec 9</var/lib/apt
flock 9

apt_get() {
	"$tools/apt-get.sh" "$@" >/dev/null || {
		echo "apt-get could not install ${missing[*]}. See its messages above." >&2
		exit 1
	}
}

apt_get -q update
# "check" takes the lock of dpkg, and so waits for the end of another installation. The steps below
# would otherwise disable the services of that installation, too.
apt_get -q check

installed() {
	dpkg-query --show --showformat '${db:Status-Status} ${binary:Package}\n' |
		awk '$1 != "config-files" && $1 != "not-installed" { print $2 }' | sort
}

# disable PACKAGE removes the links by which the package has enabled its units and init scripts.
disable() {
	dpkg-query --listfiles "$1" | while read -r file; do
		case $file in
		*/lib/systemd/system/*.* | */lib/systemd/user/*.*)
			[ ! -d /etc/systemd ] || find /etc/systemd -lname "*/lib/systemd/*/${file##*/}" -delete
			;;
		/etc/init.d/*)
			if compgen -G "/etc/rc[S2-5].d/S??${file##*/}" >/dev/null; then
				update-rc.d "${file##*/}" disable
			fi
			;;
		esac
	done
}

# This file keeps packages from starting or restarting daemons: see invoke-rc.d(8).
policy=/usr/sbin/policy-rc.d
own_policy=no
before=$(installed)

finish() {
	[ $own_policy = no ] || rm -f $policy
	for package in $(comm -13 <(echo "$before") <(installed)); do
		disable "$package"
	done
}
trap finish EXIT

if [ ! -e $policy ]; then
	own_policy=yes
	printf '#!/bin/sh\nexit 101\n' >$policy
	chmod +x $policy
fi
export DEBIAN_FRONTEND=noninteractive
only_add=(--no-install-recommends --no-upgrade --no-remove)
apt_get -qy install "${only_add[@]}" "${missing[@]}"
