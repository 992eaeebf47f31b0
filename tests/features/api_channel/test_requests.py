"""What a bridge posts, mostly through the Python client."""

import asyncio
import contextlib
import json
from datetime import UTC, datetime, timedelta
from urllib.parse import urlsplit

import pytest

from tests.features.api_channel.bridged import ANN, PDF, bridged
from tests.support.accounts import ask, bearer, data_of, error_of
from tests.support.client import until
from tests.support.messengers.api import MockBridge
from tests.support.messengers.service import Response
from zmqchat.client import (
    Bridge,
    BridgeFile,
    BridgeMessage,
    BridgeUser,
    ErrorCode,
    Refused,
    Unreachable,
)
from zmqchat.config import Limits
from zmqchat.store.db import health

HELLO = {"user": {"id": ANN.id}, "id": "m1", "text": "Hello"}
SMALL_FILES = Limits(file_bytes=1000)


async def test_messages_are_stored_once_and_in_order(tmp_path):
    async with bridged(tmp_path) as shop:
        first = await asyncio.gather(*(shop.as_bridge("messages", HELLO) for _ in range(4)))
        assert sorted(data_of(one)["duplicate"] for one in first) == [False, True, True, True]
        (ann,) = {data_of(one)["conversation"] for one in first}
        assert (await shop.bridge.send(ANN, "m1", "Another text")).duplicate
        await asyncio.gather(*(shop.bridge.send(ANN, letter, letter) for letter in "abcABC"))
        assert await shop.texts(ann) == ["Hello", *"abcABC"]
        assert await shop.question(BridgeUser("USER-1")) != ann
        assert (await shop.status())["lastMessageAt"]


async def test_a_list_is_stored_completely_or_not_at_all(tmp_path):
    messages = [BridgeMessage(ANN, letter, letter) for letter in "baba"]
    with_files = BridgeMessage(ANN, "f", files=(BridgeFile("a.txt", b"a"),) * 6)
    async with bridged(tmp_path) as shop:
        for invalid, cause in (
            ([*messages, BridgeMessage(ANN, "empty")], r"\$\[4\]"),
            (messages * 26, "100"),
            ([with_files] * 2, "10 per request"),
        ):
            with pytest.raises(Refused, match=cause):
                await shop.bridge.send_many(invalid)
        receipts = await shop.bridge.send_many(messages)
        assert [one.duplicate for one in receipts] == [False, False, True, True]
        assert await shop.texts(receipts[-1].conversation) == ["b", "a"]


async def test_files_are_stored_or_named(tmp_path):
    async with bridged(tmp_path) as shop:
        files = [BridgeFile("发票.pdf", PDF), BridgeFile("setup.exe", b"MZ\x90\0\3\0")]
        for _ in range(2):
            ann = (await shop.bridge.send(ANN, "m1", "See", files=files)).conversation
        (file,) = [one["file"] for one in await shop.history(ann) if "file" in one]
        assert file["name"] == "发票.pdf"
        assert (await ask(f"{shop.url}/api/files/{ann}/{file['id']}", shop.person)).body == PDF
        assert "".join(await shop.texts(ann)).count("setup.exe") == 1
        assert shop.messenger.held_bytes.total == 0


def test_a_string_is_not_taken_for_base64():
    with pytest.raises(TypeError, match="content: expected bytes, got str"):
        BridgeFile("a.txt", "text")


async def test_optional_fields_can_be_null(tmp_path):
    user = {"id": ANN.id} | dict.fromkeys(("name", "handle", "language", "email"))
    empty = {"user": user} | dict.fromkeys(("text", "files", "time", "replyTo"))
    file = {"name": "a.txt", "content": "aGk=", "contentType": None}
    body = [empty | {"id": "1", "text": "Hi"}, empty | {"id": "2", "files": [file]}]
    async with bridged(tmp_path) as shop:
        ann = data_of(await shop.as_bridge("messages", body))[0]["conversation"]
        assert await shop.texts(ann) == ["Hi", "a.txt"]


