#!/bin/bash
# SPDX-License-Identifier: Apache-2.0
# Style as a test: each rule below prints what breaks it and is one check. The rules read text and symbol
# tables only, so the whole run takes seconds.
#
#   tests/tidy.sh [--build DIR] [--only RULE] [TREE]    DIR holds unsanitized libraries, for the symbol rules
#   tests/tidy.sh --self-test [--build DIR]             plants a violation of each rule and sees it caught
#
# The last line is `tidy: N passed, N failed, N skipped`.
set -uo pipefail
export LC_ALL=C

here=$(cd "$(dirname "${BASH_SOURCE[0]}")" && pwd)
tree=$(dirname "$here") build='' only='' self_test=''
while (($#)); do
    case $1 in
    --build) build=$(realpath "$2") && shift ;;
    --only) only=$2 && shift ;;
    --self-test) self_test=yes ;;
    *) tree=$1 ;;
    esac
    shift
done
cd "$tree" || exit 2

files() { # files EXTENSION...: of the tree, not of what was built or installed into it
    local names=() extension
    for extension; do names+=(-o -name "*.$extension"); done
    find . \( -name build -o -name node_modules -o -name .git -o -name __pycache__ \) -prune -o \
        -type f \( "${names[@]:1}" \) -print | sed 's|^\./||' | sort
}
sources() { files c h | grep -v '^tests/'; }
pure() { sources | grep -v '^region/process/' |
    grep -E -e '^(conflict|replicator|witness|region/[a-z]+|chaos/(history|checker))/' \
        -e '^chaos/(front_door/trace|explore/core|aws/dax/core)/' |
    grep -vE '^chaos/history/[a-z]+/'; }

# ---- the rules; each prints file:line and what to do instead

# For awk: reads tests/tidy/rooms.txt, and defines room(path) and may_use(path, path).
rooms='
    BEGIN {
        while ((getline <table) > 0) {
            if (/^#/ || !NF) continue
            below[$1] = " " $1 " "
            for (i = 2; i <= NF; i++)
                for (n = split(below[$i], lower, " "); n > 0; n--)
                    if (!index(below[$1], " " lower[n] " ")) below[$1] = below[$1] lower[n] " "
        }
    }
    function room(path, part) {
        part = path
        sub(/\.[ch]$/, "", part)
        if (path in below) return path
        if (part in below) return part
        sub(/[^\/]*$/, "", path)
        return path
    }
    function may_use(user, used) { return room(user) in below && index(below[room(user)], " " room(used) " ") }'

rule_arrows() { # an include may only go down
    sources | xargs awk -v table="$here/tidy/rooms.txt" "$rooms"'
        match($0, /^#include "[^"]+"/) && !may_use(FILENAME, target = substr($0, 11, RLENGTH - 11)) {
            print FILENAME ":" FNR ": " room(FILENAME) " may not include " target " (tests/tidy/rooms.txt)"
        }'
}

rule_folders() { # each folder of chaos/ is one layer: no other folder lies between its rooms
    awk -F / '$1 == "chaos" && $2 != last && seen[last = $2]++ { print "chaos/" $2 " lies around another" }' \
        tests/tidy/rooms.txt
}

rule_third_party() { # a library is known only where the design puts it
    local pattern rooms
    while read -r pattern rooms; do
        sources | grep -vE "^($rooms)" | xargs grep -nE "^#include <($pattern)" |
            sed "s#\$#  (belongs in ${rooms//|/, })#"
    done <<'TABLE'
uv\.h net/|region/process/|chaos/(base/os|workload|c[lo]|service|front_door|sandbox|fault|run|explore/[^/]*$|drill|main)
nghttp2/ net/
openssl/ net/|region/api/|region/process/|chaos/aws/kinesis/record_log
http_parser\.h net/
leveldb/ region/process/store/store_leveldb
libpq region/process/postgresql/libpq
protobuf-c/ replicator/replicator_wire|region/table/description|witness/consensus_wire
(zstd|csv)\.h region/format/
expat\.h chaos/explore/results|chaos/dependencies/cloudformation
minizip/ chaos/aws/lambda/zip_file
xxhash\.h conflict/base/hash
jansson region/(api|cloud|process)|chaos/(main|base|s[ace]|t|history/.*/|checker/(m|j)|r|e|w|c[lo]|aws|f|d|sim/s)
yaml\.h chaos/base/text/document
cyaml/ region/process/
TABLE
}

libraries_below() {
    case $1 in
    base) ;;
    conflict) echo base ;;
    replicator | witness | history) echo base conflict ;;
    check) echo base conflict history ;;
    region_core) echo base conflict replicator witness ;;
    region_api) echo base conflict replicator witness region_core ;;
    region_format | dax) echo base conflict replicator witness region_core region_api ;;
    esac
}

