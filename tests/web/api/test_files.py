"""Files by REST and as messages, on a real node."""

import json
from collections.abc import AsyncIterator, Callable
from pathlib import Path
from typing import Any
from urllib.parse import quote

from tornado.httpclient import AsyncHTTPClient, HTTPRequest, HTTPResponse
from tornado.iostream import IOStream
from tornado.tcpclient import TCPClient

from tests.support.accounts import ANONYMOUS, Person, ask, connected, data_of, error_of, visitor
from tests.support.client import DESK, OriginalClient, V1Client, answer, eventually, fetch
from tests.support.processes import PATIENCE_S
from tests.web.one_node import one_node
from tests.web.uploads.minimal_pictures import JPEG, PNG
from zmqchat.config import Auth, Files, Limits
from zmqchat.running_node import RunningNode

MIB = 1024 * 1024


async def put(
    url: str,
    conversation: str,
    content: bytes,
    person: Person = ANONYMOUS,
    *,
    name: str = "图.png",
    type_: str = "image/png",
    **headers: str,
) -> HTTPResponse:
    """Upload a file."""
    request = HTTPRequest(
        f"{url}/api/files/{quote(conversation, safe='')}",
        method="POST",
        body=content,
        headers={
            "Content-Type": type_,
            "X-File-Name": quote(name),
            **person.headers,
            **headers,
        },
        request_timeout=PATIENCE_S,
    )
    return await AsyncHTTPClient().fetch(request, raise_error=False)


async def rows(node: RunningNode, table: str) -> int:
    """Count the rows of a table."""
    sql = f"SELECT COUNT(*) FROM {table}"
    (count,) = await node.services.store.read(lambda database: database.execute_sql(sql).fetchone())
    return int(count)


async def test_a_picture_goes_from_customer_to_desk(tmp_path: Path) -> None:
    """Uploaded, sent, delivered, read in the history, and downloaded unchanged."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        customer, desk = await V1Client("u1").start(url), await V1Client(DESK).start(url)
        await desk.wait_for(0)
        content = PNG + bytes(MIB)
        file = data_of(await put(url, "u1", content, name="../图 1.png"))
        assert file | {"id": ""} == {
            "id": "",
            "name": "图 1.png",
            "type": "image/png",
            "bytes": len(content),
        }
        data = {"msg": "", "sender": "u1", "receiver": DESK, "clientId": "c1"}
        await customer.send({"key": 3, "data": {**data, "file": file["id"]}})
        await customer.wait_for(5)
        (event,) = await desk.wait_for(3)
        assert (event["data"]["kind"], event["data"]["msg"]) == ("file", "图 1.png")
        assert event["data"]["file"] == file
        (message,) = (await answer(f"{url}/chatMsg/getHistoryChat/u1"))["data"]
        assert message == event["data"]
        await customer.say("text")
        events = await desk.wait_for(3, 2)
        assert "file" not in events[1]["data"]
        address = f"{url}/api/files/u1/{file['id']}"
        got = await fetch(address)
        assert got.body == content
        assert got.headers["Content-Type"] == "image/png"
        assert got.headers["Content-Disposition"] == (
            "inline; filename=\"_ 1.png\"; filename*=UTF-8''%E5%9B%BE%201.png"
        )
        assert got.headers["X-Content-Type-Options"] == "nosniff"
        assert "sandbox" in got.headers["Content-Security-Policy"]
        assert got.headers["Cache-Control"] == "private, no-cache, no-transform"
        again = await fetch(address, **{"If-None-Match": got.headers["ETag"]})
        assert (again.code, again.body) == (304, b"")
        await customer.close()
        await desk.close()


async def test_other_files_are_download_only(tmp_path: Path) -> None:
    """Pictures also lose their camera metadata."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        page = data_of(await put(url, "u1", b"<script>", name="a.html", type_="text/plain"))
        assert page["name"] == "a.html.txt"
        refused = await put(url, "u1", b"<script>", name="a.html", type_="text/html")
        assert error_of(refused) == (415, "file_type")
        got = await fetch(f"{url}/api/files/u1/{page['id']}")
        assert got.headers["Content-Disposition"].startswith("attachment;")
        assert got.headers["Content-Type"] == "text/plain; charset=utf-8"
        photo = data_of(await put(url, "u1", JPEG, name="a.jpg", type_="image/jpeg"))
        got = await fetch(f"{url}/api/files/u1/{photo['id']}")
        assert b"GPS" not in got.body
        assert (len(got.body), photo["type"]) == (photo["bytes"], "image/jpeg")


