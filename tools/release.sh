#!/usr/bin/env bash
# release.sh REPOSITORY VERSION EPOCH: writes the manifests, the Helm chart, the kubectl plugin with its SBOM, and checksums to dist/, next to
# the images. The manifests and the chart name the images by their digests. The same commit gives the same files.
set -euo pipefail
cd "$(dirname "$0")/.."

repository=$1 version=$2 epoch=$3

# digest NAME prints the digest of an image. It reads the digest from the only entry in the index of the image archive.
digest() { tar -xOf "dist/$1.tar" index.json | grep -o 'sha256:[0-9a-f]*'; }
controller=$(digest controller)
speaker=$(digest speaker)

for manifest in config/manifests/*.yaml; do
	sed -e "s|\(image: $repository/controller\):.*|\1:$version@$controller|" \
		-e "s|\(image: $repository/speaker\):.*|\1:$version@$speaker|" "$manifest" >"dist/${manifest##*/}"
done

staging=$(mktemp -d)
trap 'rm -rf "$staging"' EXIT
cp -R config/charts/herald "$staging"
chart=$staging/herald
sed -i -e "s/^version: .*/version: ${version#v}/" -e "s/^appVersion: .*/appVersion: $version/" "$chart/Chart.yaml"
cat >>"$chart/Chart.yaml" <<END
annotations:
  # https://artifacthub.io/docs/topics/annotations/helm/
  artifacthub.io/category: networking
  artifacthub.io/license: Apache-2.0
  artifacthub.io/images: |
    - {name: controller, image: $repository/controller:$version@$controller}
    - {name: speaker, image: $repository/speaker:$version@$speaker}
END
printf 'controller: %s\nspeaker: %s\n' "$controller" "$speaker" >"$chart/files/digests.yaml"
# archive DIR NAME... prints a compressed archive of files in a directory.
archive() { tar --sort=name --mtime="@$epoch" --owner=0 --group=0 --numeric-owner --mode=u=rwX,go=rX -C "$1" -c "${@:2}" | gzip -9n; }
archive "$staging" herald >"dist/herald-${version#v}.tgz"

# The plugin, with a manifest for krew: https://krew.sigs.k8s.io/docs/developer-guide/plugin-manifest/
cat >dist/krew.yaml <<END
apiVersion: krew.googlecontainertools.github.com/v1alpha2
kind: Plugin
metadata:
  name: herald
spec:
  version: $version
  homepage: https://github.com/herald-lb/herald
  shortDescription: See why a LoadBalancer Service cannot be reached
  description: |
    Shows whether Herald or MetalLB works, why clients cannot reach a Service, and what a change of the
    configuration would do.
  platforms:
END
build/bin/ociimage -name "kubectl-herald:$version" -epoch "$epoch" -output dist/kubectl-herald.cdx.json build/release/plugin/*/kubectl-herald*
for directory in build/release/plugin/*/; do
	platform=$(basename "$directory") program=$(ls "$directory")
	file=kubectl-herald-$platform.tar.gz
	cp LICENSE "$directory"
	archive "$directory" LICENSE "$program" >"dist/$file"
	cat >>dist/krew.yaml <<END
    - selector: {matchLabels: {os: ${platform%-*}, arch: ${platform#*-}}}
      uri: https://github.com/herald-lb/herald/releases/download/$version/$file
      sha256: $(sha256sum "dist/$file" | cut -d' ' -f1)
      bin: $program
END
done

cd dist
files=(*)
sha256sum "${files[@]}" >SHA256SUMS
echo "The files of $version are in dist/:"
ls -sh