rule_symbols() { # what a pure library imports is pure: tests/tidy/symbols.txt
    local library below
    for library in base conflict replicator witness region_core region_api region_format history check dax; do
        [[ -f $build/lib$library.a ]] || continue
        {
            for below in "$library" $(libraries_below "$library"); do
                nm --defined-only --format=posix "$build/lib$below.a"
            done 2>/dev/null | awk 'NF > 2 { print "have", $1 }'
            awk -v library=$library '/^#/ || !NF { next }
                $1 == "all:" || $1 == library ":" { for (i = 2; i <= NF; i++) print "may", $i }' \
                "$here/tidy/symbols.txt"
            nm -u --format=posix "$build/lib$library.a" | awk 'NF > 1 { print "need", $1 }'
        } | awk -v library=$library '
            $1 == "have" { have[$2] }
            $1 == "may" { may[++count] = "^(" $2 ")$" }
            $1 == "need" && !($2 in have) && !($2 in seen) {
                seen[$2]
                for (i = 1; i <= count; i++) if ($2 ~ may[i]) next
                print "lib" library ".a: imports " $2 ", which tests/tidy/symbols.txt does not allow"
            }'
    done
}

rule_upward() { # a call may only go down, too
    {
        echo may store_postgresql_{act,describe,open,readers} # the build chooses one of two engines
        sources | grep -vE '^chaos/(fault/shim/|main)' | while read -r source; do
            printf '%s\n' "$build"/CMakeFiles/*.dir/"$source".o
        done | grep -vF '*' | xargs nm -A -g --format=posix | sed -E 's|^.*\.dir/(.*)\.o: |symbol \1 |'
    } | awk -v table="$here/tidy/rooms.txt" "$rooms"'
        $1 == "may" { for (i = 2; i <= NF; i++) may[$i] }
        $1 == "symbol" && $4 != "U" { homes[$3] = homes[$3] " " $2 }
        $1 == "symbol" && $4 == "U" { user[++count] = $2; used[count] = $3 }
        END {
            for (i = 1; i <= count; i++) {
                n = split(homes[used[i]], home, " ")
                allowed = n == 0 || used[i] in may
                for (; n > 0; n--) allowed += may_use(user[i], home[n])
                if (!allowed) print user[i] ": calls up to " used[i] " in" homes[used[i]]
            }
        }'
}

rule_globals() { # a pure library has no writable data: what varies is an argument
    local library
    for library in base conflict replicator witness region_core region_api region_format history check dax; do
        [[ -f $build/lib$library.a ]] || continue
        { grep '^writable:' "$here/tidy/symbols.txt"; objdump -t "$build/lib$library.a"; } |
            awk -v library=$library '
            $1 == "writable:" { for (i = 2; i <= NF; i++) may[++count] = "^(" $i ")$" }
            / O \.(data|bss|tdata|tbss)(\.[A-Za-z_0-9.]+)?\t/ && !/\.data\.rel\.ro/ {
                for (i = 1; i <= count; i++) if ($NF ~ may[i]) next
                print "lib" library ".a: " $NF " is writable static data"
            }'
    done
}

rule_function_length() { # at most 70 lines: branch in the parent, compute in pure leaves
    files c h | xargs awk '
        FNR == 1 { start = 0 }
        /^\{/ { start = FNR }
        /^\}/ && start {
            if (FNR - start - 1 > 70) print FILENAME ":" start ": " FNR - start - 1 " lines in a function"
            start = 0
        }'
}

rule_line_length() { # at most 100 columns in C, 120 elsewhere; tables of data may say otherwise
    files c h | xargs awk 'length($0) > 100 && !/https?:/ { print FILENAME ":" FNR ": " length($0) " columns" }'
    files py sh js mjs ts cmake go | xargs awk 'length($0) > 120 { print FILENAME ":" FNR ": " length($0) " columns" }'
}

rule_banned_calls() { # each with what to call instead
    local call instead
    while read -r call instead; do
        files c h | grep -v '^conflict/base/alloc\.' |
            xargs grep -nE "(^|[^A-Za-z0-9_.>])($call)\(" | grep -vE ':[0-9]+: *(\*|/\*|//)' |
            sed "s/\$/  (use $instead)/" | grep -v '^tests/.*(use the x-allocators'
    done <<'TABLE'
strcpy|strcat|stpcpy|strncpy|strncat buf_append or bytes_copy
sprintf|vsprintf snprintf
strtok the readers of conflict.base.bytes
gets fgets
atoi|atol|atoll|atof|sscanf strtol and its like, with their errors
rand|srand|random|rand_r|drand48 struct rng
malloc|calloc|realloc|strdup|strndup|asprintf the x-allocators of conflict.base.alloc
alloca an arena
assert check
system|popen uv_spawn or posix_spawn
tmpnam|tempnam|mktemp mkstemp
TABLE
    local outside='time|clock|clock_gettime|gettimeofday|localtime|getenv|fopen|open|socket'
    pure | xargs grep -nE "(^|[^A-Za-z0-9_.>])($outside|pthread_[a-z_]+|uv_[a-z_]+)\(" |
        grep -vE ':[0-9]+: *(\*|/\*|//)' | sed 's/$/  (a core takes it as an argument)/'
}

rule_promises() { # do it, or leave it out and say so in the design page
    files c h py sh js mjs ts cmake go java gradle md proto lua | grep -v '^tests/tidy\.sh$' |
        xargs grep -nE '\b(TO''DO|FIX''ME|XX''X|HA''CK)\b'
}

rule_spdx() {
    { files c h py sh js mjs ts proto lua cmake go java; ls up check .ci/run; } | xargs awk '
        FNR <= 3 && /SPDX-License-Identifier: Apache-2.0/ { named[FILENAME] }
        END {
            for (i = 1; i < ARGC; i++)
                if (!(ARGV[i] in named)) print ARGV[i] ": no SPDX-License-Identifier in its first lines"
        }'
}

rule_typedefs() { # struct x is spelled out; only a function's type, or protobuf's long one, has an alias
    sources | xargs grep -nE '^typedef ' | grep -vE '\(|__V[0-9]+__'
}

rule_machine() { # nothing names one machine, or where packages come from
    { files c h py sh js mjs ts cmake go mod java gradle xml md json proto lua txt yaml; ls up check .ci/run; } |
        grep -v '^tests/tidy\.sh$' |
        xargs grep -nE -e '/(work|root|home/[a-z]+)/|registry\.[a-z]+js|"resolved"|deb\.debian\.org|pypi\.org' \
            -e '(proxy|sum)\.golang|repo1?\.maven|conda\.anaconda'
}

rule_tests_registered() { # CMake finds tests by their names: others would never run
    find tests/unit -type f 2>/dev/null | while read -r test; do
        [[ $test == *_test.c && -d ./$(dirname "${test#tests/unit/}") && $test == tests/unit/*/* ]] ||
            echo "$test: a unit test is <folder of the code>/<module>_test.c"
    done
    local target
    for target in tests/fuzz/fuzz_*.c; do
        target=${target##*/} target=${target%.c}
        [[ -n $(ls -A "tests/fuzz/corpus/$target" 2>/dev/null) || $target == 'fuzz_*' ]] ||
            echo "tests/fuzz/$target.c: has no corpus in tests/fuzz/corpus/$target"
    done
    grep -lE '^ +def test_' tests/live/*.py tests/live/*/*.py 2>/dev/null |
        grep -vE '^tests/live/([a-z]+/[a-z0-9_]+_test\.py$|lib/)|/grpc_client\.py$' |
        sed 's|$|: a live test is <subject>/*_test.py|'
}

