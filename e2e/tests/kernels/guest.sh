#!/bin/sh
# The first process of a guest. The root file system is that of the machine, read-only. /run/guest
# is the directory of this guest: it has the modules and the list of tests, and gets the results.
set -eu
export PATH=/run/bin:/usr/sbin:/usr/bin:/sbin:/bin TMPDIR=/run/tmp
mkdir /run/bin /run/tmp
mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t devtmpfs dev /dev
# The first process may open only 4,096 files, and the tests with many clients need more.
ulimit -n 65536
cd /run/guest

# The kernel loads most modules by itself, as on a node. "make check" loads the same others.
printf '#!/bin/sh\nexec /sbin/modprobe --dirname /run/guest "$@"\n' >/run/bin/modprobe
chmod +x /run/bin/modprobe
echo /run/bin/modprobe >/proc/sys/kernel/modprobe
"$(cat repository)/tools/modules.sh"

# Each test has its own process, so that a panic or a timeout hides no other result.
while read -r name function program directory; do
	status=0
	(cd "$directory" && "$program" -test.v -test.timeout=5m -test.run "^$function\$") \
		>"results/$name.log" 2>&1 </dev/null || status=$?
	echo "exit status $status" >>"results/$name.log"
	echo "$name: exit status $status"
done <tests

# This comes last, because it would load modules that Herald's own rules must load.
try_dup() {
	nft "table $1 dup_test { chain copy { dup to $2; }; }" >"results/dup-$1" 2>&1 || return 0
	echo accepted >"results/dup-$1"
}
try_dup ip 192.0.2.1
try_dup ip6 2001:db8::1

# The kernel powers off in the background, and panics if this process ends first.
sync
echo o >/proc/sysrq-trigger
read -r _
