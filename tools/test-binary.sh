#!/usr/bin/env bash
# test-binary.sh BINARY FLAG...: runs a test binary for "go test -exec". It then removes the labs that
# the binary has started and left behind, as it does after a timeout or a panic.
set -u
HERALD_LAB_RECORD=$(mktemp)
export HERALD_LAB_RECORD

remove_labs() {
	for name in $(sort -u "$HERALD_LAB_RECORD"); do
		"$(dirname "$0")/../build/bin/lab" --name "$name" down
	done
	rm "$HERALD_LAB_RECORD"
}
trap remove_labs EXIT
"$@"
