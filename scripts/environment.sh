# Sourced by the other scripts: goes to the project's folder and makes its .venv.

cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1
PROJECT=$PWD

fail() {
    echo "${0##*/}: $*" >&2
    exit 1
}

# Print the first Python that is new enough; $PYTHON is asked first.
find_python() {
    local candidate
    for candidate in "${PYTHON:-python3}" python3 python3.11 python3.12 python3.13 python3.14; do
        if "$candidate" -c 'import sys; sys.exit(sys.version_info < (3, 11))' 2>/dev/null; then
            echo "$candidate"
            return
        fi
    done
    fail "needs Python 3.11 or later; python3 is $(python3 --version 2>&1 || echo missing)." \
        "Set PYTHON to another one."
}

# make_venv [EXTRA]: have .venv with this project and the tested versions of what it depends on,
# installed again only when these, its place or its Python have changed.
make_venv() {
    local extra=${1:-} stamp wanted python
    stamp="$PROJECT/.venv/installed${extra:+-$extra}"
    if ! "$PROJECT/.venv/bin/python" -c 'import pip' 2>/dev/null; then
        python=$(find_python) || exit 1
        echo "${0##*/}: making .venv" >&2
        "$python" -m venv --clear "$PROJECT/.venv" ||
            fail "could not make .venv; on Debian this needs: apt-get install python3-venv"
    fi
    wanted=$(cat constraints.txt setup.cfg pyproject.toml zmqchat/__init__.py && echo "$PROJECT" &&
        "$PROJECT/.venv/bin/python" --version)
    if [[ ! -e $stamp || $wanted != "$(cat "$stamp")" ]]; then
        echo "${0##*/}: installing into .venv" >&2
        "$PROJECT/.venv/bin/python" -m pip install --quiet --disable-pip-version-check \
            --constraint constraints.txt --editable "$PROJECT${extra:+[$extra]}" ||
            fail "pip could not install what setup.cfg lists"
        echo "$wanted" >"$stamp"
    fi
}

# run_module MODULE [ARGUMENT...]: run a Python module in .venv.
run_module() {
    make_venv dev
    exec "$PROJECT/.venv/bin/python" -m "$@"
}

# Read the code for what is often a weak spot. Of answered findings bandit says that there are none.
read_for_weak_spots() {
    "$PROJECT/.venv/bin/bandit" --quiet --ini setup.cfg 2> >(grep -v 'nosec encountered\|INFO' >&2)
}
