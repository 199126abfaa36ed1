# SPDX-License-Identifier: Apache-2.0
# Sourced by ./up and ./check: what each needs from Debian, and how to get what is missing. dpkg is
# asked first, so that a machine that has everything is never slowed down and never needs a network.
# Each name must exist in Debian 12 and 13.
# shellcheck shell=bash
# shellcheck disable=SC2034

library_packages=(libc6-dev libuv1-dev libnghttp2-dev libhttp-parser-dev libprotobuf-c-dev libleveldb-dev libssl-dev
    libjansson-dev libcyaml-dev libyaml-dev zlib1g-dev libdeflate-dev libzstd-dev libexpat1-dev uthash-dev
    libxxhash-dev libminizip-dev)
# gcc calls make to spread link-time optimization over all cores.
build_packages=(gcc cmake ninja-build make pkgconf protobuf-c-compiler "${library_packages[@]}")
example_packages=(python3-boto3) # for the drill of the README
postgresql_packages=(libpq-dev libpq5)
deb_packages=(dpkg-dev file)
portable_packages=(libsnappy-dev g++) # g++ brings the libstdc++.a of this release of Debian
check_build_packages=(ccache libcmocka-dev lld binutils python3 util-linux "${postgresql_packages[@]}"
    "${portable_packages[@]}")
check_packages=(python3-yaml python3-boto3 python3-grpcio protobuf-compiler python3-protobuf awscli curl
    ca-certificates git procps iproute2 strace chromium chromium-sandbox systemd parallel python3-jsonschema
    python3-pytest)
deep_build_packages=(clang libclang-rt-dev)
deep_packages=(spin tcc clang-format clang-tidy clang-tools flake8 mypy shellcheck golang-go
    golang-github-aws-aws-sdk-go-v2-dev python3-pytest-xdist python3-pip python3-venv postgresql
    pgbouncer haproxy valgrind default-jdk-headless maven)
# Debian's Gradle is 4.4. With micromamba, .ci/sdks.sh installs a current one instead.
has_micromamba() { command -v micromamba >/dev/null; }
has_micromamba || deep_packages+=(gradle)
release_packages=(gcc-aarch64-linux-gnu default-jdk-headless maven)
bench_packages=(wrk nghttp2-client nginx-light python3 util-linux)

# Ends the script on other systems. This file must therefore parse in bash 3.2, which macOS has.
require_linux() {
    [[ $(uname -s) != Linux ]] || return 0
    echo "Tidemark runs on Linux. On macOS and Windows, use its container: see docs/start/macos-and-windows.md." >&2
    exit 1
}

# Names the missing tools without which CMake cannot start. CMake names everything else that is missing.
find_build_tools() {
    local missing=''
    command -v cmake >/dev/null || missing+=', CMake 3.25 or newer'
    command -v ninja ninja-build >/dev/null || missing+=', Ninja'
    [[ ${CC:-} ]] || command -v cc gcc clang >/dev/null || missing+=', gcc or clang'
    [[ $missing ]] || return 0
    echo "Install these tools first: ${missing#, }." >&2
    echo "By their names on Debian, the build needs: ${build_packages[*]}" >&2
    return 1
}

# install_missing LOG PACKAGE...
install_missing() {
    local log=$1 package missing=()
    shift
    if ! command -v dpkg-query >/dev/null || ! command -v apt-get >/dev/null; then
        find_build_tools
        return
    fi
    for package; do
        [[ $(dpkg-query -W -f '${db:Status-Status}' "$package" 2>/dev/null) == installed ]] ||
            missing+=("$package")
    done
    ((${#missing[@]})) || return 0
    local as_root=()
    if ((EUID != 0)); then
        command -v sudo >/dev/null || {
            echo "Missing packages: ${missing[*]}. Install them as root, or install sudo." >&2
            return 1
        }
        as_root=(sudo)
    fi
    echo "Installing from Debian: ${missing[*]}" >&2
    {
        "${as_root[@]}" apt-get update &&
            "${as_root[@]}" env DEBIAN_FRONTEND=noninteractive \
                apt-get install -y --no-install-recommends "${missing[@]}"
    } >"$log" 2>&1 || {
        tail -n 20 "$log" >&2
        echo "Installing failed; the whole log is in $log." >&2
        return 1
    }
}