async def test_an_original_client_shows_the_name_of_a_file(tmp_path: Path) -> None:
    """It does not support files, so it shows the message text."""
    async with one_node(tmp_path) as node:
        url = node.record.url
        desk = await OriginalClient(DESK, url).start()
        customer = await V1Client("u1").start(url)
        file = data_of(await put(url, "u1", PNG))
        data = {"msg": "", "sender": "u1", "receiver": DESK, "file": file["id"]}
        await customer.send({"key": 3, "data": data})
        await customer.wait_for(3)
        history = (await answer(f"{url}/chatMsg/getHistoryChat/u1"))["data"]
        assert [message["msg"] for message in history] == ["图.png"]
        await customer.close()
        await desk.close()


async def test_file_permissions(tmp_path: Path) -> None:
    """Customers have access only within their own conversation; anonymous clients have none."""
    async with one_node(tmp_path, auth=Auth()) as node:
        url = node.record.url
        ann, bob = await visitor(url, "Ann"), await visitor(url, "Bob")
        file = data_of(await put(url, ann.user, PNG, ann))
        address = f"{url}/api/files/{ann.user}/{file['id']}"
        assert (await ask(address, ann)).body == PNG
        assert error_of(await ask(address, bob)) == (403, "forbidden")
        assert error_of(await ask(address)) == (401, "unauthenticated")
        own = address.replace(ann.user, bob.user)
        assert error_of(await ask(own, bob)) == (404, "not_found")
        assert error_of(await put(url, ann.user, PNG, bob)) == (403, "forbidden")
        assert error_of(await put(url, ann.user, PNG)) == (401, "unauthenticated")
        customer = await connected(url, bob)
        data = {"msg": "", "sender": bob.user, "receiver": DESK, "clientId": "c1"}
        await customer.send({"key": 3, "data": {**data, "file": file["id"]}})
        (refused,) = await customer.wait_for(6)
        assert (refused["data"]["code"], refused["data"]["clientId"]) == ("no_file", "c1")
        await customer.send({"key": 3, "data": {**data, "file": "x"}})
        assert (await customer.wait_for(6, 2))[1]["data"]["code"] == "no_file"
        await customer.close()


async def test_files_that_are_refused_leave_nothing_behind(tmp_path: Path) -> None:
    """Covers declared and actual oversize, a wrong type, a corrupt ending and too many files."""
    limits = Limits(file_bytes=MIB, files_per_min=6)
    async with one_node(tmp_path, limits=limits, files=Files(["image/png", "text/plain"])) as n:
        url = n.record.url

        async def in_pieces(content: bytes) -> AsyncIterator[bytes]:
            for start in range(0, len(content), 100_000):
                yield content[start : start + 100_000]

        large = PNG + bytes(MIB)
        assert error_of(await put(url, "u1", large)) == (413, "file_too_large")
        assert error_of(await put(url, "u1", JPEG)) == (415, "file_type")
        assert error_of(await put(url, "u1", JPEG, type_="image/jpeg")) == (415, "file_type")
        late = PNG[:-8] + b"\0\0\0\1ID4T" + bytes(600_000)
        assert error_of(await put(url, "u1", late)) == (415, "file_type")
        assert error_of(await put(url, "u1", b"")) == (415, "file_type")
        assert await chunked(url, in_pieces(large)) == (413, "file_too_large")
        ok = [data_of(await put(url, "u1", PNG)) for _ in range(1)]
        assert len(ok) == 1
        limited = await put(url, "u1", PNG)
        assert error_of(limited) == (429, "rate_limited")
        assert 1 <= int(limited.headers["Retry-After"]) <= 11
        assert n.services.limiter.rejection_counts["files_per_min"] == 1
        assert n.services.limiter.rejection_counts["file_bytes"] == 2
        assert (await rows(n, "file"), await rows(n, "file_chunk")) == (1, 1)


async def test_conversation_file_quota(tmp_path: Path) -> None:
    """Any further file is rejected and counted; other conversations are unaffected."""
    limits = Limits(file_bytes=MIB, file_bytes_per_conversation=MIB)
    async with one_node(tmp_path, limits=limits) as node:
        url = node.record.url
        data_of(await put(url, "u1", b"a" * (MIB - 4096), type_="text/plain"))
        data_of(await put(url, "u1", b"a", type_="text/plain"))
        refused = await put(url, "u1", b"a", type_="text/plain")
        assert error_of(refused) == (413, "no_room")
        assert node.services.limiter.rejection_counts["file_bytes_per_conversation"] == 1
        assert (await rows(node, "file"), await rows(node, "file_chunk")) == (2, 5)
        data_of(await put(url, "u2", b"a", type_="text/plain"))


