#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Unpacks Debian's arm64 libraries into build/sysroot-arm64, for the preset aarch64. apt reads this machine's sources
# but keeps its state in a temporary folder. The machine's own packages are not touched, and root is not needed.
set -euo pipefail
root=$(cd "$(dirname "${BASH_SOURCE[0]}")/../.." && pwd)
. "$root/.ci/packages.sh"
mkdir -p "$root/build"
work=$(mktemp -d "$root/build/sysroot.XXXXXX")
trap 'rm -rf "$work"' EXIT
mkdir -p "$work"/{lists/partial,archives/partial,files}
touch "$work/status"

arm64_apt() {
    apt-get -qq -o APT::Architecture=arm64 -o APT::Architectures=arm64 -o APT::Sandbox::User="$(id -un)" \
        -o Dir::State="$work" -o Dir::State::status="$work/status" -o Dir::Cache="$work" "$@"
}

arm64_apt update --error-on=any
arm64_apt install --download-only --no-install-recommends "${library_packages[@]}" libsnappy-dev libcmocka-dev \
    "libstdc++-$(aarch64-linux-gnu-gcc -dumpversion)-dev"
for package in "$work"/archives/*.deb; do dpkg-deb --extract "$package" "$work/files"; done

# An absolute link would lead out of the sysroot.
find "$work/files" -type l -lname '/*' -print0 | while IFS= read -r -d '' link; do
    ln --symbolic --relative --force --no-target-directory "$work/files$(readlink "$link")" "$link"
done
rm -rf "$root/build/sysroot-arm64"
mv "$work/files" "$root/build/sysroot-arm64"
