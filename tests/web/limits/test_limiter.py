"""The limits that need no connection: new visitors and sign-ins, by whom they are asked for."""

from __future__ import annotations

import json
from pathlib import Path

import pytest

from tests.support.client import fetch
from tests.web.one_node import one_node
from tests.web.server.test_proxies import PROXY, request
from zmqchat.config import Limits
from zmqchat.errors import ErrorCode, Limited
from zmqchat.web.health import LiveHandler
from zmqchat.web.limits.failed_sign_ins import ACCOUNT_FREE
from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.server.proxies import Proxies

HOME, OFFICE = request("192.0.2.1"), request("192.0.2.2")


@pytest.fixture
def clock() -> list[float]:
    """The time, which tests change."""
    return [100.0]


@pytest.fixture
def limiter(clock: list[float]) -> Limiter:
    """A limiter of a node behind a proxy."""
    limits = Limits(identities_per_address_per_min=2)
    return Limiter(limits, Proxies([PROXY]), lambda: clock[0], 10)


def test_an_address_becomes_so_many_new_visitors(limiter: Limiter, clock: list[float]) -> None:
    """A minute's worth at once, then one after the other; behind the proxy each for itself."""
    for _ in range(2):
        limiter.requests.check_new_identity(HOME)
    with pytest.raises(Limited, match="more than 2 new visitors per minute from one address") as no:
        limiter.requests.check_new_identity(HOME)
    assert (no.value.code, no.value.retry_after_s) == (ErrorCode.RATE_LIMITED, 30)
    limiter.requests.check_new_identity(OFFICE)
    limiter.requests.check_new_identity(request(PROXY, X_Forwarded_For="192.0.2.3"))
    for _ in range(5):
        limiter.requests.check_new_identity(request(PROXY))  # it does not tell for whom
    assert limiter.counts["identities_per_address_per_min"] == 1
    clock[0] += 30
    limiter.requests.check_new_identity(HOME)


async def test_an_address_asks_so_often(tmp_path: Path) -> None:
    """By REST; pages and their files are counted apart, what operators watch is not."""
    few = Limits(requests_per_address_per_s=0.1)
    async with one_node(tmp_path, limits=few, operators=[]) as node:
        url = node.record.url
        for path in ("/", "/desk", "/widget.js", "/pages/net/rest.js"):
            assert (await fetch(url + path)).code == 200
        statuses = [(await fetch(f"{url}{path}")).code for path in ("/livez", "/api/online")]
        assert statuses == [200, 429]
        refused = await fetch(f"{url}/api/online", Origin=url)
        answer = json.loads(refused.body)
        assert (answer["code"], answer["error"]) == (0, "rate_limited")
        assert answer["msg"].endswith("more than 0.1 requests per second from one address")
        assert 9 <= int(refused.headers["Retry-After"]) <= 10
        assert refused.headers["Access-Control-Allow-Origin"] == url
        assert node.services.limiter.counts["requests_per_address_per_s"] == 2
    async with one_node(tmp_path, limits=few) as node:
        watched = [f"{node.record.url}/{path}" for path in ("livez", "readyz", "metrics")]
        assert {(await fetch(url)).code for url in 2 * watched} == {200}


async def test_an_address_asks_so_often_for_pages(tmp_path: Path) -> None:
    """And for their files; that is counted apart from REST."""
    few = Limits(pages_per_address_per_s=0.1)
    async with one_node(tmp_path, limits=few) as node:
        url = node.record.url
        assert (await fetch(f"{url}/desk")).code == 200
        for path in ("/", "/chat", "/widget.js", "/pages/net/rest.js", "/pages/page-desk.js"):
            refused = await fetch(url + path)
            assert refused.code == 429
            assert refused.body.endswith(
                b"more than 0.1 pages and files per second from one address"
            )
            assert 1 <= int(refused.headers["Retry-After"]) <= 10
        assert (await fetch(f"{url}/api/online")).code == 200
        assert node.services.limiter.counts["pages_per_address_per_s"] == 5


def test_failed_sign_ins_are_waited_for(limiter: Limiter, clock: list[float]) -> None:
    """The wait is told in words and seconds, and counted; a known device has none for others."""
    for _ in range(ACCOUNT_FREE):
        limiter.sign_ins.check("ann", HOME)
        limiter.sign_ins.record_failure("ann", HOME)
    with pytest.raises(Limited, match="too many failed sign-ins; try again in 1 s") as no:
        limiter.sign_ins.check("ann", HOME)
    assert (no.value.code, no.value.retry_after_s) == (ErrorCode.RATE_LIMITED, 1)
    limiter.sign_ins.check("ann", HOME, "device")
    assert limiter.counts["sign_in"] == 1
    clock[0] += 1
    limiter.sign_ins.check("ann", HOME)


async def test_a_limited_answer_says_when_to_come_again(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    """By REST in the header that is for it, in whole seconds."""

    async def get(_: LiveHandler) -> None:
        raise Limited(ErrorCode.RATE_LIMITED, "too often", 1.2)

    monkeypatch.setattr(LiveHandler, "get", get)
    async with one_node(tmp_path) as node:
        answer = await fetch(f"{node.record.url}/livez")
        assert (answer.code, answer.headers["Retry-After"]) == (429, "2")
        assert json.loads(answer.body)["error"] == "rate_limited"