async def test_a_node_without_the_route_is_skipped(tmp_path):
    async with bridged(tmp_path) as shop:
        nodes = [f"{shop.url}/api/older", shop.url]
        async with Bridge.connect(nodes, shop.id, shop.generated["token"]) as bridge:
            assert (await bridge.send(ANN, "m1", "Hello")).conversation


async def test_a_message_is_recorded_in_the_health_record(tmp_path):
    async with bridged(tmp_path) as shop:
        await shop.question()
        store = shop.services.store
        await store.health.flush()
        recorded = [service for service, _ in await store.read(health.read)]
        assert health.ServiceId("messenger", shop.id) in recorded


async def test_the_latest_edit_wins(tmp_path):
    async with bridged(tmp_path) as shop:
        ann = await shop.question()
        await shop.bridge.edit(ANN, "m1", "Newer")
        await shop.bridge.edit(ANN, "m1", "Older", time=datetime.now(UTC) - timedelta(hours=1))
        assert await shop.texts(ann) == ["Newer"]
        await shop.bridge.edit(ANN, "m1", None)
        assert (await shop.history(ann))[0]["withdrawn"]


async def test_errors_name_the_field(tmp_path):
    report = {"answerId": "0" * 32, "state": "read"}
    async with bridged(tmp_path) as shop:
        for name, body, status, cause in (
            ("messages", {"user": {"id": "a"}, "text": "Hi"}, 400, "`id`"),
            ("messages", HELLO | {"id": ""}, 400, "$.id"),
            ("messages", HELLO | {"id": "x" * 256}, 400, "$.id"),
            ("messages", HELLO | {"id": "a\0"}, 400, "id: expected"),
            ("messages", HELLO | {"user": {"id": "a "}}, 400, "user.id"),
            ("messages", HELLO | {"attachments": []}, 400, "attachments"),
            ("messages", HELLO | {"text": " \n"}, 400, "text or files"),
            ("messages", HELLO | {"text": "é" * 32_769}, 413, "text"),
            ("messages", HELLO | {"time": "2026-01-01T10:00:00"}, 400, "$.time"),
            ("messages", HELLO | {"time": "0001-01-01T00:00:00+10:00"}, 400, "time"),
            ("messages", HELLO | {"files": [{"name": "a", "content": "?"}]}, 400, "base64"),
            ("messages", HELLO | {"files": [{"name": "a", "content": ""}] * 11}, 400, "$.files"),
            ("messages", None, 405, "method"),
            ("edits", HELLO, 400, "`time`"),
            ("deliveries", report | {"state": "queued"}, 400, "$.state"),
            ("deliveries", report | {"answerId": "m1"}, 400, "$.answerId"),
            ("deliveries", report | {"reason": "blocked"}, 400, "reason"),
        ):
            response = await shop.as_bridge(name, body)
            assert response.code == status, cause
            assert cause in json.loads(response.body)["msg"]
        odd = HELLO | {"text": "cut \ud83d", "time": "9999-12-31T23:59:59-10:00"}
        ann = data_of(await shop.as_bridge("messages", odd))["conversation"]
        assert await shop.texts(ann) == ["cut ?"]


async def test_a_token_acts_only_for_its_channel(tmp_path):
    async with bridged(tmp_path) as shop:
        ann = await shop.question()
        await shop.answer(ann, "Hi")
        await shop.wait_for_states(ann, "sent")
        token = (await shop.add("api", shop.mock.options, id="other"))["generated"]["token"]
        for wrong in (token, "é", shop.generated["secret"]):
            assert (await shop.as_bridge("messages", HELLO, wrong)).code == 401
        for path in (f"/chatMsg/getHistoryChat/{ann}", "/api/messengers"):
            assert (await ask(shop.url + path, bearer("", shop.generated["token"]))).code == 401
        async with Bridge.connect(shop.url, "other", token) as other:
            assert (await other.send(ANN, "m1", "Other")).conversation != ann
            await other.edit(ANN, "m1", None)
            await other.report(shop.mock.events[0]["answerId"], "failed")
        assert await shop.texts(ann) == ["Hello", "Hi"]
        await shop.wait_for_states(ann, "sent")


