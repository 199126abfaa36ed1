#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Makes the .deb and the archive, and tests them and the containers on clean Debian systems.
#
#   tests/package/run.sh [CLASS...]     all of clean_roots.py, or the classes named
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
if ((EUID != 0)); then
    echo "This test needs root, for debootstrap and chroot." >&2
    exit 1
fi
. .ci/packages.sh
mkdir -p build
install_missing build/packages.log "${build_packages[@]}" "${deb_packages[@]}" "${portable_packages[@]}" \
    "${postgresql_packages[@]}" debootstrap iproute2 python3-yaml

rm -f build/release/tidemark_*.deb build/portable/tidemark-*.tar.gz
for preset in release portable; do
    cmake --preset $preset -DTIDEMARK_POSTGRESQL=ON
    cmake --build build/$preset --target package
done
TIDEMARK_BUILD=build/release PYTHONPATH=tests/live /usr/bin/python3 -B tests/package/clean_roots.py "$@"
