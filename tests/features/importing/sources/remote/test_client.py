"""Downloads, and waiting for a rate limit."""

from contextlib import closing

import pytest

from tests.features.importing.sources.remote.reading import Reading, source_of
from tests.support.messengers.service import Response
from zmqchat.features.importing.format.errors import BadImport, FileUnavailable
from zmqchat.features.importing.format.records import File
from zmqchat.features.importing.sources.remote import transport
from zmqchat.outbound.http import HttpResponse


def download(desk, url):
    with closing(source_of(desk)) as source:
        return b"".join(source.open_file(File(id=url, name="a"), 10))


def redirect(url):
    return Response(b"", 302, {"Location": url})


def test_a_download_follows_the_service_to_its_storage_without_the_token(chatwoot, intercom):
    intercom.files["/b"] = Response(b"content")
    chatwoot.files["/a"] = redirect(f"{intercom.url}/b")
    assert download(chatwoot, f"{chatwoot.url}/a") == b"content"
    for request in chatwoot.requests + intercom.requests:
        assert chatwoot.token not in str(request.headers)


def test_only_the_service_can_lead_to_another_internal_server(chatwoot, intercom):
    url = intercom.host("a", b"content")
    with pytest.raises(FileUnavailable):
        download(chatwoot, url)
    assert not intercom.requests
    chatwoot.files["/a"] = redirect(url)
    with pytest.raises(FileUnavailable):
        download(chatwoot, f"{chatwoot.url}/a")
    assert len(intercom.requests) == 1  # its own redirect was checked


def test_a_large_file_is_cut_just_above_the_limit(chatwoot):
    assert len(download(chatwoot, chatwoot.host("a", bytes(5000)))) == 11


@pytest.mark.parametrize(
    ("response", "error"),
    [
        *((Response(status=status), FileUnavailable) for status in (302, 403, 404, 500)),
        *((redirect(url), FileUnavailable) for url in ("/a", "data:,a", "http://[")),
        (Response(status=503), BadImport),
        (None, BadImport),
    ],
)
def test_a_lost_file_is_skipped_but_an_outage_ends_the_import(chatwoot, response, error):
    chatwoot.faults["/a"] = [response] * 10
    with pytest.raises(error):
        download(chatwoot, f"{chatwoot.url}/a")


@pytest.mark.parametrize(
    ("headers", "delay_s"),
    [
        ({"retry-after": "7"}, 7),
        ({"x-ratelimit-reset": "1009"}, 9),
        ({"x-ratelimit-reset": "5"}, 0),
        ({"x-ratelimit-reset": "soon"}, 0),
        ({"retry-after": "9" * 400}, transport.MAX_DELAY_S),
    ],
)
def test_the_requested_delay(headers, delay_s):
    response = HttpResponse(429, headers, b"", is_truncated=False)
    assert transport.requested_delay_s(response, 1000) == delay_s


def test_a_run_waits_as_asked_and_can_be_stopped_meanwhile(chatwoot, monkeypatch):
    monkeypatch.setattr(transport, "TICK_S", 0.002)
    chatwoot.faults["/conversations"] = [Response(b"", 429, {"Retry-After": "600"})]
    ticks = iter(range(20, -1, -1))

    def stop_soon(*_):
        if not chatwoot.faults["/conversations"] and not next(ticks):
            raise InterruptedError

    with pytest.raises(InterruptedError):
        Reading(chatwoot, progress=stop_soon)
    assert len(chatwoot.requests) == 2
