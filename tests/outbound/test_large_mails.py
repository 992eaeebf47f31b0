"""E-mails are encoded and sent in pieces, and only complete ones arrive."""

import asyncio
import contextlib
import itertools
import random
import tracemalloc

import aiosmtplib
import pytest
from aiosmtpd.smtp import SMTP
from msgspec.structs import replace

from tests.outbound.built_mails import WHOLE, answer, build_and_parse
from tests.support.processes import PATIENCE_S
from zmqchat.outbound.mail.answer_mail import AnswerContent, build_answer_email, to_outgoing
from zmqchat.outbound.mail.outgoing_mail import PIECE_BYTES
from zmqchat.outbound.mail.smtp_client import SmtpClient, escape
from zmqchat.protocol.client_events import File

ENDLESS = itertools.repeat(b"x" * 70 + b"\r\n" * 2**15)


def with_file(name, mime="application/pdf"):
    return replace(answer(name), file=File(name, name, mime, 1))


def build(*contents):
    files = {str(number): one for number, one in enumerate(contents)}
    content = AnswerContent([with_file(name) for name in files], files)
    return to_outgoing(build_answer_email(content, **WHOLE), content, WHOLE["to"])


def test_dots_and_line_ends_do_not_depend_on_where_pieces_end():
    for letters in itertools.product(b"a.\r\n", repeat=5):
        text = bytes(letters)
        lines = text.splitlines()
        expected = b"".join(b"." * line.startswith(b".") + line + b"\r\n" for line in lines)
        for first, second in itertools.combinations_with_replacement(range(6), 2):
            pieces = text[:first], text[first:second], text[second:]
            assert b"".join(escape(pieces)) == expected, pieces


def test_files_of_any_size_arrive_under_their_names():
    sizes = 0, 1, 56, 57, 58, PIECE_BYTES - 1, PIECE_BYTES, 2 * PIECE_BYTES + 1
    files = {str(size): random.randbytes(size) for size in sizes}
    mail = build_and_parse(with_file("left out"), *map(with_file, files), attachments=files)
    assert {one.get_filename(): one.get_content() for one in mail.iter_attachments()} == files
    assert not any(part.defects for part in mail.walk())
    outgoing = build(*files.values())
    raw = b"".join(outgoing.pieces())
    assert len(raw) == outgoing.size
    assert max(map(len, raw.partition(b"application/pdf")[2].split(b"\r\n"))) <= 76


@pytest.mark.parametrize(("end", "charset"), [("é".encode(), "utf-8"), (b"a\xc3", None)])
def test_a_character_may_span_two_pieces(end, charset):
    content = b"a" * (PIECE_BYTES - 1) + end
    mail = build_and_parse(with_file("a", "text/plain"), attachments={"a": content})
    assert [part.get_content_charset() for part in mail.iter_attachments()] == [charset]


def test_a_file_is_not_copied():
    content = bytes(2 * 2**20)
    build(b"warm up")
    tracemalloc.start()
    try:
        assert sum(map(len, escape(build(content).pieces()))) > len(content)
        assert tracemalloc.get_traced_memory()[1] < len(content) / 2
    finally:
        tracemalloc.stop()


@contextlib.asynccontextmanager
async def connected_to(server):
    async with server:
        host, port = server.sockets[0].getsockname()
        client = SmtpClient(hostname=host, port=port, local_hostname="shop.example")
        with contextlib.closing(client):
            await client.connect()
            await client.mail("chat@shop.example")
            await client.rcpt("zoe@example.com")
            yield client


class Inbox:
    """A mail server that records the complete mails."""

    def __init__(self):
        self.mails = []

    async def listen(self):
        loop = asyncio.get_running_loop()
        return await loop.create_server(lambda: SMTP(self, hostname="post"), "127.0.0.1", 0)

    async def handle_DATA(self, _server, _session, envelope):  # noqa: N802 - aiosmtpd calls it so
        self.mails.append(envelope.content)
        return "250 taken"


async def test_a_dot_between_pieces_does_not_end_the_mail():
    inbox = Inbox()
    async with connected_to(await inbox.listen()) as client:
        reply = await client.send_data([b"a\r", b"\n", b".", b"\r\n.", b".b"], PATIENCE_S)
        await client.quit()
    assert (reply.message, inbox.mails) == ("taken", [b"a\r\n.\r\n..b\r\n"])


@pytest.mark.parametrize("error", [ValueError, asyncio.CancelledError])
async def test_a_failure_halfway_delivers_nothing(error):
    def pieces():
        yield b"Subject: Half\r\n\r\nThe first half\r\n"
        raise error

    inbox = Inbox()
    async with connected_to(await inbox.listen()) as client:
        with pytest.raises(error):
            await client.send_data(pieces(), PATIENCE_S)
        assert not client.is_connected
    assert inbox.mails == []  # the server has waited for the end of its connection


@pytest.mark.parametrize(
    ("reply", "error", "text"),
    [
        (b"552 5.3.4 too large\r\n", aiosmtplib.SMTPDataError, "5.3.4 too large"),
        (b"250 ok\r\n", aiosmtplib.SMTPServerDisconnected, "before the end"),
        (b"", aiosmtplib.SMTPServerDisconnected, "EOF"),
        (None, TimeoutError, None),
    ],
)
async def test_a_server_ends_the_mail_halfway(reply, error, text):
    has_failed = asyncio.Event()

    async def serve(reader, writer):
        with contextlib.closing(writer), contextlib.suppress(ConnectionError):
            writer.write(b"220 hello\r\n")
            while await reader.readline() != b"DATA\r\n":
                writer.write(b"250 ok\r\n")
            writer.write(b"354 go on\r\n")
            await reader.readline()
            if reply is None:
                await has_failed.wait()
                return
            writer.write(reply)
            writer.write_eof()
            while await reader.read(2**20):
                pass

    async with connected_to(await asyncio.start_server(serve, "127.0.0.1", 0)) as client:
        try:
            with pytest.raises(error, match=text):
                await client.send_data(ENDLESS, 0.2 if reply is None else PATIENCE_S)
        finally:
            has_failed.set()
        assert not client.is_connected
        assert client.may_have_sent == (reply == b"250 ok\r\n")
