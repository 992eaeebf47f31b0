"""The process that parses mail: its life cycle and its limits."""

import asyncio
import contextlib
import os
import signal
import subprocess
import sys
from pathlib import Path

import pytest
from msgspec.structs import replace

from tests.features.email.reading.mails import LINK, PNG, file, mail, multipart, part
from tests.support.client import until
from tests.support.linux import require_linux
from zmqchat.config.environment import KEYS_VARIABLE, SECRET_VARIABLES
from zmqchat.features.email.reading import limits, worker
from zmqchat.features.email.reading.mail import MailProblem, ReplyContext
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.features.email.reading.worker import MailParser

pytestmark = pytest.mark.long

EXPENSIVE = mail("%41 " * 2_000_000)


@contextlib.asynccontextmanager
async def open_parser():
    parser = MailParser()
    try:
        yield parser
    finally:
        await parser.close()


async def test_one_process_parses_all_mails_and_ends_when_idle(monkeypatch):
    require_linux()
    async with open_parser() as parser:
        raws = [
            mail(multipart("mixed", part(f"{number} 4111 1111 1111 1111 {LINK}"), file(PNG, "a/b")))
            for number in range(3)
        ]
        assert parser.pid is None
        parsed = await asyncio.gather(*(parser.parse(raw, mask_cards=True) for raw in raws))
        assert parsed == [parse_mail(raw, mask_cards=True) for raw in raws]
        pid = parser.pid
        monkeypatch.setattr(worker, "IDLE_S", 0)
        await parser.parse(mail())
        assert parser.pid == pid
        await until("the worker ends", lambda: not Path(f"/proc/{pid}").exists(), lambda: pid)
        assert (await parser.parse(mail())).text == "Where is my tent?"


@pytest.mark.parametrize(("limit", "value"), [("MAX_PARSE_S", 0.1), ("MAX_WORKER_BYTES", 2**20)])
async def test_a_mail_beyond_the_time_or_memory_blocks_nothing(monkeypatch, limit, value):
    async with open_parser() as parser:
        with monkeypatch.context() as patch:
            patch.setattr(limits, limit, value)
            assert (await parser.parse(EXPENSIVE)).problem is MailProblem.TOO_COMPLEX
        assert (await parser.parse(mail())).problem is None


async def test_a_mail_that_was_too_large_to_fetch_has_its_headers():
    async with open_parser() as parser:
        parsed = await parser.parse(mail(""), size=limits.MAX_MAIL_BYTES + 1)
        assert (parsed.problem, parsed.subject) == (MailProblem.TOO_LARGE, "My order")
        assert await parser.parse(mail("x" * limits.MAX_MAIL_BYTES)) == parsed


async def test_a_killed_worker_is_not_the_fault_of_the_mail():
    async with open_parser() as parser:
        await parser.parse(mail())
        os.kill(parser.pid, signal.SIGKILL)
        assert (await parser.parse(mail())).problem is None


async def test_a_frozen_worker_is_replaced_and_the_mail_can_be_retried(monkeypatch):
    async with open_parser() as parser:
        await parser.parse(mail())
        os.kill(parser.pid, signal.SIGSTOP)
        with monkeypatch.context() as patch:
            patch.setattr(worker, "_STALLED_S", 0.05)
            with pytest.raises(OSError, match="does not respond"):
                await parser.parse(mail("first"))
        assert (await parser.parse(mail("second"))).text == "second"


async def test_the_worker_inherits_no_secrets(monkeypatch):
    require_linux()
    for name in (*SECRET_VARIABLES, KEYS_VARIABLE, "HTTPS_PROXY", "BACKUP_TOKEN"):
        monkeypatch.setenv(name, "hunter2")
    async with open_parser() as parser:
        await parser.parse(mail())
        environment = await asyncio.to_thread(Path(f"/proc/{parser.pid}/environ").read_bytes)
    leaked = [entry for entry in environment.split(b"\0") if b"hunter2" in entry]
    assert not leaked


async def test_a_worker_that_cannot_start_is_not_the_fault_of_the_mail(monkeypatch):
    async with open_parser() as parser:
        monkeypatch.setattr(worker, "_MODULE", "no_such_module")
        with pytest.raises(OSError, match="did not start"):
            await parser.parse(mail())


async def test_a_reply_is_folded_again_with_the_texts_that_we_sent(monkeypatch):
    sent = "Your tent left our warehouse this morning."
    reply = parse_mail(mail(f"Thanks!\n\n{sent}"))
    forward = parse_mail(mail(reply.body, Subject="Fwd: My order"))
    context = ReplyContext([sent], sent)
    async with open_parser() as parser:
        with monkeypatch.context() as patch:
            patch.setattr(worker, "_MODULE", "no_such_module")
            assert await parser.fold_again(reply, context) == reply
        folded = replace(reply, text="Thanks!", folded=sent, words="Thanks!")
        assert await parser.fold_again(reply, context) == folded
        assert await parser.fold_again(forward, context) == forward


@pytest.mark.long
async def test_a_large_mail_fits_into_the_memory():
    require_linux()
    async with open_parser() as parser:
        content = PNG + os.urandom(25 * 10**6)
        parsed = await parser.parse(
            mail(multipart("mixed", part("Hi"), file(content, "image/png")))
        )
        assert parsed.attachments[0].content == content
        status = await asyncio.to_thread(Path(f"/proc/{parser.pid}/status").read_text)
        assert int(status.partition("VmHWM:")[2].split()[0]) * 1024 < 140 * 10**6


def test_a_node_does_not_load_the_parser():
    code = (
        f"import sys, {worker.__name__}; assert not {{'webencodings', 'lxml'}} & {{*sys.modules}}"
    )
    subprocess.run([sys.executable, "-c", code], check=True)
