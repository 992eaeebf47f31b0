"""Posting raw mail."""

import asyncio
import base64
import contextlib
import json
from http.client import HTTPConnection
from urllib.parse import urlencode, urlsplit

import pytest
from tornado.httpclient import AsyncHTTPClient

from tests.features.email.mailboxes.shop import CARD, make_mail, open_shop
from tests.support.accounts import data_of
from tests.support.client import PATIENCE_S, eventually, until
from zmqchat.errors import Refused
from zmqchat.features.email.mailboxes import posted_mail, raw_mail_api
from zmqchat.features.email.reading import limits
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.store.db import key_values
from zmqchat.store.jobs import restore_hold
from zmqchat.store.messages import spooled_bytes
from zmqchat.store.messages.file_budget import MAX_HELD_BYTES
from zmqchat.store.models import MessageTable, fetch_rows

FORM = "application/x-www-form-urlencoded"
MULTIPART = 'multipart/form-data; boundary="f"'


async def add_mailbox(shop):
    await shop.change(address="support@shop.example", provider="forwarding")
    created = await shop.post("/api/mailboxes/support/token")
    return created["url"], f"Bearer {created['token']}"


async def post(url, authorization, body, content_type="message/rfc822"):
    headers = {"Authorization": authorization, "Content-Type": content_type}
    return await AsyncHTTPClient().fetch(
        url, False, method="POST", body=body, headers=headers, request_timeout=PATIENCE_S
    )


async def begin_post(url, authorization, length):
    parts = urlsplit(url)
    reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
    headers = f"Host: {parts.netloc}\r\nAuthorization: {authorization}\r\nContent-Length: {length}"
    writer.write(f"POST {parts.path} HTTP/1.1\r\n{headers}\r\n\r\n".encode())
    return reader, writer


async def status_before_body(url, authorization, length=10**6):
    reader, writer = await begin_post(url, authorization, length)
    with contextlib.closing(writer):
        return int((await reader.readline()).split()[1])


async def test_each_format_gives_the_same_mail(tmp_path, monkeypatch):
    raw = make_mail("Grüße + 100%", padding=200_000)
    part = b'--f\r\nContent-Disposition: form-data; name="%s"\r\n\r\n%s\r\n'
    parts = part % (b"subject", b'; name="body-mime"') + part % (b"body-mime", raw) + b"--f--"
    async with open_shop(tmp_path) as shop:
        url, bearer = await add_mailbox(shop)
        assert data_of(await post(url, bearer, raw)) == {"result": "stored"}
        basic = "Basic " + base64.b64encode(bearer.replace(" ", ":").encode()).decode()
        for content_type, body in {
            FORM: urlencode({"a": "b", "body-mime": raw, "c": "d"}),
            MULTIPART: parts,
            "application/json": json.dumps({"From": "x", "RawEmail": raw.decode()}),
        }.items():
            response = await post(url.removesuffix("mail") + "mime", basic, body, content_type)
            assert data_of(response) == {"result": "duplicate"}
        await shop.expect("Grüße + 100%")
        monkeypatch.setattr(limits, "MAX_MAIL_BYTES", 100_000)
        too_large = make_mail("unread", padding=200_000)
        assert data_of(await post(url, bearer, too_large)) == {"result": "stored"}
        assert "unread" not in await shop.texts()


async def test_a_paused_mailbox_stores_posted_mail(tmp_path):
    """A forwarding service gives up after some hours, and keeps no copy."""
    async with open_shop(tmp_path) as shop:
        url, bearer = await add_mailbox(shop)
        await shop.change(enabled=False)
        assert data_of(await post(url, bearer, make_mail("Hello"))) == {"result": "stored"}
        await shop.expect("Hello")


async def test_posted_mail_is_stored_during_a_restore_hold(tmp_path):
    async with open_shop(tmp_path) as shop:
        url, bearer = await add_mailbox(shop)
        await shop.store.write(restore_hold.begin)
        raw = make_mail("Hello")
        assert data_of(await post(url, bearer, raw)) == {"result": "stored"}
        assert data_of(await post(url, bearer, raw)) == {"result": "duplicate"}
        await shop.expect("Hello")

        ((name,),) = await shop.store.read(fetch_rows, MessageTable.select(MessageTable.author))
        await shop.store.write(privacy.erase, DATA, name, desk="desk")
        assert data_of(await post(url, bearer, raw)) == {"result": "duplicate"}
        assert await shop.texts() == []


async def test_refusals_come_before_the_body(tmp_path):
    async with open_shop(tmp_path) as shop:
        _, replaced = await add_mailbox(shop)
        url, bearer = await add_mailbox(shop)
        assert bearer[7:] not in str(await shop.store.read(key_values.with_prefix, ""))
        for wrong in (replaced, "", "Basic ä", "Basic /w==", "Bearer ä"):
            assert await status_before_body(url, wrong) == 401
        await shop.post("/api/settings/mailbox/sales", changes={"address": "sales@shop.example"})
        assert await status_before_body(url.replace("support", "sales"), bearer) == 401
        assert await status_before_body(url, bearer, posted_mail.MAX_POSTED_BYTES + 1) == 413
        await shop.post(f"{CARD}/delete")
        await shop.change(address="support@shop.example", enabled=False)
        await eventually(lambda: status_before_body(url, bearer), lambda status: status == 401)


