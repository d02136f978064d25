# The agent of the pod network. It sets up the kernel of one host from the files in its directory, and exits: as with flannel, packets
# need no running agent. It can run again at any time.
set -eu
cd "$(dirname "$0")"

while read -r link settings; do
	[ -e "/sys/class/net/$link" ] || ip link add "$link" $settings
done <tunnels
ip -batch routes
bridge -batch peers
[ ! -s rules ] || nft --file rules
