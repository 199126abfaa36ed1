# SPDX-License-Identifier: Apache-2.0
# Sourced by ./up and ./check.
# shellcheck shell=bash

# Reads the output of ninja or ctest. It prints a line for each failed test, and for each tenth of the work if five
# seconds have passed. A slow tenth gets a line every 30 seconds, when its next step ends.
show_progress() { # show_progress FORMAT: printf's, for the steps that are done and all steps
    local line finished all tenths shown=0 last=$SECONDS
    while read -r line; do
        [[ $line =~ ^\[([0-9]+)/([0-9]+)\] || $line =~ ^([0-9]+)/([0-9]+)\ Test ]] || continue
        finished=${BASH_REMATCH[1]} all=${BASH_REMATCH[2]} tenths=$((10 * BASH_REMATCH[1] / BASH_REMATCH[2]))
        if [[ $line =~ Test\ +#[0-9]+:\ ([^ ]+)\ .*\*\*\*(Failed|Timeout|Exception|Not\ Run) ]]; then
            echo "  ${BASH_REMATCH[1]} has failed; its output follows when the other tests have ended"
        fi
        ((SECONDS - last >= (tenths > shown ? 5 : 30))) || continue
        # shellcheck disable=SC2059
        printf "  $1\n" "$finished" "$all"
        shown=$tenths last=$SECONDS
    done
}
