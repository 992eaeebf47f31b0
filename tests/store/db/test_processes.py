"""Several processes that share one database."""

import contextlib
import json
import subprocess
import sys
from collections import Counter
from typing import Any

import pytest

from tests.store.db.history_tables import HISTORY_TABLES
from tests.store.stores import TempDatabase, opened
from tests.support.processes import PATIENCE_S
from zmqchat.store.db.migrate import SCRIPTS
from zmqchat.store.messages import conversations

EACH = 400  # messages of a process, in four conversations


def run_together(db: TempDatabase, drafts_of: dict[str, list[Any]]) -> dict[str, list[Any]]:
    """Start a process for each name, let all write at once, and collect their answers."""
    with contextlib.ExitStack() as stack:
        processes = {}
        for name, drafts in drafts_of.items():
            command = [sys.executable, "-m", "tests.store.db.store_process", db.url, name]
            process = subprocess.Popen(
                [*command, json.dumps(drafts)],
                stdin=subprocess.PIPE,
                stdout=subprocess.PIPE,
                text=True,
            )
            stack.enter_context(process)
            stack.callback(process.kill)
            processes[name] = process
        for process in processes.values():
            assert process.stdout is not None
            assert process.stdout.readline() == "ready\n"
        for process in processes.values():
            assert process.stdin is not None
            process.stdin.write("go\n")
            process.stdin.flush()
        answers = {}
        for name, process in processes.items():
            output, _ = process.communicate(timeout=PATIENCE_S)
            assert process.returncode == 0
            answers[name] = json.loads(output)
        return answers


@pytest.mark.long
async def test_concurrent_duplicates_are_stored_once(db: TempDatabase) -> None:
    drafts = [["u1", f"text {n}", f"c{n}"] for n in range(300)]
    answers = run_together(db, {"n1": drafts, "n2": drafts})
    for (one_id, one_seq, one_again), (two_id, two_seq, two_again) in zip(
        answers["n1"], answers["n2"], strict=True
    ):
        assert (one_id, one_seq) == (two_id, two_seq)
        assert {one_again, two_again} == {False, True}
    async with opened(db) as store:
        messages = (await store.read(conversations.read_page, "u1", limit=500)).messages
    assert [message.seq for message in messages] == list(range(1, 301))


@pytest.mark.long
async def test_concurrent_writers_leave_no_seq_gaps(db: TempDatabase) -> None:
    answers = run_together(
        db,
        {
            name: [[f"u{n % 4}", f"{name} {n}", None] for n in range(EACH)]
            for name in ("n1", "n2", "n3")
        },
    )
    ids = Counter(answer[0] for rows in answers.values() for answer in rows)
    assert len(ids) == 3 * EACH
    async with opened(db) as store:
        for conversation in range(4):
            messages = await store.read(conversations.read_range, f"u{conversation}", 1, 10_000)
            assert [message.seq for message in messages] == list(range(1, 3 * EACH // 4 + 1))
            for name in answers:
                own = [message.msg for message in messages if message.msg.startswith(name)]
                assert own == [f"{name} {n}" for n in range(conversation, EACH, 4)]


@pytest.mark.long
def test_concurrent_logins_get_unique_epochs(db: TempDatabase) -> None:
    answers = run_together(db, {name: ["agent"] * EACH for name in ("n1", "n2")})
    assert all(epochs == sorted(epochs) for epochs in answers.values())
    assert sorted(answers["n1"] + answers["n2"]) == list(range(1, 2 * EACH + 1))


@pytest.mark.long
def test_processes_that_start_together_migrate_once(unmigrated_db: TempDatabase) -> None:
    """Three processes open an empty database at once: each script ran once, and all can write."""
    db = unmigrated_db
    answers = run_together(db, {name: [["u1", name, name]] for name in ("n1", "n2", "n3")})
    assert sorted(rows[0][1] for rows in answers.values()) == [1, 2, 3]
    scripts = [name for table in HISTORY_TABLES for (name,) in db.run(f"SELECT name FROM {table}")]
    assert sorted(scripts) == sorted(file.stem for file in SCRIPTS.glob("0*.py"))
    assert sorted(db.run("SELECT number FROM node")) == [(1,), (2,), (3,)]