rule_test_imports() { # what tests share lies in tests/live/lib
    files py | xargs grep -nE '^ *(from [a-z0-9_.]+( import [A-Za-z0-9_, (]*)?|import [a-z0-9_., ]*)_test\b' |
        sed 's|$|  (move it to tests/live/lib)|'
}

rule_opening() { # a file, or its header, opens with the idea
    sources | xargs awk '
        FNR <= 20 && !/SPDX/ && /^\/\* ?[A-Za-z`]/ { opens[FILENAME] }
        END {
            for (i = 1; i < ARGC; i++) {
                header = ARGV[i]
                sub(/\.c$/, ".h", header)
                if (!(ARGV[i] in opens) && !(header in opens))
                    print ARGV[i] ": neither it nor its header opens with a comment on the idea"
            }
        }'
}

rule_links() { # what a page points to exists
    files md | while read -r page; do
        grep -oE '\]\([^)#]+' "$page" | sed 's/^](//' | grep -vE '^(https?|mailto):' | while read -r link; do
            [[ -e ${page%"${page##*/}"}$link ]] || echo "$page: points to $link, which is not there"
        done
    done
}

rule_scripts() { # every script parses
    local file
    for file in up check .ci/run .ci/packages.sh $(files sh); do
        bash -n "$file" 2>&1 | head -n 1
    done
    files py | xargs /usr/bin/python3 -c '
import ast, sys
for name in sys.argv[1:]:
    try:
        ast.parse(open(name, encoding="utf-8").read(), name)
    except SyntaxError as error:
        print(f"{name}:{error.lineno}: {error.msg}")'
}

rule_version() { # all packages have the same version
    { chaos/package/version.sh >/dev/null; } 2>&1
}

rules=(arrows folders third_party symbols upward globals function_length line_length
    banned_calls promises spdx typedefs machine tests_registered test_imports opening links scripts version)

# ---- the self-test: for each rule, a line that breaks it

plant() { # plant RULE, in the scratch copy that is the working directory
    case $1 in
    arrows) echo '#include "region/op/op.h"' >>net/loop.h ;;
    folders) echo 'chaos/scenario/late/ chaos/run/' >>tests/tidy/rooms.txt ;;
    third_party) echo '#include <uv.h>' >>region/op/op.h ;;
    symbols | globals)
        mkdir planted
        if [[ $1 == symbols ]]; then
            echo 'long now(void); long time(long *); long now(void) { return time(0); }'
        else
            echo 'int count(void); int count(void) { static int n; return ++n; }'
        fi >planted/planted.c
        gcc -O0 -c planted/planted.c -o planted/planted.o && ar rc planted/libconflict.a planted/planted.o
        build=$PWD/planted
        ;;
    upward)
        mkdir -p planted/CMakeFiles/core.dir/region/{state,core}
        echo 'void call(void); void start_begin(void); void call(void) { start_begin(); }' >planted/lane.c
        echo 'void start_begin(void); void start_begin(void) {}' >planted/start.c
        gcc -c planted/lane.c -o planted/CMakeFiles/core.dir/region/state/lane.c.o
        gcc -c planted/start.c -o planted/CMakeFiles/core.dir/region/core/start.c.o
        build=$PWD/planted
        ;;
    function_length) { echo 'int f(void)'; echo '{'; yes '    g();' | head -n 71; echo '}'; } >>net/loop.h ;;
    line_length) printf '/* %0100d */\n' 0 >>net/loop.h ;;
    banned_calls) echo 'static int f(const char *s) { return atoi(s); }' >>net/loop.h ;;
    promises) echo '/* TO''DO later */' >>net/loop.h ;;
    spdx) sed -i 1d net/loop.h ;;
    typedefs) echo 'typedef struct loop loop_t;' >>net/loop.h ;;
    machine) echo '/* see /ro''ot/notes */' >>net/loop.h ;;
    tests_registered) echo >tests/unit/forgotten.c ;;
    test_imports) echo 'from aws import kms_test' >>tests/live/aws/dax_test.py ;;
    opening) echo '/* SPDX-License-Identifier: Apache-2.0 */' >net/silent.c ;;
    links) echo '[the plan](no-such-page.md)' >>README.md ;;
    scripts) echo 'if then' >>up ;;
    version) sed -i 's/^appVersion: /&1/' chaos/chart/Chart.yaml ;;
    esac
}

passed=0 failed=0 skipped=0
count() { # count NAME OUTPUT
    if [[ -z $2 ]]; then
        passed=$((passed + 1))
    else
        failed=$((failed + 1))
        printf 'tidy: %s\n%s\n' "$1" "$(head -n 40 <<<"$2" | sed 's/^/    /')"
    fi
}

run_rule() {
    if [[ $1 =~ ^(symbols|upward|globals)$ && ! -f $build/libconflict.a ]]; then
        echo "tidy: skipped $1: no libraries; give --build DIR"
        skipped=$((skipped + 1))
        return
    fi
    count "$1" "$("rule_$1" 2>/dev/null)"
}

if [[ -n $self_test ]]; then
    copy=$(mktemp -d)
    trap 'rm -rf "$copy"' EXIT
    tar -C "$tree" --exclude=./build --exclude=node_modules --exclude=./.git -cf - . | tar -C "$copy" -xf -
    for rule in "${rules[@]}"; do # what was planted for earlier rules stays, and counts before and after
        rm -rf "$copy/planted"
        before=$(cd "$copy" && "rule_$rule" 2>/dev/null | wc -l)
        after=$(cd "$copy" && { plant "$rule"; "rule_$rule" 2>/dev/null | wc -l; })
        if [[ $rule =~ ^(symbols|globals)$ ]]; then before=0; fi
        count "self-test of $rule" "$( ((after > before)) || echo "a planted violation was not seen")"
    done
elif [[ -n $only ]]; then
    [[ " ${rules[*]} " == *" $only "* ]] || { echo "There is no rule $only. The rules: ${rules[*]}" >&2 && exit 2; }
    run_rule "$only"
else
    for rule in "${rules[@]}"; do run_rule "$rule"; done
fi
echo "tidy: $passed passed, $failed failed, $skipped skipped"
exit $((failed > 0))
