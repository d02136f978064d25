#!/usr/bin/env bash
# lint.sh run: runs golangci-lint with .golangci.yml, which includes go vet and gofumpt.
# lint.sh fmt: formats the code.
set -euo pipefail
cd "$(dirname "$0")/.."
lint=$(tools/tool.sh golangci-lint)

if [ "$1" = fmt ]; then
	exec "$lint" fmt
fi

# Cached findings name the files of the clone that produced them. If that clone is gone, its nolint comments are not seen. So each has its own cache.
clone=$(pwd -P | sha256sum | cut -c1-12)
export GOLANGCI_LINT_CACHE=${GOLANGCI_LINT_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/golangci-lint-$clone}

# Most of the first run analyzes the libraries of Kubernetes. In one workspace, that happens once instead of once for each module.
# tools/website stays outside, because Hugo would raise the versions of many libraries.
modules=(. ./e2e ./tools ./tools/helm)
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
GOWORK=$work/go.work go work init "${modules[@]/#/$PWD/}"
GOWORK=$work/go.work GOGC=200 "$lint" run "${modules[@]/%//...}"
cd tools/website && "$lint" run --config ../../.golangci.yml
