"""The client of ``files.store``: its errors, and where its requests go."""

import asyncio
import contextlib
import io
import os
import ssl
import sys

import pytest
from msgspec.structs import replace

from tests.outbound.proxy import Proxy
from tests.support.certificates import make_certificates
from tests.support.ports import free_ports
from zmqchat.config import Config
from zmqchat.config.sections.data import STORE_VARIABLES, BucketAddress, Files
from zmqchat.config.sections.outbound import OutgoingProxy
from zmqchat.errors import ConfigError
from zmqchat.store.objects import bucket as bucket_module
from zmqchat.store.objects import connection
from zmqchat.store.objects.bucket import open_bucket
from zmqchat.store.objects.sealing import (
    CHUNK_BYTES,
    BucketUnavailableError,
    ObjectDamagedError,
    ObjectMissingError,
    Pointer,
    seal,
)

KEY_ID, SECRET = STORE_VARIABLES
CREDENTIALS = {KEY_ID: "id", SECRET: "secret"}


@pytest.fixture(autouse=True)
def _no_retries(monkeypatch):
    monkeypatch.setattr(connection, "RETRIES", 0)


def configure(**files):
    return Config(nodes=[], files=Files(**files))


async def test_ranges_and_lost_objects(garage):
    bucket, chunks = garage.bucket, [os.urandom(CHUNK_BYTES), b"end"]
    pointer = Pointer.generate(CHUNK_BYTES + 3)
    sealed = b"".join(seal(pointer, *numbered) for numbered in enumerate(chunks))
    await bucket.check()
    bucket.upload(pointer.name, sealed)
    assert list(bucket.list_objects()) == [(pointer.name, pointer.object_bytes)]
    assert list(bucket.read_all(pointer)) == chunks
    assert await bucket.fetch(pointer, 1, 4) == [b"end"]
    assert await bucket.fetch(pointer, 2) == []
    bucket.download(pointer.name, copy := io.BytesIO())
    assert copy.getvalue() == sealed
    for damaged in (sealed[:-1], sealed[:100], b"", sealed[::-1]):
        bucket.upload(pointer.name, damaged)
        with pytest.raises(ObjectDamagedError):
            await bucket.fetch(pointer, 1)
    bucket.delete(pointer.name)
    bucket.delete(pointer.name)
    with pytest.raises(ObjectMissingError):
        await bucket.fetch(pointer, 0)


async def test_a_wrong_setting_is_named_and_is_no_lost_object(garage):
    store = garage.bucket.address
    for files, variables, cause in (
        ({"store": store.replace("/shop/", "/other/")}, {}, "the bucket does not exist"),
        ({"store": f"s3:http://127.0.0.1:{free_ports(1)[0]}/shop"}, {}, "connection refused"),
        ({"store_region": "moon"}, {}, "files.store_region"),
        ({}, {KEY_ID: "wrong"}, "access denied"),
        ({}, {SECRET: "wrong"}, "access denied"),
    ):
        bucket = open_bucket(configure(**garage.files | files), garage.variables | variables)
        with pytest.raises(BucketUnavailableError, match=cause):
            await bucket.check()
        with pytest.raises(BucketUnavailableError, match=cause):
            bucket.read(Pointer.generate(1), 0)


async def test_a_frozen_server_is_a_timeout(garage, monkeypatch):
    monkeypatch.setattr(bucket_module, "READ_TIMEOUT_S", 0.1)
    with garage.frozen(), pytest.raises(BucketUnavailableError, match="timeout"):
        await garage.bucket.fetch(Pointer.generate(1), 0)


async def test_the_variables_of_other_programs_are_ignored(monkeypatch):
    async with Proxy(0).serving() as server, Proxy(0).serving() as other:
        server.statuses, other.statuses = [403], [403]
        for name in ("ENDPOINT_URL", "ENDPOINT_URL_S3", "METADATA_ENDPOINT", "PROXY_URL"):
            monkeypatch.setenv(f"AWS_{name}", other.url)
        for name in ("HTTP_PROXY", "ALL_PROXY"):
            monkeypatch.setenv(name, other.url)
        for name in ("NO_PROXY", "no_proxy"):
            monkeypatch.delenv(name, raising=False)
        for name in ("ACCESS_KEY_ID", "SECRET_ACCESS_KEY", "SESSION_TOKEN", "REGION"):
            monkeypatch.setenv(f"AWS_{name}", "foreign")
        config = configure(store=f"s3:{server.url}/shop")
        with pytest.raises(ConfigError, match=f"{KEY_ID}: missing"):
            open_bucket(config)
        with pytest.raises(BucketUnavailableError, match="access denied"):
            await open_bucket(config, CREDENTIALS).fetch(Pointer.generate(1), 0)
    (request,) = server.requests
    assert request.startswith("GET /shop/")
    assert "Credential=id/" in request
    assert "foreign" not in request
    assert not other.requests


@pytest.mark.parametrize("is_internal", [False, True])
async def test_only_a_public_bucket_uses_the_proxy(monkeypatch, is_internal):
    monkeypatch.setattr(BucketAddress, "is_loopback", False)
    server = f"127.0.0.1:{free_ports(1)[0]}"
    async with Proxy(0).serving() as proxy:
        proxy.statuses = [407]
        config = configure(store=f"s3:https://{server}/shop", store_internal=is_internal)
        config = replace(config, outgoing_proxy=OutgoingProxy(proxy.url.replace("//", "//ann@")))
        bucket = open_bucket(config, CREDENTIALS | {"ZMQCHAT_PROXY_PASSWORD": "p@ss"})
        cause = "connection refused" if is_internal else "check outgoing_proxy"
        with pytest.raises(BucketUnavailableError, match=cause):
            await bucket.check()
    assert proxy.targets == ([] if is_internal else [server])
    assert all("Basic YW5uOnBAc3M=" in request for request in proxy.requests)


@pytest.mark.parametrize(("authority", "cause"), [("ca", "418"), ("stranger", "SSL_CERT_FILE")])
async def test_a_private_authority(tmp_path, authority, cause):
    async def respond(reader, writer):
        await reader.readuntil(b"\r\n\r\n")
        writer.write(b"HTTP/1.1 418 Teapot\r\nContent-Length: 0\r\nConnection: close\r\n\r\n")
        writer.close()
        with contextlib.suppress(OSError):
            await writer.wait_closed()

    make_certificates(tmp_path)
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(tmp_path / "server.pem", tmp_path / "server.key")
    async with await asyncio.start_server(respond, "127.0.0.1", 0, ssl=context) as server:
        config = configure(store=f"s3:https://localhost:{server.sockets[0].getsockname()[1]}/shop")
        bucket = open_bucket(config, CREDENTIALS | {"SSL_CERT_FILE": f"{tmp_path}/{authority}.pem"})
        with pytest.raises(BucketUnavailableError, match=f"{cause}$"):
            await bucket.fetch(Pointer.generate(1), 0)


def test_the_extra_is_needed_only_with_a_bucket(monkeypatch):
    monkeypatch.setitem(sys.modules, "obstore.store", None)
    assert open_bucket(configure()) is None
    with pytest.raises(ConfigError, match=r"zmqchat\[s3]"):
        open_bucket(configure(store="s3:http://127.0.0.1/shop"), CREDENTIALS)
