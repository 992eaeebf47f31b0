"""What becomes of a large answer, and of others, while a mail server is slow to read it."""

import asyncio
import contextlib
import socket

import pytest

from tests.features.email.answers.shop import open_shop
from tests.support.client import until
from zmqchat.outbound import gate
from zmqchat.outbound.mail import gateway, smtp
from zmqchat.outbound.mail.smtp_client import SmtpClient
from zmqchat.store.messages.file_budget import MAX_HELD_BYTES
from zmqchat.store.outbound import event_queue

pytestmark = pytest.mark.long

END = b"\r\n.\r\n"


class SlowServer:
    """Stops reading at the start of a file, until it gets a word in ``next_steps``."""

    def __init__(self):
        self.next_steps = asyncio.Queue()
        self.stalled = 0  # e-mails that have reached their file
        self.ended = 0  # of those
        self.mails = []  # only complete ones

    async def serve(self, reader, writer):
        with contextlib.closing(writer), contextlib.suppress(ConnectionError, EOFError):
            writer.write(b"220 hello\r\n")
            while line := await reader.readline():
                if line != b"DATA\r\n":
                    writer.write(b"250 ok\r\n")
                    continue
                writer.write(b"354 go on\r\n")
                if not (reply := await self._read_mail(reader)):
                    return
                writer.write(reply)

    async def _read_mail(self, reader):
        text, step = bytearray(), ""
        try:
            while not text.endswith(END):
                if not (piece := await reader.read(2**16)):
                    return b""
                text += piece
                if not step and b"plan.pdf" in text:
                    self.stalled += 1
                    if (step := await self.next_steps.get()) == "drop":
                        return b""
        finally:
            self.ended += bool(step)
        if step == "refuse":
            return b"552 5.3.4 too large\r\n"
        self.mails.append(text)
        return b"" if step == "drop at the end" else b"250 taken\r\n"

    async def await_stalled(self, count):
        await until(f"{count} e-mails", lambda: self.stalled == count, lambda: self.stalled)


@pytest.fixture
def slow_shop(tmp_path, mail_servers, monkeypatch):
    monkeypatch.setattr(gate, "MAX_PAUSE_S", 0.001)
    monkeypatch.setattr(event_queue, "backoff_ms", lambda _: 1)
    connect = smtp.connect_socket

    async def connect_with_small_buffer(*arguments, **options):
        connection = await connect(*arguments, **options)
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_SNDBUF, 2**15)
        return connection

    monkeypatch.setattr(smtp, "connect_socket", connect_with_small_buffer)

    @contextlib.asynccontextmanager
    async def start():
        server, listener = SlowServer(), socket.create_server(("127.0.0.1", 0))
        listener.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2**15)
        relay = {"smtp_server": f"127.0.0.1:{listener.getsockname()[1]}", "smtp_security": "none"}
        async with await asyncio.start_server(server.serve, sock=listener):
            try:
                async with open_shop(tmp_path, mail_servers, **relay) as shop:
                    yield shop, server
            finally:
                for _ in range(server.stalled):
                    server.next_steps.put_nowait("drop")

    return start


async def answer_with_plan(shop):
    """The file exceeds the buffers on its way."""
    await shop.question()
    await shop.answer(file=await shop.upload("plan.pdf", bytes(2 * 2**20)))
    return shop.customer


@pytest.mark.parametrize(
    ("steps", "state"), [(["drop", "read"], "sent"), (["drop at the end"], "unknown")]
)
async def test_a_lost_connection_is_retried_only_before_the_end(slow_shop, steps, state):
    async with slow_shop() as (shop, server):
        for step in steps:
            server.next_steps.put_nowait(step)
        await answer_with_plan(shop)
        await shop.await_states(state)
        assert (server.stalled, len(server.mails)) == (len(steps), 1)


async def test_a_stalled_connection_is_retried(slow_shop, monkeypatch):
    send_data = SmtpClient.send_data

    async def be_impatient_at_first(client, pieces, timeout_s, before_commit):
        return await send_data(client, pieces, timeout_s if server.stalled else 0.2, before_commit)

    monkeypatch.setattr(SmtpClient, "send_data", be_impatient_at_first)
    async with slow_shop() as (shop, server):
        await answer_with_plan(shop)
        await server.await_stalled(2)
        for _ in range(2):
            server.next_steps.put_nowait("read")
        await shop.await_states("sent")
        await until("both ends", lambda: server.ended == 2, lambda: server.ended)
        assert len(server.mails) == 1


async def test_an_attempt_that_ends_without_a_result_is_retried(slow_shop):
    """A node that stops cancels its attempts. Like a crash, that stores nothing."""
    async with slow_shop() as (shop, server):
        await answer_with_plan(shop)
        await server.await_stalled(1)
        (attempt,) = (t for one in shop.services.outbound.senders for t in one._in_flight.values())
        attempt.cancel()
        for _ in range(2):
            server.next_steps.put_nowait("read")
        await shop.await_states("sent")
        await until("both ends", lambda: server.ended == 2, lambda: server.ended)
        assert len(server.mails) == 1


async def test_an_answer_that_is_withdrawn_halfway_does_not_arrive(slow_shop):
    async with slow_shop() as (shop, server):
        await answer_with_plan(shop)
        await server.await_stalled(1)
        await shop.call("messages/2", {"act": "withdraw"})
        server.next_steps.put_nowait("read")
        await until("the end", lambda: server.ended, lambda: server.stalled)
        assert server.mails == []


async def test_an_answer_that_is_withdrawn_earlier_does_not_reach_the_server(slow_shop):
    async with slow_shop() as (shop, server):
        budget = shop.store.file_budget
        async with budget.reserve(MAX_HELD_BYTES):
            await answer_with_plan(shop)
            await until("the answer to wait", lambda: budget.waiting, lambda: budget.held)
            await shop.call("messages/2", {"act": "withdraw"})
        await shop.answer()
        await until("an e-mail", lambda: server.mails or server.stalled, lambda: budget.held)
        assert (server.stalled, len(server.mails)) == (0, 1)


@pytest.mark.parametrize("failure", [None, "refuse", "drop at the end"])
async def test_a_small_answer_passes_large_ones(slow_shop, mail_servers, failure):
    async with slow_shop() as (shop, server):
        if failure:
            server.next_steps.put_nowait(failure)
            await answer_with_plan(shop)
            await shop.await_states("failed too_large" if failure == "refuse" else "unknown")
        large = []
        for _ in range(gateway.MAX_CONNECTIONS):
            shop.ann = mail_servers.account()
            large.append(await answer_with_plan(shop))
        await until("a transfer", lambda: server.stalled > bool(failure), lambda: server.stalled)
        shop.ann = mail_servers.account()
        await shop.question()
        await shop.answer()
        await shop.await_states("sent")
        for _ in large:
            server.next_steps.put_nowait("read")
        for shop.customer in large:
            await shop.await_states("sent")


async def test_a_mail_that_is_too_large_does_not_pause_the_others(slow_shop):
    async with slow_shop() as (shop, server):
        server.next_steps.put_nowait("refuse")
        await answer_with_plan(shop)
        await shop.await_states("failed too_large")
        await shop.answer()
        await shop.await_states("failed too_large", "sent")
        assert shop.services.outbound.mailer.gateway.for_mailbox("support").gate.recoveries == 0
