"""`restore-files` beside a running chat and its backups."""

import asyncio
import json
import os
import signal
import subprocess
from pathlib import Path

import pytest

from tests.cli import moved_files
from tests.cli.moved_files import ONCE, RESTIC, URL, configure, damage, succeed, wrap_restic
from tests.features.email.answers.shop import inbox, open_shop
from tests.support.backups.files import add_files, read_hashes
from tests.support.processes import ZMQCHAT, Process, wait_until
from zmqchat.cli.common import load_config
from zmqchat.cli.server import backups, refill_lock
from zmqchat.outbound import event_sender
from zmqchat.outbound.mail.mailer import Mailer
from zmqchat.store.db.transactions import open_database
from zmqchat.store.jobs import restore_hold
from zmqchat.store.objects import pointers, refill_state

REFILL = ("daily-backup", "restore-files")
pytestmark = [pytest.mark.long, pytest.mark.usefixtures("run", "offsite")]
hashes, offsite = moved_files.hashes, moved_files.offsite


def empty(bucket):
    for name, _ in list(bucket.list_objects()):
        bucket.delete(name)


def is_unfinished(url=URL):
    with open_database(url) as transactions:
        return refill_state.is_unfinished(transactions.database)


async def test_an_answer_waits_through_a_killed_refill(
    run, tmp_path, mail_servers, garage, monkeypatch
):
    is_restored, read = asyncio.Event(), Mailer.read_attachments

    async def read_once_restored(*arguments):
        await is_restored.wait()
        return await read(*arguments)

    monkeypatch.setattr(Mailer, "read_attachments", read_once_restored)
    for verdict in event_sender.MAX_DELAYS_MS:  # retry soon, however long the commands take
        monkeypatch.setitem(event_sender.MAX_DELAYS_MS, verdict, event_sender.MIN_DELAY_MS)
    async with open_shop(tmp_path, mail_servers, {"files": garage.config.files}) as shop:
        configure(files=garage.files, database=(url := shop.here.database))
        await shop.question()
        await shop.answer(file=await shop.upload("bill.pdf", b"%PDF-1.4"))
        await asyncio.to_thread(add_files, url, [5] * 9)  # five batches, with the bill in the first
        expected = read_hashes(url)
        await garage.move(url)
        await asyncio.to_thread(succeed, run, *ONCE)
        await shop.store.write(restore_hold.begin)
        empty(garage.bucket)

        os.mkfifo("stalled")
        # The fifth download never ends.
        path = wrap_restic(
            '[ "$1" = restore ] && echo >> calls && [ $(wc -l < calls) = 5 ] &&'
            " touch waiting && read _ < stalled"
        )
        variables = {**os.environ, "PATH": path}
        with Process(tmp_path / "log", (*ZMQCHAT, *REFILL), env=variables, cwd=tmp_path) as refill:
            try:
                await asyncio.to_thread(
                    wait_until,
                    Path("waiting").exists,
                    "the last batch",
                    state=lambda: refill.output,
                )
                with open_database(url) as transactions:
                    names = [one.name for one in pointers.list_pointers(transactions.database)]
                assert set(dict(garage.bucket.list_objects())) == set(names[2:])
                assert "confirmed" in await asyncio.to_thread(succeed, run, "confirm-restore")
                is_restored.set()
                await shop.await_states("queued file_unavailable")
                night = await asyncio.to_thread(run, *ONCE)
                assert "disk: the backup is complete and intact" in night.out, night.err
            finally:
                os.killpg(refill.pid, signal.SIGKILL)
                refill.wait()

        assert is_unfinished(url)
        assert "2 of 10 added" in await asyncio.to_thread(succeed, run, *REFILL)
        assert not is_unfinished(url)
        assert read_hashes(url, garage.bucket) == expected
        await shop.await_states("sent")
        (mail,) = await inbox(shop.ann)
        assert [one.get_content() for one in mail.iter_attachments()] == [b"%PDF-1.4"]


