"""Buckets that are busy, locked, far away, or named in the host."""

import io
import itertools
from types import SimpleNamespace

import pytest

from tests.features.file_store.moving import move, opened_with, read_places, send_file
from tests.support.ports import free_ports
from tests.support.providers import provider_before, s3_error
from zmqchat.features.file_store import mover as mover_module
from zmqchat.features.file_store.mover import Mover
from zmqchat.store.db.health import clean_cause
from zmqchat.store.messages import read_ahead
from zmqchat.store.objects import bucket as bucket_module
from zmqchat.store.objects import connection, retries
from zmqchat.store.objects.bucket import PART_BYTES
from zmqchat.store.objects.sealing import CHUNK_BYTES, BucketUnavailableError, Pointer, seal

pytestmark = pytest.mark.long

NAME = "a" * 32
BUSY = s3_error(503, "SlowDown", "Reduce the rate")


@pytest.fixture
def provider(garage, monkeypatch):
    monkeypatch.setattr(connection, "RETRIES", 0)
    with provider_before(garage) as server:
        yield server


@pytest.fixture
def pauses(monkeypatch):
    made = []
    clock = SimpleNamespace(sleep=made.append, monotonic=lambda: sum(made))
    monkeypatch.setattr(retries, "time", clock)
    return made


def test_every_request_of_a_long_command_is_repeated(provider, pauses):
    responses = itertools.cycle([BUSY, s3_error(429, ""), s3_error(400, "RequestTimeout"), None])
    provider.rule = lambda _: next(responses)
    bucket, pointer = provider.open(is_patient=True), Pointer.generate(1)
    bucket.upload(pointer.name, seal(pointer, 0, b"a"))
    assert bucket.read(pointer, 0) == [b"a"]
    bucket.delete(pointer.name)
    assert not list(bucket.list_objects())
    assert len(pauses) == 12


def test_a_broken_download_starts_again(provider, pauses):
    def break_off(request):
        status, headers, body = request.forward()
        return status, headers, body if pauses else body[:-1]

    bucket, content = provider.open(is_patient=True), bytes(range(256)) * 4000
    bucket.upload(NAME, content)
    provider.rule = break_off
    bucket.download(NAME, copy := io.BytesIO())
    assert (len(pauses), copy.getvalue()) == (1, content)


def test_a_broken_listing_continues(provider, pauses, monkeypatch):
    def break_off(request):
        if "continuation-token" in request.path:
            return BUSY
        status, _, body = request.forward()
        first, end, _ = body.partition(b"</Contents>")
        rest = b"<NextContinuationToken>1</NextContinuationToken></ListBucketResult>"
        return status, {}, body if pauses else first + end + rest

    monkeypatch.setattr(bucket_module, "PAGE_OBJECTS", 1)
    bucket, names = provider.open(is_patient=True), [letter * 32 for letter in "abc"]
    for name in names:
        bucket.upload(name, b"1")
    provider.rule = break_off
    assert [name for name, _ in bucket.list_objects()] == names
    assert len(pauses) == 1


def test_a_command_waits_only_once_for_a_lasting_outage(provider, pauses):
    provider.rule, bucket = lambda _: BUSY, provider.open(is_patient=True)
    for _ in range(2):
        with pytest.raises(BucketUnavailableError, match="503 SlowDown: Reduce the rate"):
            bucket.delete(NAME)
        assert 0 <= sum(pauses) - retries.PATIENCE_S <= retries.MAX_PAUSE_S


def test_a_wrong_setting_is_not_retried(provider, pauses):
    provider.rule = lambda _: s3_error(403, "AccessDenied")
    for store in (None, f"s3:http://127.0.0.1:{free_ports(1)[0]}/shop"):
        with pytest.raises(BucketUnavailableError):
            provider.open(store, is_patient=True).delete(NAME)
    assert not pauses


