# Sourced by the other scripts: changes to the project's folder and creates its .venv.

cd "$(dirname "${BASH_SOURCE[0]}")/.." || exit 1
PROJECT=$PWD
CACHE=${XDG_CACHE_HOME:-~/.cache}/zmqchat
UNPACKED=$CACHE/debian # the programs that scripts/test unpacks
PATH=$PATH:$UNPACKED/usr/bin:$UNPACKED/usr/sbin
VENV=$PROJECT/.venv
CONSTRAINTS=constraints.txt

fail() {
    echo "${0##*/}: $*" >&2
    exit 1
}

# Print the first Python that is new enough, trying $PYTHON first. 3.14 comes next, since the extra
# `suggest` has no build for 3.15.
find_python() {
    local candidate
    for candidate in "${PYTHON:-python3.14}" python3 python3.{14,15}; do
        if "$candidate" -c 'import sys; sys.exit(sys.version_info < (3, 14))' 2>/dev/null; then
            echo "$candidate"
            return
        fi
    done
    fail "needs Python 3.14 or later; python3 is $(python3 --version 2>&1 || echo missing)." \
        "Set PYTHON to another one, or see \"Python on older systems\" in docs/operators/deploy.md."
}

# make_venv [EXTRA]: install the project and its pinned dependencies into .venv. Reinstalls only
# when the dependencies, the project's path or the Python version change.
make_venv() {
    local extra=${1:-} bytecode=--compile stamp wanted python
    if ! "$VENV/bin/python" -c 'import pip, sys; sys.exit(sys.version_info < (3, 14))' 2>/dev/null; then
        python=$(find_python) || exit 1
        echo "${0##*/}: creating .venv" >&2
        "$python" -m venv --clear "$VENV" ||
            fail "could not create .venv; on Ubuntu this needs: apt-get install python3-venv"
    fi
    wanted=$(cat constraints.txt setup.cfg pyproject.toml zmqchat/__init__.py && echo "$PROJECT" &&
        "$VENV/bin/python" --version)
    # Every extra includes the plain installation, and dev includes the other extras.
    for stamp in "$VENV/installed${extra:+-$extra}"* "$VENV/installed-dev"; do
        [[ -e $stamp && $wanted == "$(cat "$stamp")" ]] && return
    done
    echo "${0##*/}: installing into .venv" >&2
    [[ $extra == test ]] && bytecode=--no-compile # the tests import a small part of it
    "$VENV/bin/python" -m pip install --quiet --disable-pip-version-check "$bytecode" \
        --constraint "$CONSTRAINTS" --editable "$PROJECT${extra:+[$extra]}" ||
        fail "pip could not install the dependencies in setup.cfg"
    echo "$wanted" >"$VENV/installed${extra:+-$extra}"
}

# use_node: put Playwright's Node.js on the PATH, whose version constraints.txt pins. Fails if it
# cannot run here. The machine's npm keeps the Node.js that it was packaged for.
use_node() {
    local node npm machine_path=${PATH//"$VENV/bin:"/}
    node=$(echo "$VENV"/lib/python*/site-packages/playwright/driver/node)
    PATH=$VENV/bin:$machine_path
    if ! "$node" --version &>/dev/null; then
        rm -f "$VENV/bin/node" "$VENV/bin/npm"
        echo "${0##*/}: Node.js cannot start; on Debian it needs: apt-get install libatomic1" >&2
        return 1
    fi
    [[ $VENV/bin/node -ef $node ]] || ln -sf "$node" "$VENV/bin/node"
    if npm=$(PATH=$machine_path command -v npm); then
        # Renamed into place, since a test may be running the previous one.
        printf '#!/usr/bin/env bash\nPATH=%q exec %q "$@"\n' "$machine_path" "$npm" >"$VENV/npm.$$"
        chmod +x "$VENV/npm.$$" && mv "$VENV/npm.$$" "$VENV/bin/npm"
    else
        rm -f "$VENV/bin/npm"
    fi
}

# npm_install FOLDER: install the folder's locked packages into .venv, unless they are up to date.
npm_install() {
    local target=$PROJECT/.venv/${1##*/}
    cmp -s "$1/package-lock.json" "$target/installed" && return
    rm -rf "$target" && mkdir -p "$target" && cp "$1"/package*.json "$target" &&
        npm ci --prefix "$target" --loglevel error --ignore-scripts --no-audit --no-fund &&
        cp "$1/package-lock.json" "$target/installed"
}

# pip_install FOLDER: install the folder's requirements.txt into its own venv inside .venv.
pip_install() {
    local target=$PROJECT/.venv/${1##*/}
    cmp -s "$1/requirements.txt" "$target/installed" && return
    "$VENV/bin/python" -m venv --clear --without-pip "$target" &&
        "$VENV/bin/python" -m pip --python "$target/bin/python" install --quiet --no-compile \
            --disable-pip-version-check --requirement "$1/requirements.txt" &&
        cp "$1/requirements.txt" "$target/installed"
}

# run_module MODULE [ARGUMENT...]: run a Python module in .venv, with the extra that it needs.
run_module() {
    case $1 in
    zensical) make_venv docs ;;
    scripts.reference) make_venv ;;
    *) make_venv dev ;;
    esac
    exec "$VENV/bin/python" -m "$@"
}
