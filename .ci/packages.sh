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
build_packages=(gcc ninja-build make pkgconf protobuf-c-compiler "${library_packages[@]}")
example_packages=(python3-boto3 python3-venv) # for the drill of the README, and for the emulator
postgresql_packages=(libpq-dev libpq5)
deb_packages=(dpkg-dev file)
portable_packages=(libsnappy-dev g++) # g++ brings the libstdc++.a of this release of Debian
check_build_packages=(ccache libcmocka-dev lld binutils python3 util-linux "${postgresql_packages[@]}"
    "${portable_packages[@]}")
check_packages=(python3-yaml python3-boto3 python3-grpcio protobuf-compiler python3-protobuf awscli curl
    ca-certificates git procps iproute2 strace chromium chromium-sandbox systemd parallel python3-jsonschema
    python3-pytest)
deep_build_packages=(clang-22 libclang-rt-22-dev)
deep_packages=(spin tcc clang-format clang-tidy-22 clang-tools-22 flake8 mypy shellcheck
    golang-github-aws-aws-sdk-go-v2-dev python3-pytest-xdist postgresql
    pgbouncer haproxy valgrind)
has_micromamba() { command -v micromamba >/dev/null; }
release_packages=(clang-22 llvm-22 gcc-aarch64-linux-gnu) # clang compiles for Arm, with that gcc's linker and runtime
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
    command -v cmake >/dev/null || missing+=', CMake 4.4 or newer'
    command -v ninja ninja-build >/dev/null || missing+=', Ninja'
    [[ ${CC:-} ]] || command -v cc gcc clang >/dev/null || missing+=', gcc 16 or clang 22'
    [[ $missing ]] || return 0
    echo "Install these tools first: ${missing#, }." >&2
    echo "By their names on Debian, the build needs: ${build_packages[*]}" >&2
    return 1
}

has_apt() { command -v dpkg-query >/dev/null && command -v apt-get >/dev/null; }

# install_missing LOG PACKAGE...
install_missing() {
    local log=$1 package missing=()
    shift
    if ! has_apt; then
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

# Whether the first version that the command prints is at least MAJOR.MINOR.
is_at_least() { # is_at_least MAJOR MINOR COMMAND...
    [[ $("${@:3}" 2>/dev/null) =~ ([0-9]+)\.?([0-9]*) ]] &&
        ((BASH_REMATCH[1] > $1 || (BASH_REMATCH[1] == $1 && ${BASH_REMATCH[2]:-0} >= $2)))
}

# Provides a compiler and CMake if the machine's are too old, as Debian's own are. It installs Debian's clang 22, and
# puts CMake from PyPI into the folder BUILD. Sets CC and PATH for them.
install_toolchain() { # install_toolchain BUILD
    has_apt || return 0
    if [[ ! ${CC:-} ]] && ! is_at_least 16 0 cc -dumpversion; then
        install_missing "$1/packages.log" clang-22 llvm-22 || return
        export CC=clang-22
    fi
    ! is_at_least 4 4 cmake --version || return 0
    if [[ ! -x $1/cmake/bin/cmake ]]; then
        install_missing "$1/packages.log" python3-pip || return
        echo "Installing CMake 4.4 into $1/cmake." >&2
        /usr/bin/python3 -m pip install --quiet --upgrade --target "$1/cmake/pip" 'cmake==4.4.*' \
            >>"$1/packages.log" 2>&1 || { tail -n 20 "$1/packages.log" >&2 && return 1; }
        ln -sfn pip/cmake/data/bin "$1/cmake/bin"
    fi
    PATH=$1/cmake/bin:$PATH
}

# Ends the script without Node.js 26, which Debian does not have.
require_node() {
    ! is_at_least 26 0 node --version || return 0
    echo "The tests need Node.js 26 or newer, with npm. Install it, and put it first on your PATH." >&2
    exit 1
}
