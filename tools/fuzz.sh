#!/usr/bin/env bash
# Runs each fuzz target of each module for the given time. Each package is built only once for all its targets.
set -euo pipefail
cd "$(dirname "$0")/.."

fuzztime=$1
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

# fuzz runs one target of the package in the current directory. Before Go 1.27, a target can fail with "context deadline exceeded"
# when the time is over, although no input has failed: https://go.dev/issue/75804
fuzz() {
	echo "fuzz $2 in $1 for $fuzztime"
	"$work/fuzz.test" -test.run '^$' -test.fuzz "^$2\$" -test.fuzztime "$fuzztime" -test.fuzzcachedir "$cache/$1" </dev/null 2>&1 | tee "$work/log" && return
	grep -qx '    context deadline exceeded' "$work/log" && ! grep -qi 'failing input\|panic:' "$work/log"
}

cache=$(go env GOCACHE)/fuzz
directories=$(grep -rl --include='*_test.go' --exclude-dir={build,node_modules} '^func Fuzz' . | xargs dirname | sort -u)
for directory in $directories; do
	(
		cd "$directory"
		package=$(go list)
		go test -c -fuzz=. -o "$work/fuzz.test" .
		for target in $("$work/fuzz.test" -test.list '^Fuzz'); do fuzz "$package" "$target"; done
	)
done
