"""The compiled wheel installs, and its compiled modules pass their tests."""

import os
import shutil
import subprocess
import sys

import pytest

from tests.support.processes import ROOT
from tests.support.wheels import install_release, run
from zmqchat import __version__

# The tests of the compiled modules and of their callers: compiled code checks argument types.
TESTS = (
    "chat",
    "mesh/test_parcel.py",
    *(
        f"protocol/test_{name}.py"
        for name in ("client_events", "client_frames", "mesh_codec", "names")
    ),
    "features/search/test_messages.py",
    "store/cases/test_thanks.py",
    "store/db/test_ids.py",
    "store/db/test_queue.py",
    "store/messages/test_reads.py",
    "store/outbound/test_events.py",
    "store/writer/test_logins.py",
    "store/writer/test_writes.py",
    "web/limits/test_rates.py",
    "web/server/test_frames.py",
    "web/test_chat_socket.py",
)
# Optimising would double the build time, and so would these diagnostics of generated code.
QUICK_BUILD = {
    "MYPYC_OPT_LEVEL": "0",
    "CFLAGS": "-fwrapv -Wno-misleading-indentation -ftrack-macro-expansion=0",
}


@pytest.mark.parametrize(
    "arguments",
    [
        ("setup.py", "build_ext", "--inplace"),
        ("-c", "from setuptools.build_meta import build_editable; build_editable('dist')"),
    ],
    ids=["in place", "editable"],
)
@pytest.mark.long
def test_checkout_cannot_be_compiled(tmp_path, arguments):
    (tmp_path / "zmqchat").mkdir()
    for name in ("setup.py", "setup.cfg", "LICENSE", "zmqchat/__init__.py"):
        shutil.copy(ROOT / name, tmp_path / name)
    env = {**os.environ, "ZMQCHAT_COMPILE": "1"}
    done = subprocess.run(
        (sys.executable, *arguments), cwd=tmp_path, env=env, capture_output=True, text=True
    )
    assert done.returncode == 1
    assert "a checkout cannot be compiled in place" in done.stderr


@pytest.mark.large
@pytest.mark.timeout(1800)  # on a busy machine, the build alone can take ten minutes
def test_compiled_wheel_passes_the_tests(tmp_path):
    if shutil.which("gcc") is None:
        pytest.skip("gcc is missing")
    programs = install_release(tmp_path, ZMQCHAT_COMPILE="1", **QUICK_BUILD)
    unused = shutil.ignore_patterns("node_modules", "screenshots")
    for folder in ("docs", "tests", "zmqchat/pages"):  # Node.js imports the pages by their path
        shutil.copytree(ROOT / folder, tmp_path / folder, ignore=unused)
    shutil.copy(ROOT / "setup.cfg", tmp_path)
    python = (programs / "python", "-m")
    assert run(*python, "zmqchat", "--version", cwd=tmp_path).endswith(
        f" {__version__} (compiled)\n"
    )
    tests = (f"tests/{name}" for name in TESTS)
    options = ("--quiet", "--exitfirst", "--basetemp=temp", "--assert=plain")
    uncompiled = ("--ignore-glob=*_rules.py",)
    run(*python, "pytest", *options, *uncompiled, *tests, cwd=tmp_path, CI="true")
