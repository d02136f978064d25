#!/usr/bin/env bash
# steps.sh [--keep-going] TARGET:FIRST:LATER... prints a plan, makes each target in turn, and prints
# how long each took. It stops at the first failure, or with --keep-going, names all at the end.
# FIRST and LATER are the expected minutes with cold and with warm caches.
set -euo pipefail

keep_going=false failed=()
if [ "$1" = --keep-going ]; then
	keep_going=true
	shift
fi

echo "The steps, and their minutes on two cores:"
printf '  %-16s %10s %6s\n' step 'first run' later
for step in "$@"; do
	IFS=: read -r target first later <<<"$step"
	printf '  %-16s %10s %6s\n' "$target" "$first" "$later"
done
command -v micromamba >/dev/null || echo "micromamba is not installed, so the first run also compiles Kubernetes (about 10 minutes), and for \"make check\" some tools (10 more)."

clock() { printf '%d:%02d' $(($1 / 60)) $(($1 % 60)); }
for step in "$@"; do
	target=${step%%:*} start=$SECONDS
	printf '\n==> make %s\n' "$target"
	make "$target" || { $keep_going && failed+=("$target"); } || exit 2
	echo "==> $target took $(clock $((SECONDS - start))); $(clock $SECONDS) in all"
done
if [ ${#failed[@]} -gt 0 ]; then
	echo "==> These steps have failed: ${failed[*]}" >&2
	exit 2
fi
