#!/usr/bin/env bash
# Runs end-to-end tests, and repeats none. e2e/suites.txt lists the suites, and e2e/skips.txt the
# tests that may skip themselves.
#
#   e2e.sh quick           runs one test of each capability
#   e2e.sh full [SUITE...] runs all tests of these suites, or of all suites
set -euo pipefail
cd "$(dirname "$0")/.."
root=$PWD

mode=$1
shift
suites() { grep -v '^#' e2e/suites.txt; }
for name in "$@"; do
	grep -q "^$name " e2e/suites.txt || { echo "There is no suite \"$name\". The suites are: $(suites | cut -d' ' -f1 | xargs)." >&2 && exit 2; }
done
[ "$(id -u)" = 0 ] || { echo "The end-to-end tests create network namespaces: run them as root." >&2 && exit 1; }

# The packages of the main module, and those of the module e2e that run together and alone.
main='' together='' alone='' quick=''
while read -r name runs directory tests; do
	if [ "$mode" = quick ]; then
		[ -n "$tests" ] || continue
		quick+=" $tests" runs=together
	elif [ $# -gt 0 ] && [[ " $* " != *" $name "* ]]; then
		continue
	fi
	case $directory:$runs in
	e2e/*:alone) alone+=" ./${directory#e2e/}" ;;
	e2e/*) together+=" ./${directory#e2e/}" ;;
	*) main+=" ./$directory" ;;
	esac
done < <(suites)

flags=(-tags e2e -vet=off -count=1 -exec "$root/tools/test-binary.sh")
if [ "$mode" = quick ]; then
	flags+=(-timeout 20m -run "^($(xargs <<<"$quick" | tr ' ' '|'))\$")
else
	flags+=(-timeout 60m)
fi

gotestsum=$(tools/tool.sh gotestsum)
events=$(mktemp --directory)
trap 'rm -r "$events"' EXIT
failed=0
# run MODULE PARALLEL PACKAGES
run() {
	[ -z "$3" ] || (cd "$1" && "$gotestsum" --format=testname --hide-summary=skipped \
		--jsonfile="$events/$2.json" --packages="$3" -- "${flags[@]}" -p "$2") || failed=1
}
run . 2 "$main"
run e2e 3 "$together"
run e2e 1 "$alone"
go run -C tools ./testsummary "$root/e2e/skips.txt" "$events"/*.json || failed=1
exit $failed
