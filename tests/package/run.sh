#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Tests on clean Debian systems. Each runs all its classes, or those named.
#
#   tests/package/run.sh clean_roots [CLASS...]    makes a release, and tests its files
#   tests/package/run.sh containers [CLASS...]     builds the Dockerfile, and runs the manual's commands in podman
#   tests/package/run.sh from_source [CLASS...]    ./up and ./check
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
if ((EUID != 0)); then
    echo "This test needs root, for debootstrap and chroot." >&2
    [[ ${1:-} == containers ]] || exit 1
    exec env PYTHONPATH=tests/live /usr/bin/python3 -B tests/package/containers.py # it skips, and says why
fi
. .ci/packages.sh
mkdir -p build
install_missing build/packages.log "${build_packages[@]}" debootstrap git iproute2 python3-yaml
install_toolchain "$PWD/build"
case ${1:-} in
clean_roots)
    install_missing build/packages.log qemu-user ca-certificates
    .ci/sdks.sh live
    chaos/package/release.sh
    (cd tests/live/programs/runners && npm ci --no-fund --no-audit)
    ;;
containers)
    install_missing build/packages.log podman runc buildah netavark aardvark-dns iptables musl-tools busybox-static curl
    # Debian 12 has only Compose 1.
    if has_micromamba && [[ ! -x build/compose/bin/docker-compose ]]; then
        micromamba create --yes --quiet --prefix "$PWD/build/compose" --channel conda-forge docker-compose
    fi
    PATH=$PWD/build/compose/bin:$PATH
    (cd tests/live/programs/runners && npm ci --no-fund --no-audit)
    ;;
from_source) ;;
*) echo "Usage: $0 clean_roots|containers|from_source [CLASS...]" >&2 && exit 2 ;;
esac
cmake --preset release
cmake --build build/release
TIDEMARK_BUILD=build/release PYTHONPATH=tests/live /usr/bin/python3 -B "tests/package/$1.py" "${@:2}"
