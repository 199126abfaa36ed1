#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Installs into build/sdks/ the tools and SDKs that Debian lacks, or has too old. ./check runs this beside its builds,
# and puts build/sdks/bin first on PATH.
#
#   .ci/sdks.sh STAGE...    tidy: the linters for Go and Java; sdks: what tests/live/sdks/ needs;
#                           live: pytest and boto3 for the tests that install the pip package, and the emulator;
#                           asan: the emulator
set -euo pipefail
shopt -s inherit_errexit
cd "$(dirname "${BASH_SOURCE[0]}")/.."
. .ci/packages.sh
. .ci/cache.sh
tools=$PWD/build/sdks
staticcheck=honnef.co/go/tools/cmd/staticcheck@v0.8.2
gradle=9.3.1
copy_dependencies=org.apache.maven.plugins:maven-dependency-plugin:3.11.0:copy-dependencies

# Makes build/sdks/NAME a link to the folder that `FUNCTION FOLDER PINS` fills.
provide() { # provide NAME FUNCTION PINS
    local folder
    folder=$({ cat "$3" .ci/sdks.sh && python3 --version; } | cached "$@")
    rm -rf "${tools:?}/$1"
    ln -s "$folder" "$tools/$1"
}

jars() { mvn --batch-mode --quiet --file "$2" "$copy_dependencies" -DoutputDirectory="$1" "${@:3}"; }

older_jars() { jars "$@" -Dsdk.version=2.40.2; } # from before AWS changed the default retries

# Use Python's real path. The sandbox tests give up root, and then cannot follow a link in root's home, such as pyenv's.
venv() {
    local python
    python=$(realpath "$(python3 -c 'import sys; print(sys.executable)')")
    "$python" -m venv "$1" && "$1/bin/pip" install --quiet --no-deps --requirement "$2" && "$1/bin/pip" check
}

conda_gradle() {
    micromamba create --quiet --yes --prefix "$1" --override-channels --channel conda-forge --no-deps "gradle=$gradle"
}

install_tidy() {
    GOBIN=$tools/bin go install $staticcheck
    provide checkstyle jars tests/tidy/pom.xml
}

install_sdks() {
    provide java jars docs/examples/sdks/pom.xml
    provide older-java older_jars docs/examples/sdks/pom.xml
    provide java-v1 jars tests/live/programs/old_sdks/pom.xml
    provide spring jars docs/examples/spring/pom.xml
    provide kcl jars docs/examples/kcl/pom.xml
    provide boto3 venv tests/live/programs/python/boto3.txt
    provide aioboto3 venv tests/live/programs/python/aioboto3.txt
    provide moto venv tests/live/programs/python/moto.txt
    provide web venv tests/live/programs/python/web.txt
    if has_micromamba; then
        provide gradle conda_gradle .ci/sdks.sh
        ln -sf "$tools/gradle/bin/gradle" "$tools/bin"
    fi
    go build -C docs/examples/sdks -o /dev/null # fills Go's caches, so that no two tests compile the SDK
    go build -C tests/live/programs/old_sdks -o /dev/null
    go build -C tests/live/programs/serverless/go -o /dev/null
}

install_asan() { provide ministack venv chaos/dependencies/requirements.txt; }

install_live() {
    provide pytest venv tests/live/programs/python/pytest.txt
    provide boto3 venv tests/live/programs/python/boto3.txt
    provide ministack venv chaos/dependencies/requirements.txt
}

mkdir -p "$tools/bin"
PATH=$tools/bin:$PATH
for stage; do "install_$stage"; done