async def test_pausing_and_a_new_token(tmp_path):
    async with bridged(tmp_path) as shop:
        await shop.save(enabled=False)
        waiting = asyncio.create_task(shop.question())
        assert (await shop.as_bridge("messages", HELLO, "wrong")).code == 401
        async with Bridge.connect(shop.url, "shop", shop.generated["token"], retry_s=0) as hasty:
            with pytest.raises(Unreachable, match="paused"):
                await hasty.send(ANN, "m2", "Lost")
        await shop.save(enabled=True)
        assert await shop.texts(await waiting) == ["Hello"]
        await shop.save(renew=["token"])
        with pytest.raises(Refused, match="token"):
            await shop.bridge.send(ANN, "m2", files=[BridgeFile("a.pdf", PDF * 10)])
        assert (await shop.as_bridge("messages", HELLO)).code == 200


async def test_the_client_skips_a_broken_node_but_does_not_retry_a_large_body(tmp_path):
    async with bridged(tmp_path, limits=SMALL_FILES) as shop:
        with MockBridge() as proxy:
            urls, token = [proxy.url, shop.url], shop.generated["token"]
            async with Bridge.connect(urls, "shop", token) as bridge:
                proxy.outage = Response(b"<html>", 413)
                with pytest.raises(Refused, match="proxy"):
                    await bridge.send(ANN, "m1", "Hello")
                proxy.outage = Response(b"<html>", 502)
                with pytest.raises(Refused) as raised:
                    await bridge.send(ANN, "m1", files=[BridgeFile("a.pdf", PDF * 10)])
                assert raised.value.code is ErrorCode.MESSAGE_TOO_LARGE
                assert not (await bridge.send(ANN, "m1", "Hello")).duplicate


async def test_only_a_valid_token_is_exempt_from_the_rate_limit(tmp_path):
    async with bridged(tmp_path) as shop:
        limiter = shop.services.limiter.requests

        def refuse(_request):
            raise Refused(ErrorCode.RATE_LIMITED)

        limiter.check_request = refuse
        assert (await shop.as_bridge("messages", HELLO)).code == 200
        assert (await shop.as_bridge("messages", HELLO, "wrong")).code == 429


@contextlib.asynccontextmanager
async def unfinished_upload(shop, size):
    url = urlsplit(shop.url)
    _, writer = await asyncio.open_connection(url.hostname, url.port)
    head = (
        f"POST /api/messengers/shop/messages HTTP/1.1\r\nHost: {url.netloc}\r\n"
        f"Authorization: Bearer {shop.generated['token']}\r\nContent-Length: {size + 1}\r\n\r\n"
    )
    with contextlib.closing(writer):
        writer.write(head.encode() + b" " * size)
        yield


async def test_memory_for_uploads_is_bounded_and_released(tmp_path):
    large = HELLO | {"id": "m2", "text": "é" * 30_000}
    async with bridged(tmp_path, limits=SMALL_FILES) as shop:
        held = shop.messenger.held_bytes
        async with contextlib.AsyncExitStack() as uploads:
            for _ in range(4):
                await uploads.enter_async_context(unfinished_upload(shop, 200_000))
            await until("four bodies", lambda: held.total == 800_000, lambda: held)
            assert error_of(await shop.as_bridge("messages", large)) == (503, "busy")
            assert await shop.question()
        await until("no bodies", lambda: held.total == 0, lambda: held)
        assert (await shop.as_bridge("messages", large)).code == 200
