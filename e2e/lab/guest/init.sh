# The first process of a node's guest, after uml.Prelude. It sees the files of the node.
mount -t hostfs lab /run/lab -o /run/lab
mount -t hostfs var /var -o /var
mount -t tmpfs tmp /tmp
guest=/run/lab/node/guest
. $guest/environment
hostname "$NODE"

echo /run/modprobe >/proc/sys/kernel/modprobe # the kernel loads further modules by itself
/run/modprobe dummy numdummies=0
/run/modprobe nf_conntrack hashsize=2048 # scanning a large table is slow here
/run/modprobe --all ipv6 ip_vs ip_vs_rr br_netfilter
cd /proc/sys/net
for setting in ipv6/conf/*/accept_dad; do echo 0 >"$setting"; done
echo 1 >ipv4/ip_forward
echo 1 >ipv6/conf/all/forwarding
cd /

# This kernel has no nftables for IP, so it needs the legacy iptables.
mkdir /run/bin
for name in iptables iptables-save iptables-restore ip6tables ip6tables-save ip6tables-restore; do
	ln -s xtables-legacy-multi /run/bin/$name
done
# kube-proxy starts these two programs a hundred times in each sync, and hostfs forgets the pages
# of a file that nobody has open. So they run from memory.
cp /usr/sbin/xtables-legacy-multi /usr/sbin/ipset /run/bin
cp $(ldd /run/bin/xtables-legacy-multi /run/bin/ipset | awk '/=>/ && !seen[$3]++ { print $3 }') /run/lib
export PATH=/run/bin:$PATH LD_LIBRARY_PATH=/run/lib

ip -batch $guest/links
sh -e $guest/masquerade

# Each line on the console names a job of exec.sh.
run_job() {
	status=0
	sh "$1/command" >"$1/stdout" 2>"$1/stderr" || status=$?
	echo $status >"$1/status"
}
exec 3<&0
while read -r job <&3; do run_job "$job" & done &

touch $guest/booted
. /run/lab/node/nodeprograms.sh
