# shellcheck shell=bash
# What ./test and its suites share: prerequisites, running a test program, and the last line. Sourced at the top of
# the checkout.
passed=0 failed=0 skipped=0 problems=''
reports=artifacts/tests
# shellcheck disable=SC2034 # the suites use it
end_to_end=tests/Skep.EndToEnd
mkdir -p $reports
# A test calls most methods too few times to repay their optimization. The number is hexadecimal.
export DOTNET_TC_CallCountThreshold=1000

usage() { sed -n '2,/^set /s/^# \{0,1\}//p' "$0"; }
case ${1:-} in -h | --help) usage; exit ;; esac
is_strict() { [ "${SKEP_STRICT:-}" = 1 ]; }
# Counts a failure that is not a test's.
broken() { problems+="test: $*"$'\n'; failed=$((failed + 1)); }
finish() { printf %s "$problems"; echo "$passed passed, $failed failed, $skipped skipped"; [ "$failed" = 0 ]; exit; }

# WHAT SCRIPT: runs a script that installs a prerequisite. If it fails, $reason has its last error line.
prepare() {
    local errors
    { errors=$("$2" 2>&1 >&3); } 3>&1 && return
    reason=${errors##*$'\n'} reason=${reason:-$2 failed}
    if is_strict; then broken "missing $1: ${errors:-$reason}"; else echo "test: skipping tests that need $1: $reason"; fi
    return 1
}

stop_jobs() { local job; for job in $(jobs -p); do pgrep -P "$job" | xargs kill "$job"; done; }
interrupted() { stop_jobs 2>/dev/null; lab/remove-abandoned; exit 130; }

prepare_browser() {
    prepare "a browser" scripts/install-chromium
    prepare "axe-core" scripts/fetch-axe
}

prepare_engines() {
    local client
    trap interrupted INT TERM
    prepare "real engines" scripts/install-engine || { export SKEP_NO_ENGINES=$reason; return; }
    prepare "test programs" scripts/fetch-test-programs
    # Engines, runc and the docker command use less CPU when they collect garbage less often.
    export GOGC=400
    # The newest engine refuses the docker command of Debian 12, which skep would find in PATH.
    if client=$(lab/newer-engine 28 >/dev/null 2>&1 && lab/newer-engine client); then
        PATH=$client:$PATH
    else
        echo "test: the newest engine is not available here, so the tests use this machine's"
        export SKEP_ENGINE=system
    fi
}

# FOLDER…: ends the run unless these projects compile.
compile() {
    [ "$failed" = 0 ] || finish
    echo "test: compiling"
    scripts/compile "$@" || { broken "the tests do not compile"; finish; }
}

# FOLDER…: compiles these projects together with what ./package needs.
compile_for_package() { compile "$@" src/Manager/Skep.Daemon src/Operator/Skep.Cli src/Lab/Skep.Lab packaging/ManPages; }

# The end-to-end tests run the native programs, and install their packages.
package() {
    COMPILED=1 ./package quick || { broken "./package failed"; wait; finish; }
    rm -rf $reports/logs
}

# NAME FOLDER SECONDS [OPTION…]: runs a project's tests. `collect NAME` counts them, so this may run in the background.
# If $launcher is set, that command starts them.
run() {
    local name=$1 program=$2/bin/Release/net11.0/${2##*/} limit=$3 began=$SECONDS code
    echo "test: $name"
    rm -f "$reports/$name".{xml,exit}
    # With --foreground, Ctrl-C reaches the tests.
    timeout --foreground --kill-after=30 "$limit" ${launcher:+"$launcher"} "$program" \
        -noLogo -noColor -result-xml "$reports/$name.xml" "${@:4}" </dev/null
    code=$?
    echo "$code $((SECONDS - began))" >"$reports/$name.exit"
}

collect() {
    local name=$1 report=$reports/$1.xml code=1 seconds=0 bad line unlisted
    count() { grep -o '<assembly [^>]*' "$report" 2>/dev/null | grep -o " $1=\"[0-9]*\"" | tr -dc '0-9'; }
    read -r code seconds <"$reports/$name.exit"
    if [ -z "$(count total)" ]; then
        [ "$code" = 124 ] && broken "$name did not end within $seconds s" || broken "$name ended with exit code $code and left no report"
        return
    fi
    bad=$(($(count failed) + $(count errors)))
    passed=$((passed + $(count passed))) failed=$((failed + bad)) skipped=$((skipped + $(count skipped)))
    echo "test: $name: $(count total) tests in $seconds s"
    [ "$code" = 0 ] || [ $bad != 0 ] || broken "$name ended with exit code $code though no test failed"
    # These lines are printed at the end: what the tests said themselves may stand thousands of lines above.
    [ $bad = 0 ] || problems+=$(sed 's/<test /\n&/g' "$report" |
        sed -nE 's/^<test .* name="([^"]*)" result="Fail".*<message>([^<]*).*/test: failed: \1: \2/p' |
        sed -E 's/\\?&quot;/"/g; s/&lt;/</g; s/&gt;/>/g; s/&amp;/\&/g' | cut -c 1-300)$'\n'
    ! is_strict || unlisted=$(scripts/check-skips tests/allowed-skips.txt "$report" 2>&1) ||
        while read -r line; do broken "${line:-scripts/check-skips failed}"; done <<<"$unlisted"
}

# FOLDER FILTER: whether the sources have a test with FILTER in its full name, Namespace.Class.Method, in any case.
has_test() {
    find "$1" \( -name bin -o -name obj \) -prune -o -name '*.cs' -exec cat {} + | awk '
        /^namespace / { space = substr($2, 1, length($2) - 1) }
        /^public .*class / { match($0, /class [A-Za-z0-9_]+/); class = substr($0, RSTART + 6, RLENGTH - 6) }
        /^ *\[(Fact|Theory)/ { is_test = 1 }
        is_test && /^ *public / { is_test = 0; is_signature = 1 }
        is_signature && match($0, /[^ (]+\(/) { print space "." class "." substr($0, RSTART, RLENGTH - 1); is_signature = 0 }
    ' | grep -iF -- "$2" >/dev/null
}

# KIND FILTER OTHER_SUITE
no_such_test() {
    echo "test: no $1 test has '$2' in its name, which is Namespace.Class.Method. The others run with: ./test $3" >&2
    exit 2
}
