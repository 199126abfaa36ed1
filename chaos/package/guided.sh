#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Makes the Debian package and the archive of a release in build/guided, with a profile-guided compiler. It builds
# programs that count their branches, runs a workload on them, and builds them again from the counts.
# Arguments go to cmake: chaos/package/guided.sh [-DOPTION=VALUE...]
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
. .ci/packages.sh
directory=$PWD/build/guided
options=("$@")

# build PROFILE PORTABLE TARGET
build() {
    cmake --preset guided "${options[@]}" -DTIDEMARK_PROFILE="$1" -DTIDEMARK_PORTABLE="$2"
    cmake --build "$directory" --target "$3"
}

mkdir -p "$directory"
install_missing "$directory/packages.log" "${build_packages[@]}" "${deb_packages[@]}" "${portable_packages[@]}" \
    "${postgresql_packages[@]}" python3 wrk

build generate OFF all
find "$directory" -name '*.gcda' -delete # counts of an earlier run would be added to
TIDEMARK_BUILD=$directory /usr/bin/python3 -B tests/bench/train.py
[[ -n $(find "$directory" -name 'driver.c.gcda') ]] || {
    echo "The Regions have written no profile." >&2
    exit 1
}

build use OFF package
build use ON package # the same objects, linked with the libraries' archives
ls "$directory"/tidemark_*.deb "$directory"/tidemark-*.tar.gz
