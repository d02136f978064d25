#!/usr/bin/env bash
# Runs Hugo. If Hugo is not installed, the script gets it from conda-forge with micromamba. If that fails, the script builds Hugo from
# source. The first build takes minutes.
set -euo pipefail
cd "$(dirname "$0")/.."

if command -v hugo >/dev/null; then
	exec hugo "$@"
fi
if [ ! -x build/hugo/bin/hugo ] && command -v micromamba >/dev/null; then
	micromamba create --yes --quiet --prefix build/hugo --channel conda-forge hugo >&2 || echo "Cannot install Hugo from conda-forge; building it from source." >&2
fi
if [ -x build/hugo/bin/hugo ]; then
	exec build/hugo/bin/hugo "$@"
fi
exec go tool -modfile=tools/website/go.mod hugo "$@"
