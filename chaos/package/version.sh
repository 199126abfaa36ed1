#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Prints Tidemark's version, or sets it everywhere. Helm, Maven, npm and pip each need the number in their own file.
#
#   chaos/package/version.sh          prints the version; exits with 1 if a file has another one
#   chaos/package/version.sh 1.2.3    sets it
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
number='[0-9]+\.[0-9]+\.[0-9]+'

# A file, and a pattern for the text before the number. The first row is the reference.
places='CMakeLists.txt                        project\(tidemark VERSION\s
    chaos/chart/Chart.yaml                    \n(app)?[vV]ersion:\s
    chaos/clients/examples/java/pom.xml       >tidemark</artifactId>\s+<version>
    chaos/clients/java/pom.xml                >tidemark</artifactId>\s+<version>
    chaos/clients/node/package.json           "version": "
    chaos/clients/python/tidemark/__init__.py __version__ = "
    docs/guides/shared-cluster.md             with the tag `
    docs/reference/java.md                    >tidemark</artifactId>\s+<version>
    docs/reference/java.md                    dist/tidemark-'

[[ $# == 0 || $* =~ ^$number$ ]] || { echo "Usage: chaos/package/version.sh [MAJOR.MINOR.PATCH]" >&2 && exit 2; }
version=${1:-} status=0
while read -r file before; do
    (($# == 0)) || sed -zEi "s|($before)$number|\1$version|g" "$file"
    found=$(grep -zoP "$before\K$number" "$file" | sort -zu | xargs -0) || true
    [[ $found == "${version:=$found}" ]] || { echo "$file has ${found:-no version}, not $version." >&2 && status=1; }
done <<<"$places"
echo "$version"
exit $status