def test_an_error_quotes_the_provider_without_secrets(provider):
    message = f"A &amp; B\n\x1b{' '.join(provider.variables.values())} {'f' * 64} {'x' * 900}"
    provider.rule = lambda _: s3_error(403, "UserDisable", message)
    with pytest.raises(BucketUnavailableError, match=r" x{1,160}$") as caught:
        provider.open().delete(NAME)
    response = "it responds with 403 UserDisable: A & B [hidden] [hidden] [hidden] x"
    assert f"{provider.files['store']}: {response}" in clean_cause(str(caught.value))
    assert clean_cause("s3:https://id:key@s3.example/shop") == "s3:https://s3.example"


async def test_a_bucket_in_the_host_name(provider, monkeypatch):
    # The local proxy replaces DNS. Garage checks the host and the signature.
    proxy = {"proxy_url": f"http://127.0.0.1:{provider.server_port}"}
    monkeypatch.setattr(connection, "_choose_proxy", lambda *_: dict(proxy))
    for store, cause in (("s3.test", "does not exist"), ("shop.s3.test/shop", "BUCKET.HOST")):
        with pytest.raises(BucketUnavailableError, match=cause):
            await provider.open(f"s3:http://{store}").check()
    assert {method for method, _ in provider.requests} == {"GET"}
    bucket = provider.open("s3:http://shop.s3.test")
    await bucket.check()
    bucket.upload(NAME, b"1")
    assert list(bucket.list_objects()) == [(NAME, 1)]
    bucket.delete(NAME)


async def test_a_locked_bucket(db, provider):
    written = set()

    def lock(request):
        if request.command == "PUT" and "x-amz-checksum-sha256" not in request.headers:
            return s3_error(400, "InvalidRequest", "Content-MD5 OR x-amz-checksum- is required")
        if request.command != "GET" and request.path in written:
            return s3_error(403, "ObjectLockedByBucketPolicy")
        if request.command == "PUT":
            written.add(request.path)
        return None

    provider.rule = lock
    async with opened_with(db, provider.open()) as store:
        for size in (1, PART_BYTES + 1):
            await provider.open().check()
            file, content = await send_file(store, "ann", size)
            await move(store, bucket=provider.open())
            assert read_places(db, store.bucket, file) == (b"", content)
    assert sum("probe" in path for path in written) == 2


async def test_failed_uploads_do_not_pile_up(db, provider, monkeypatch):
    async def count_records_after(method, response):
        provider.rule = lambda request: request.command == method and response
        for _ in range(3):
            with pytest.raises(BucketUnavailableError):
                await mover.run()
        return len(db.run("SELECT 1 FROM file_object"))

    async with opened_with(db, provider.open()) as store:
        mover = Mover(store, store.bucket, 0)
        file, content = await send_file(store, "ann", 1)
        assert await count_records_after("PUT", s3_error(403, "QuotaExceeded")) == 0
        assert await count_records_after("PUT", BUSY) == 1  # its result is not yet known
        provider.rule = lambda _: None
        await mover.run()
        assert read_places(db, store.bucket, file) == (b"", content)
        await send_file(store, "ann", 1)
        assert await count_records_after("GET", s3_error(403, "AccessDenied")) == 2
        monkeypatch.setattr(mover_module, "UNREADABLE_PAUSE_S", 0)
        assert await count_records_after("GET", s3_error(403, "AccessDenied")) == 5


async def test_a_download_fetches_batches_unless_the_link_is_slow(db, provider, monkeypatch):
    async with opened_with(db, provider.open()) as store:
        file, content = await send_file(store, "ann", 9 * CHUNK_BYTES + 1)
        await move(store)
        for slow_s, requests in ((3600, 4), (0, 10)):
            monkeypatch.setattr(read_ahead, "SLOW_CHUNK_S", slow_s)
            provider.requests.clear()
            assert await store.open_files().read_whole("ann", file.id) == content
            assert len(provider.requests) == requests
