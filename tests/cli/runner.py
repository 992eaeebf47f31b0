"""Runs command lines in the test process."""

import logging
from collections.abc import Callable, Iterator
from pathlib import Path
from typing import NamedTuple

import pytest

from tests.support.accounts import cheap_hashes
from zmqchat.cli import main

NODES = "nodes:\n  - {name: n1, http: '127.0.0.1:0'}\n"
TWO_NODES = f"{NODES}  - {{name: n2, http: '127.0.0.1:0'}}\n"


class CommandResult(NamedTuple):
    """The outcome of a command."""

    code: object
    out: str
    err: list[str]  # lines


Run = Callable[..., CommandResult]


@pytest.fixture
def run(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capsys: pytest.CaptureFixture[str]
) -> Iterator[Run]:
    """Run command lines in this process, in an empty folder."""
    monkeypatch.chdir(tmp_path)
    for variable in ("ZMQCHAT_NODE", "ZMQCHAT_DATABASE", "ZMQCHAT_DB_PASSWORD"):
        monkeypatch.delenv(variable, raising=False)

    def command(*args: str) -> CommandResult:
        with pytest.raises(SystemExit) as ended:
            main.main(args)
        out, err = capsys.readouterr()
        return CommandResult(ended.value.code, out, err.splitlines())

    root = logging.getLogger()
    handlers, level = list(root.handlers), root.level
    with cheap_hashes():
        yield command
    root.handlers[:] = handlers  # a handler may hold this test's captured stderr
    root.setLevel(level)