async def test_a_client_that_sends_before_it_reads_gets_413(tmp_path, monkeypatch):
    def send(url, body):
        with contextlib.closing(HTTPConnection(url.netloc, timeout=PATIENCE_S)) as connection:
            connection.request("POST", url.path, body, {"Authorization": bearer})
            with connection.getresponse() as response:
                return response.status

    monkeypatch.setattr(raw_mail_api, "MAX_POSTED_BYTES", 200_000)
    async with open_shop(tmp_path) as shop:
        url, bearer = await add_mailbox(shop)
        assert not shop.services.limiter.proxies.trusts("127.0.0.1")
        for body in (bytes(2**24), [bytes(2**24)], [bytes(200_001)]):  # a list is sent in chunks
            assert await asyncio.to_thread(send, urlsplit(url), body) == 413
        posted = shop.services.component(raw_mail_api.PostedBytes)
        await until("the body is released", lambda: not posted.total, lambda: posted)


async def test_all_bodies_share_one_limit(tmp_path, monkeypatch):
    monkeypatch.setattr(raw_mail_api, "MAX_POSTED_BYTES", 200_000)
    async with open_shop(tmp_path) as shop:
        url, bearer = await add_mailbox(shop)
        posted = shop.services.component(raw_mail_api.PostedBytes)
        with contextlib.ExitStack() as stalled:

            async def stall(total):
                _, writer = await begin_post(url, bearer, 200_000)
                stalled.callback(writer.close)
                writer.write(b"x" * 199_990)
                await until("the body is held", lambda: posted.total == total, lambda: posted)

            await stall(199_990)
            assert (await post(url, bearer, make_mail("a", padding=190_000))).code == 200
            await stall(2 * 199_990)
            assert (await post(url, bearer, make_mail("b", padding=70_000))).code == 503
        await until("the body is released", lambda: not posted.total, lambda: posted)
        assert (await post(url, bearer, b"{", "application/json")).code == 400
        assert (posted.total, await shop.texts()) == (0, ["a"])


async def test_a_large_mail_waits_for_memory_only_once_it_has_arrived(tmp_path):
    large = make_mail("large", padding=2 * spooled_bytes.MAX_MEMORY_BYTES)
    async with open_shop(tmp_path) as shop:
        url, bearer = await add_mailbox(shop)
        budget = shop.store.file_budget
        posted = shop.services.component(raw_mail_api.PostedBytes)
        reader, writer = await begin_post(url, bearer, len(large))
        with contextlib.closing(writer):
            writer.write(large[:-1])
            await until("it has arrived", lambda: posted.total == len(large) - 1, lambda: posted)
            assert budget.held == 0
            async with budget.reserve(MAX_HELD_BYTES):
                writer.write(large[-1:])
                await until("it waits", lambda: budget.waiting == 1, lambda: budget.waiting)
                assert (await post(url, bearer, make_mail("small"))).code == 200
                assert await shop.texts() == ["small"]
            assert b" 200 " in await reader.readline()
        assert (await shop.texts(), budget.held) == (["small", "large"], 0)


async def test_a_mail_that_cannot_wait_on_the_disk_is_not_acknowledged(tmp_path, monkeypatch):
    large = make_mail("large", padding=2 * spooled_bytes.MAX_MEMORY_BYTES)
    async with open_shop(tmp_path) as shop:
        url, bearer = await add_mailbox(shop)
        with monkeypatch.context() as patch:
            patch.setattr(raw_mail_api, "get_temporary_folder", lambda _: tmp_path / "missing")
            assert (await post(url, bearer, large)).code == 503
            assert "cannot write a temporary file" in await shop.failure()
            assert (await post(url, bearer, make_mail("small"))).code == 200
        assert data_of(await post(url, bearer, large)) == {"result": "stored"}


def unwrap(content_type, data):
    body = spooled_bytes.SpooledBytes()
    body.write(data)
    posted_mail.unwrap(content_type, body)
    return body.read()


@pytest.mark.parametrize("chunk_bytes", [3, 4, 5])
def test_an_escape_can_span_chunks(monkeypatch, chunk_bytes):
    monkeypatch.setattr(posted_mail, "_CHUNK_BYTES", chunk_bytes)
    raw = bytes(range(256))
    assert unwrap(FORM, urlencode({"body-mime": raw}).encode()) == raw
    text = "".join(f"{'x' * gap}{sign}" for gap in range(12) for sign in '😀ü\\"\n张')
    for is_ascii in (True, False):
        body = json.dumps({"RawEmail": text}, ensure_ascii=is_ascii)
        assert unwrap("application/json", body.encode()) == text.encode()


@pytest.mark.parametrize("value", [b"5", b"null", b'["a"]', b'"\xff"', rb'"\ud83d"', b'"a'])
def test_the_mail_in_json_must_be_a_valid_string(value):
    with pytest.raises(Refused, match="request body"):
        unwrap("application/json", b'{"RawEmail": %b}' % value)


@pytest.mark.parametrize(
    "content_type", [FORM, MULTIPART, "multipart/form-data", "application/json"]
)
def test_a_body_without_a_mail_is_refused(content_type):
    with pytest.raises(Refused, match="expected a mail"):
        unwrap(content_type, b"{}")
