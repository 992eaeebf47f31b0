# Sourced by scripts/test: runs the checks, counts their results, and prints the verdict.

begin_results() {
    export ZMQCHAT_SKIPPED=$TMPDIR/skipped # a reason per line
    COUNTS=$TMPDIR/counts                  # lines of three numbers: passed, failed and skipped
    touch "$ZMQCHAT_SKIPPED" "$COUNTS"
    failed=() started=() SECONDS=0
}

# with PROGRAM COMMAND...: run a check that needs a program, or list it as skipped.
with() {
    if has "$1" || [[ ${CI:-} == true ]]; then
        "${@:2}"
    else
        echo "${1##*/} is missing" >>"$ZMQCHAT_SKIPPED"
        echo 0 0 1 >>"$COUNTS"
    fi
}

# check NAME COMMAND...: if it fails without counting a failed test, it counts as one itself.
check() {
    local before
    echo "== $1"
    before=$(total 2)
    "${@:2}" && return
    if (($(total 2) > before)); then
        failed+=("$1")
    else
        add_failure "$1"
    fi
}

add_failure() {
    failed+=("$1")
    echo 0 1 0 >>"$COUNTS"
}

# start NAME COMMAND...: run a slow check beside the tests, which leave some CPU time unused.
start() {
    touch "$TMPDIR/$1.counts"
    COUNTS=$TMPDIR/$1.counts "${@:2}" &>"$TMPDIR/$1" &
    started[$!]=$1
}

collect_started() {
    local pid
    for pid in "${!started[@]}"; do
        check "${started[$pid]}" collect "$pid"
    done
}

# collect PID: wait for a started check, take over its output and counts, and return its status.
collect() {
    wait "$1"
    local status=$?
    cat "$TMPDIR/${started[$1]}"
    cat "$TMPDIR/${started[$1]}.counts" >>"$COUNTS"
    return "$status"
}

# count_node_tests COMMAND...: count the totals that Node.js prints, such as "ℹ pass 12".
count_node_tests() {
    "$@" | tee "$TMPDIR/node-tests"
    local status=${PIPESTATUS[0]}
    awk '$1 == "ℹ" && NF == 3 { n[$2] += $3 }
        END { print n["pass"] + 0, n["fail"] + n["cancelled"], n["skipped"] + n["todo"] }' \
        "$TMPDIR/node-tests" >>"$COUNTS"
    return "$status"
}

# total COLUMN: print the sum of a column of the counts.
total() {
    awk -v column="$1" '{ sum += $column } END { print sum + 0 }' "$COUNTS"
}

# Print the last lines, and fail if anything failed.
print_verdict() {
    local reasons
    reasons=$(sort "$ZMQCHAT_SKIPPED" | uniq -c | sed -E 's/^ *([0-9]+) (.*)/ \1 (\2)/' | paste -sd, -)
    echo "test: $SECONDS s, skipped:${reasons:- nothing}"
    ((${#failed[@]} == 0)) || echo "test: FAILED: ${failed[*]}"
    echo "test: $(total 1) passed, $(total 2) failed, $(total 3) skipped"
    ((${#failed[@]} == 0))
}
