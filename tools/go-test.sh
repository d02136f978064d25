#!/usr/bin/env bash
# go-test.sh ARGUMENT...: runs "go test" in the current directory. It also fails if a test skips
# itself without a reason in e2e/skips.txt.
set -euo pipefail
root=$(cd "$(dirname "$0")/.." && pwd)

gotestsum=$("$root/tools/tool.sh" gotestsum)
events=$(mktemp)
trap 'rm "$events"' EXIT
failed=0
"$gotestsum" --format=standard-quiet --hide-summary=skipped --jsonfile="$events" -- "$@" || failed=1
CGO_ENABLED=0 go run -C "$root/tools" ./testsummary "$root/e2e/skips.txt" "$events" || failed=1
exit $failed
