#!/usr/bin/env bash
# Builds the website into build/website: runs Hugo, and checks links and images. The theme is a Go
# module. BASE_URL is where the site will be served.
set -euo pipefail
cd "$(dirname "$0")/.."
base=${BASE_URL:-https://herald-lb.github.io/herald/}

rm -rf build/website
hugo=$(tools/tool.sh hugo)
# Hugo ignores GOPROXY. It has its own setting for the module proxy.
HUGO_MODULE_PROXY=$(go env GOPROXY) "$hugo" \
	--source website --destination ../build/website --baseURL "$base" --panicOnWarning --quiet
path=/${base#*://*/}
(cd tools/website && go run ./check ../../build/website "${path%/}/")
