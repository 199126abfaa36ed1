# SPDX-License-Identifier: Apache-2.0
# Sourced by ./check and .ci/sdks.sh: keeps pinned tools for all clones of this machine.
# shellcheck shell=bash

# Prints the folder that `FUNCTION FOLDER ARGUMENT...` has filled. It is filled once for each NAME and standard input,
# which must hold all that decides its content. A folder goes when it has not been used for a month.
cached() ( # cached NAME FUNCTION ARGUMENT...
    set -o pipefail
    cache=${XDG_CACHE_HOME:-$HOME/.cache}/tidemark/tools
    folder=$cache/$1-$(sha256sum | cut -c -16)
    mkdir -p "$cache" && exec 9>"$cache/$1.lock" && flock 9 || exit
    if [[ ! -f $folder.used ]]; then
        rm -rf "$folder" && "$2" "$folder" "${@:3}" </dev/null >&2 9>&- || exit
    fi
    touch "$folder.used"
    find "$cache" -maxdepth 1 -name '*.used' -mtime +30 | while read -r old; do rm -rf "$old" "${old%.used}"; done
    echo "$folder"
)