@pytest.mark.usefixtures("hashes")
def test_nothing_is_pruned_until_a_refill_is_abandoned(run, monkeypatch):
    def count_after_a_night():
        succeed(run, *ONCE)
        return len(run("daily-backup", "list", "--offsite").out.splitlines())

    monkeypatch.setattr(backups.ExpiryDates, "is_expired", lambda *_: True)
    refill_lock.announce(config := load_config(Path("nodes.yaml")))  # as from another machine
    assert [count_after_a_night() for _ in range(4)] == [1, 2, 3, 4]
    assert "being refilled" in run("files", "prune", "--unused-for", "90d").err[-1]

    monkeypatch.setattr(refill_state, "RUNNING_MS", 0)
    (leftover := Path("daily/refill/staging")).mkdir(parents=True)
    with backups.locked(leftover.parent):
        assert not refill_lock.make_way_for_pruning(config, Path("daily"))
    assert leftover.exists()
    assert count_after_a_night() == backups.SPARED_COUNT + 1
    assert not leftover.exists()
    assert "refill is unfinished" in run("files", "status", "--json").out


@pytest.mark.usefixtures("hashes")
def test_files_are_lost_only_once_every_backup_was_read(run, garage, monkeypatch):
    succeed(run, *ONCE)
    add_files(URL, [5])
    asyncio.run(garage.move(URL))
    empty(garage.bucket)
    with monkeypatch.context() as patch:
        patch.setenv("PATH", wrap_restic('[ "$1" = restore ] && exit 1'))
        assert "the refill is unfinished" in run(*REFILL).err[-1]
    assert is_unfinished()
    succeed(run, "backup", "--without-moved-files", "meanwhile")
    assert "lacks 1 of 4 moved files; they cannot be read" in run(*REFILL).err[-1]
    assert not is_unfinished()
    succeed(run, "restore", "meanwhile")
    assert not is_unfinished()


def read_offsite(*arguments):
    command = [RESTIC, "--no-cache", "--repo=disk", "--json", *arguments]
    variables = {"RESTIC_PASSWORD": os.environ["ZMQCHAT_RECOVERY_KEY"]}
    return json.loads(
        subprocess.run(command, env=variables, check=True, capture_output=True).stdout
    )


def find_pack(blob_id):
    indexes = (read_offsite("cat", "index", one.name) for one in Path("disk/index").iterdir())
    packs = (pack for index in indexes for pack in index["packs"])
    name = next(one["id"] for one in packs if any(blob["id"] == blob_id for blob in one["blobs"]))
    return Path("disk/data", name[:2], name)


@pytest.mark.parametrize("part", ["snapshot", "tree"])
def test_the_files_of_an_unreadable_batch_are_not_lost(run, garage, hashes, part):
    succeed(run, *ONCE)
    batch = read_offsite("snapshots", "--tag=zmqchat-objects")[0]
    file = find_pack(batch["tree"]) if part == "tree" else Path("disk/snapshots", batch["id"])
    content = damage(file)
    empty(garage.bucket)
    result = run(*REFILL)
    assert f"restic skipped the snapshot {batch['id'][:8]}" in "".join(result.err)
    assert "lacks 2 of 3 moved files; a backup could not be read" in result.err[-1]
    assert is_unfinished()

    file.write_bytes(content)
    succeed(run, *REFILL)
    assert read_hashes(URL, garage.bucket) == hashes
    damage(file)
    assert "2 of 3 added" in run(*ONCE).out


@pytest.mark.usefixtures("hashes")
def test_a_long_refill_keeps_announcing_itself(monkeypatch):
    monkeypatch.setattr(refill_lock, "RENEW_S", 0.01)
    config = load_config(Path("nodes.yaml"))
    with refill_lock.refilling(config, Path("daily")):
        with open_database(URL) as transactions:
            refill_state.clear(transactions)
        wait_until(is_unfinished, "a renewal", state=is_unfinished)
    assert not is_unfinished()


@pytest.mark.usefixtures("hashes")
def test_an_interrupted_refill_says_how_to_continue(capsys):
    config = load_config(Path("nodes.yaml"))
    with pytest.raises(KeyboardInterrupt), refill_lock.refilling(config, Path("daily")):
        raise KeyboardInterrupt
    assert "run restore-files" in capsys.readouterr().err
    assert is_unfinished()
