"""An import that is killed and repeated ends with the same data as one that ran through."""

import json
import random
import signal
import zipfile
from collections import defaultdict

import pytest

from tests.features.importing.runs.inputs import run_import, start_import
from tests.store.stores import TempSqlite
from tests.support.processes import wait_until
from tests.support.template_database import copy_template
from zmqchat.protocol.client_events import iso_time

SEED = 1
KILLS = 5
LONG_CONVERSATION = 8000  # needs several transactions
IMPORT = ("archive", "old.zip")


def _of_customers(table, columns, join=""):
    tables = f"{table} t JOIN conversation c ON c.id = t.conversation_id"
    return f"SELECT c.customer, {columns} FROM {tables} {join}"


QUERIES = (
    "SELECT name, role, display_name, disabled_at IS NULL FROM user",
    "SELECT customer, last_seq, is_done, waiting_since, desk_read_seq FROM conversation",
    "SELECT name FROM label",
    "SELECT COUNT(*) FROM import_key",
    _of_customers("message", "t.seq, t.author, t.msg, t.create_time, t.file IS NULL"),
    _of_customers(
        "message",
        "t.seq, f.name, k.data",
        "JOIN file f ON f.message = t.id JOIN file_chunk k ON k.file_id = f.id",
    ),
    _of_customers("case_entry", "t.seq, t.kind, t.author, t.msg, t.create_time"),
    _of_customers("ended_wait", "t.since, t.ended_at, t.agent"),
    _of_customers("topic", "t.first_seq, t.started_at, t.ended_at"),
    _of_customers("topic", "t.first_seq", "JOIN topic_label l ON l.topic_id = t.id"),
)


def make_records(name, length, rng):
    """Yield one customer's records with their datasets."""

    def at(seq):
        return iso_time(1_500_000_000_000 + seq * 60_000)

    is_done = rng.random() < 0.7
    yield "conversations", {"done": is_done}
    for seq in range(1, length + 1):
        key = f"{name}-{seq}"
        record = {"id": key, "seq": seq, "msg": f"text {key}", "createTime": at(seq)}
        file = {"id": rng.randbytes(16).hex(), "name": "order.txt"} if rng.random() < 0.01 else None
        yield "messages", record | {"author": rng.choice([name, name, "anna", "sam"]), "file": file}
        if rng.random() < 0.05:
            yield "entries", record | {"kind": "note", "author": "anna"}
        if seq % 40 == 1:
            end = at(min(seq + 39, length)) if is_done or seq + 39 < length else None
            yield (
                "topics",
                {
                    "id": key,
                    "firstSeq": seq,
                    "startedAt": at(seq),
                    "endedAt": end,
                    "labels": ["refund"],
                },
            )


def write_archive(path, lengths, rng):
    datasets = defaultdict(list)
    for name, length in lengths.items():
        for dataset, record in make_records(name, length, rng):
            datasets[dataset].append(record | {"conversation": name})
    with zipfile.ZipFile(path, "w") as archive:
        archive.writestr("manifest.json", json.dumps({"formatVersion": 1}))
        for dataset, records in datasets.items():
            archive.writestr(f"{dataset}.jsonl", "\n".join(map(json.dumps, records)))
        for message in datasets["messages"]:
            if file := message["file"]:
                archive.writestr(f"files/{file['id']}.txt", message["msg"])


def kill_after(folder, db, messages):
    """Kill an import once that many messages are stored; return False if it finished first."""

    def is_due():
        return (
            command.returncode is not None
            or db.run("SELECT COUNT(*) FROM message")[0][0] > messages
        )

    messages = max(messages, db.run("SELECT COUNT(*) FROM message")[0][0])
    with start_import(folder, *IMPORT, db=db) as command:
        wait_until(is_due, f"{messages} messages", state=lambda: command.output_tail, every_s=0.03)
        command.kill()
    assert command.returncode in (0, -signal.SIGKILL), command.output_tail
    return command.returncode != 0


@pytest.mark.long
def test_a_killed_and_repeated_import_equals_an_undisturbed_one(tmp_path, db):
    rng = random.Random(SEED)
    lengths = {f"c{number:02}": rng.randint(1, 90) for number in range(60)}
    lengths |= {"c20": LONG_CONVERSATION, "c40": 1500}
    write_archive(tmp_path / "old.zip", lengths, rng)
    (tmp_path / "undisturbed").mkdir()
    undisturbed = TempSqlite(tmp_path / "undisturbed")
    copy_template(undisturbed.path)
    run_import(tmp_path, *IMPORT, db=undisturbed)

    kills = 0
    for messages in sorted(rng.sample(range(sum(lengths.values())), KILLS)):
        kills += kill_after(tmp_path, db, messages)
        counts = db.run(_of_customers("message", "c.last_seq, COUNT(*)", "GROUP BY 1, 2"))
        for name, last_seq, count in counts:
            assert last_seq == count == lengths[name] or lengths[name] == LONG_CONVERSATION
    run_import(tmp_path, *IMPORT, db=db)

    assert kills
    assert dict(db.run("SELECT customer, last_seq FROM conversation")) == lengths
    for query in QUERIES:
        expected = sorted(undisturbed.run(query), key=repr)
        assert expected, query
        assert sorted(db.run(query), key=repr) == expected, query
