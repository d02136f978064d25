#!/usr/bin/env bash
# Checks that all generated files are up to date: generates them again in a copy of the tree, and compares the two trees.
set -euo pipefail
cd "$(dirname "$0")/.."

copy=$(mktemp -d)
trap 'rm -rf "$copy"' EXIT

cp -R Makefile go.mod go.sum api config tools "$copy"
# Delete the generated files in the copy first, so that the comparison also finds files that are no longer generated.
find "$copy/api" -name 'zz_generated.*' -delete
rm -rf "$copy"/config/crd/bases/*.yaml "$copy"/config/manifests "$copy"/config/charts/herald/files "$copy"/config/charts/herald/charts/crds/templates
controller_gen=$(tools/tool.sh controller-gen)
kustomize=$(tools/tool.sh kustomize)
make -C "$copy" generate manifests chart CONTROLLER_GEN="$controller_gen" KUSTOMIZE="$kustomize" >"$copy/log" 2>&1 || { cat "$copy/log" >&2; exit 1; }

stale=0
for folder in api config; do
	diff -rq "$folder" "$copy/$folder" | sed "s#$copy/#freshly generated #" || stale=1
done
make reference REFERENCE="$copy/reference" >"$copy/log" 2>&1 || { cat "$copy/log" >&2; exit 1; }
for page in $(cd "$copy/reference" && find . -type f -printf '%P\n'); do
	cmp -s "website/content/docs/$page" "$copy/reference/$page" || { echo "website/content/docs/$page differs from the freshly generated page" && stale=1; }
done
if [ $stale = 1 ]; then
	echo "Generated files are not up to date. Run: make generate manifests chart reference" >&2
	exit 1
fi
echo "Generated files are up to date."
