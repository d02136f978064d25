#!/usr/bin/env bash
# apt-get.sh ARGUMENT...: runs apt-get, and tries again while another program holds one of apt's
# locks, as automatic updates do after a boot. It gives up after HERALD_APT_WAIT seconds (600).
#
# apt's own option DPkg::Lock::Timeout covers only the locks of dpkg. It covers neither the lock of
# "apt-get update" nor that of the downloaded packages.
set -euo pipefail
limit=${HERALD_APT_WAIT:-600}
errors=$(mktemp)
trap 'rm "$errors"' EXIT

announced=no
while true; do
	# All errors have the status 100, so only the untranslated message shows the cause.
	status=0
	LC_ALL=C apt-get "$@" 2>"$errors" || status=$?
	held=$(grep -m1 '^E: Could not get lock' "$errors") || break
	[ $SECONDS -lt "$limit" ] || break
	[ $announced = yes ] || echo "Waiting up to $limit s for apt. ${held#E: }" >&2
	announced=yes
	sleep 1
done
cat "$errors" >&2
exit $status
