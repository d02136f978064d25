#!/usr/bin/env bash
# test-binary.sh BINARY FLAG...: runs a test binary for "go test -exec".
#
# If TestMain fails, for example because the lab does not start, gotestsum retries the package with -test.run=^$. That would run no test
# and pass. This script makes the retry run all tests of the package.
exec "${@/#-test.run=^\$/-test.run=.}"
