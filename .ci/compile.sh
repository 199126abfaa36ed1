#!/bin/sh
# SPDX-License-Identifier: Apache-2.0
# Runs a compiler through ccache, so that the clones of a machine share objects: compile.sh COMPILER ARGUMENT...
# ./check makes this CMake's launcher. An object is reused only for the same compiler, options and content of all files.
root=${0%/.ci/*}
export CCACHE_BASEDIR="$root" CCACHE_DEPEND=1 CCACHE_PCH_EXTSUM=1 CCACHE_SLOPPINESS=pch_defines,time_macros

before='' language='' output='' depends='' last=''
for word; do
    shift
    case $before in
    -x) language=$word ;;
    -o) output=$word ;;
    -MF) depends=$word ;;
    -Xclang) word=${word#"$PWD"/} ;; # ccache makes other paths relative by itself
    esac
    before=$word
    case $word in
    -Wp,-include,*) last=${word#-Wp,-include,} ;; # ccache gives up on -Wp, which only serves to put this header last
    *) set -- "$@" "$word" ;;
    esac
done
set -- "$@" ${last:+-include "$last"} "-ffile-prefix-map=$root=."
[ "$language" = c-header ] || exec ccache "$@"

# Always compile a precompiled header, because it holds paths and addresses. ccache hashes the file .sum in its place.
rm -f "$output.sum"
"$@" || exit
{
    for word; do printf '%s\n' "${word%%"$root"*} ${word#*"$root"}"; done
    sed '1s/^[^:]*://; s/\\$//' "$depends" | xargs cat || cat "$output" # never a sum that misses a header
} | sha256sum >"$output.sum"
