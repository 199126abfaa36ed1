#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Makes all files of a release in build/dist, with their checksums in SHA256SUMS. It publishes nothing.
set -euo pipefail
cd "$(dirname "${BASH_SOURCE[0]}")/../.."
. .ci/packages.sh
version=$(chaos/package/version.sh)

refuse() {
    printf '%s\n' "$@" >&2
    exit 2
}

[[ $# == 0 || $* == "v$version" ]] ||
    refuse "Usage: chaos/package/release.sh [TAG]" "Makes a release in build/dist. This tree's TAG is v$version."
if [[ $(uname -m) != x86_64 ]] || ! grep -qsx VERSION_CODENAME=bookworm /etc/os-release; then
    refuse "A release is built on Debian 12 for x86-64, whose libraries need no glibc newer than 2.34."
fi
is_at_least 16 0 gcc -dumpversion || refuse "A release needs GCC 16, because its build is guided by gcc's profiles."

umask 022
arm=build/portable-aarch64 unfinished=build/dist.unfinished
rm -rf build/dist $unfinished
mkdir -p $unfinished
install_missing build/packages.log "${release_packages[@]}"
install_toolchain "$PWD/build"

chaos/package/jar.sh $unfinished
chaos/package/guided.sh

chaos/package/sysroot.sh
cmake --preset portable -B $arm --toolchain "$PWD/chaos/package/aarch64.cmake"
cmake --build $arm --target clean # the sysroot's files keep their old dates, so ninja would miss an update
cmake --build $arm --target package

cp build/guided/tidemark_"$version"_*.deb {build/guided,$arm}/tidemark-"$version"-linux-*.tar.gz $unfinished
/usr/bin/python3 -B chaos/clients/python/backend/tidemark_pack.py $unfinished/*.tar.gz $unfinished >/dev/null
(cd $unfinished && sha256sum tidemark* >SHA256SUMS)
mv $unfinished build/dist
echo "Tidemark $version is in build/dist:"
ls -1sh build/dist
