#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Prints the files for clang-tidy: each C file and header that has changed since the last release, and this commit's
# share of the other C files. The commit after a release sets the next version, so the release is its parent.
# Without that parent, or if the rules have changed, it prints all C files.
set -euo pipefail
share=$(dirname "${BASH_SOURCE[0]}")/../live/lib/share.py
list() { git ls-files --others --exclude-standard "$@"; }

released=$(git log -1 --format=%P -G 'project\(tidemark VERSION' CMakeLists.txt)
if [[ $released ]] && git diff --quiet "$released" .clang-tidy; then
    git diff --name-only --diff-filter=d "$released" '*.[ch]'
    list '*.[ch]'
    list --cached '*.c' | "$share" files
else
    list --cached '*.c'
fi