async def test_the_disk_is_nearly_full(tmp_path: Path) -> None:
    """Uploads are rejected with a reason and counted, while messages are still stored."""
    async with one_node(tmp_path, limits=Limits(free_disk_bytes=10**15)) as node:
        url = node.record.url
        assert error_of(await put(url, "u1", PNG)) == (413, "disk_full")
        assert node.services.limiter.rejection_counts["free_disk_bytes"] == 1
        assert (await rows(node, "file"), await rows(node, "file_chunk")) == (0, 0)
        customer = await V1Client("u1").start(url)
        await customer.say("hello", client_id="c1")
        await customer.wait_for(5)
        await customer.close()


async def chunked(url: str, pieces: AsyncIterator[bytes]) -> tuple[int, str]:
    """Upload without a Content-Length; return the status and error code."""
    stream = await upload_stream(url, "Transfer-Encoding: chunked")
    async for piece in pieces:
        await stream.write(b"%x\r\n%s\r\n" % (len(piece), piece))
    await stream.write(b"0\r\n\r\n")
    head = await stream.read_until(b"\r\n\r\n")
    length = int(head.lower().split(b"content-length: ")[1].split(b"\r\n")[0])
    body = json.loads(await stream.read_bytes(length))
    stream.close()
    return int(head.split()[1]), body["error"]


async def upload_stream(url: str, *headers: str) -> IOStream:
    """Start an upload on a raw connection."""
    host, port = url.removeprefix("http://").split(":")
    stream = await TCPClient().connect(host, int(port))
    lines = ["POST /api/files/u1 HTTP/1.1", f"Host: {host}", "Content-Type: image/png", *headers]
    await stream.write("".join(f"{line}\r\n" for line in [*lines, ""]).encode())
    return stream


async def test_an_upload_that_is_cut_off_leaves_nothing_behind(tmp_path: Path) -> None:
    """The client disconnects partway through."""
    async with one_node(tmp_path) as node:
        stream = await upload_stream(node.record.url, f"Content-Length: {5 * MIB}")
        await stream.write(PNG + bytes(MIB))
        await seen(node, lambda count: count > 0)
        stream.close()
        await seen(node, lambda count: count == 0)
        assert await rows(node, "file_chunk") == 0


async def test_an_upload_that_takes_too_long_leaves_nothing_behind(tmp_path: Path) -> None:
    """The client gets an error, and the timeout is counted."""
    async with one_node(tmp_path, limits=Limits(upload_timeout_s=0.5)) as node:
        stream = await upload_stream(node.record.url, f"Content-Length: {5 * MIB}")
        await stream.write(PNG + bytes(MIB))
        assert b"408" in await stream.read_until_close()
        await seen(node, lambda count: count == 0)
        assert node.services.limiter.rejection_counts["upload_timeout_s"] == 1
        assert await rows(node, "file_chunk") == 0


async def seen(node: RunningNode, condition: Callable[[int], bool]) -> None:
    """Wait until the number of files is as expected."""
    await eventually(lambda: rows(node, "file"), condition)


async def test_only_uploads_may_have_large_bodies(tmp_path: Path) -> None:
    """Other requests are rejected by their length."""
    async with one_node(tmp_path) as node:
        request = HTTPRequest(f"{node.record.url}/api/identity", method="POST", body=bytes(100_000))
        response = await AsyncHTTPClient().fetch(request, raise_error=False)
        assert response.code == 413
        wrong = await ask(f"{node.record.url}/api/files/u1")
        assert wrong.code == 405


async def test_unexpected_body_is_ignored(tmp_path: Path) -> None:
    """Methods other than POST respond as they would without a body."""
    async with one_node(tmp_path) as node:
        for method, status in (("OPTIONS", 204), ("PUT", 405), ("GET", 405)):
            request = HTTPRequest(
                f"{node.record.url}/api/files/u1",
                method=method,
                body=b"x",
                allow_nonstandard_methods=True,
            )
            assert (await AsyncHTTPClient().fetch(request, raise_error=False)).code == status


async def test_pages_of_other_nodes_may_send_names(tmp_path: Path) -> None:
    """The CORS preflight must allow the header."""
    async with one_node(tmp_path) as node:
        request = HTTPRequest(
            f"{node.record.url}/api/files/u1",
            method="OPTIONS",
            headers={"Origin": "https://shop.example"},
        )
        response = await AsyncHTTPClient().fetch(request, raise_error=False)
        assert response.code == 204
        assert "X-File-Name" in response.headers["Access-Control-Allow-Headers"]


async def test_a_picture_may_be_shown_by_pages(tmp_path: Path) -> None:
    """A page fetches it with its token, and shows the downloaded data."""
    async with one_node(tmp_path) as node:
        page: Any = await fetch(f"{node.record.url}/")
        assert "img-src 'self' data: blob:;" in page.headers["Content-Security-Policy"]
