#!/bin/sh
set -eu
export PATH=/usr/sbin:/usr/bin:/sbin:/bin
# Go preempts goroutines with signals. Turn that off: before Linux 6.13, User-Mode Linux does not
# restore the AVX registers after a signal handler.
export GODEBUG=asyncpreemptoff=1

mount -t proc proc /proc
mount -t sysfs sys /sys
mount -t tmpfs run /run
mkdir -p /run/lab /run/lib /run/lock

# The modules are not where modprobe looks for them.
ln -s /usr/lib/uml/modules /run/lib/modules
printf '#!/bin/sh\nexec /sbin/modprobe --dirname /run "$@"\n' >/run/modprobe
chmod +x /run/modprobe
