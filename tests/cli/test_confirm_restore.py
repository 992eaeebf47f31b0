"""The commands name the time from which erasures must be repeated before a confirmation."""

import io
import sys

import pytest

from tests.features.backup.shop import Shop
from tests.store.stores import TempSqlite
from zmqchat.cli.common import SUCCESS
from zmqchat.protocol.client_events import iso_time
from zmqchat.store.jobs import restore_hold

ADVICE = f"repeat the erasures made since {iso_time(5000)}"


@pytest.fixture
def shop(run, tmp_path):
    shop = Shop(TempSqlite(tmp_path), run, tmp_path)
    shop.run("db migrate")
    shop.call(restore_hold.begin)
    return shop


@pytest.mark.parametrize("command", ["status", "doctor"])
def test_a_diagnosis_names_the_time(shop, run, command):
    assert "repeat the erasures" not in run(command).out
    shop.call(restore_hold.require_repeat, 5000)
    assert ADVICE in " ".join(run(command).out.split())


@pytest.mark.parametrize(
    ("must_repeat", "typed", "options", "is_confirmed"),
    [
        (True, "\n", (), False),
        (True, "y\n", (), True),
        (True, "", ("--yes",), True),
        (True, None, (), True),  # no terminal
        (False, "", (), True),
    ],
)
def test_a_terminal_asks_first(shop, run, monkeypatch, must_repeat, typed, options, is_confirmed):
    if must_repeat:
        shop.call(restore_hold.require_repeat, 5000)
    monkeypatch.setattr(sys, "stdin", io.StringIO(typed))
    monkeypatch.setattr(sys.stdin, "isatty", lambda: typed is not None)
    result = run("confirm-restore", *options)
    assert (ADVICE in "".join(result.err)) == must_repeat
    assert (result.code == SUCCESS) == is_confirmed
    assert shop.read(restore_hold.is_held) != is_confirmed
