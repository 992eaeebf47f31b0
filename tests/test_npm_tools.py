"""The locked npm packages that the checks and the benchmarks use."""

import json
import subprocess

import pytest

from tests.support.processes import ROOT


@pytest.mark.parametrize("folder", ["javascript", "support/oidc", "tools/bench/cluster/desks"])
def test_lock_file_names_no_registry(folder):
    lock = json.loads((ROOT / "tests" / folder / "package-lock.json").read_text())
    addresses = [name for name, package in lock["packages"].items() if "resolved" in package]
    assert not addresses, "run npm install --omit-lockfile-registry-resolved"


@pytest.mark.long
def test_tsc_is_the_newer_typescript():
    """Two packages offer `tsc`. The older one is there for the tools that import its API."""
    tsc = ROOT / ".venv/javascript/node_modules/.bin/tsc"
    if not tsc.exists():
        pytest.skip("TypeScript is missing")
    tools = json.loads((ROOT / "tests/javascript/package.json").read_text())["devDependencies"]
    version = tools["@typescript/native"].rpartition("@")[2]
    assert subprocess.check_output([tsc, "--version"], text=True).split() == ["Version", version]
