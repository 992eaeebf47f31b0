"""Rate limits on new visitors, requests, pages and sign-ins."""

import json
from pathlib import Path

import pytest

from tests.support.client import fetch
from tests.web.limits.fake_requests import PROXY, request
from tests.web.one_node import one_node
from zmqchat.config import Limits
from zmqchat.errors import ErrorCode, Limited
from zmqchat.web.api.health import LiveHandler
from zmqchat.web.limits.failed_sign_ins import ACCOUNT_THRESHOLD
from zmqchat.web.limits.limiter import Limiter
from zmqchat.web.limits.proxies import Proxies
from zmqchat.web.limits.requests import BLOCK_CHECKS_PER_MIN, SHARED_LIMIT_REPORT_S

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


def test_new_visitors_are_limited_per_address(limiter: Limiter, clock: list[float]) -> None:
    for _ in range(2):
        limiter.requests.check_new_identity(HOME)
    with pytest.raises(Limited, match="more than 2 new visitors per minute from one address") as no:
        limiter.requests.check_new_identity(HOME)
    assert (no.value.code, no.value.retry_after_s) == (ErrorCode.RATE_LIMITED, 30)
    limiter.requests.check_new_identity(OFFICE)
    limiter.requests.check_new_identity(request(PROXY, X_Forwarded_For="192.0.2.3"))
    for _ in range(5):
        limiter.requests.check_new_identity(request(PROXY))  # no forwarded address
    assert limiter.rejection_counts["identities_per_address_per_min"] == 1
    clock[0] += 30
    limiter.requests.check_new_identity(HOME)


@pytest.mark.parametrize(
    ("peer", "headers", "is_reported"),
    [
        ("192.0.2.1", {"X_Forwarded_For": "192.0.2.3"}, True),
        (PROXY, {"X_Forwarded_For": "192.0.2.3"}, False),
        ("192.0.2.1", {}, False),
    ],
)
def test_a_limit_that_an_untrusted_proxy_shares_is_reported(
    limiter, clock, caplog, peer, headers, is_reported
):
    for _ in range(2):
        limiter.requests.check_new_identity(request(peer, **headers))
    assert limiter.requests.find_proxy_problems() == []
    for _ in range(3):
        with pytest.raises(Limited):
            limiter.requests.check_new_identity(request(peer, **headers))
    assert caplog.text.count("trusted_proxies") == is_reported
    assert limiter.requests.find_proxy_problems() == ["shared_limit"] * is_reported
    clock[0] += SHARED_LIMIT_REPORT_S
    assert limiter.requests.find_proxy_problems() == []


def test_checks_of_blocked_pages_leave_the_address_its_requests(limiter):
    def check(user):
        limiter.requests.check_request(HOME)
        return limiter.requests.excuse_block_check(HOME, user)

    for number in range(300):
        assert all(check(f"v-{number}") for _ in range(10))
    assert all(check("v-eager") for _ in range(BLOCK_CHECKS_PER_MIN))
    with pytest.raises(Limited):
        list(map(check, ["v-eager"] * 1001))


async def test_rest_requests_are_limited_per_address(tmp_path: Path) -> None:
    """Pages are counted separately, and monitoring by operators is exempt."""
    few = Limits(requests_per_address_per_s=0.1)
    async with one_node(tmp_path, limits=few, operators=[]) as node:
        url = node.record.url
        for path in ("/", "/desk", "/widget.js", "/pages/client/rest.js"):
            assert (await fetch(url + path)).code == 200
        statuses = [(await fetch(f"{url}{path}")).code for path in ("/livez", "/api/online")]
        assert statuses == [200, 429]
        refused = await fetch(f"{url}/api/online", Origin=url)
        answer = json.loads(refused.body)
        assert (answer["code"], answer["error"]) == (0, "rate_limited")
        assert answer["msg"].endswith("more than 0.1 requests per second from one address")
        assert 9 <= int(refused.headers["Retry-After"]) <= 10
        assert refused.headers["Access-Control-Allow-Origin"] == url
        assert node.services.limiter.rejection_counts["requests_per_address_per_s"] == 2
    async with one_node(tmp_path, limits=few) as node:
        watched = [f"{node.record.url}/{path}" for path in ("livez", "readyz", "metrics")]
        assert {(await fetch(url)).code for url in 2 * watched} == {200}


async def test_page_requests_are_limited_per_address(tmp_path: Path) -> None:
    few = Limits(pages_per_address_per_s=0.1)
    async with one_node(tmp_path, limits=few) as node:
        url = node.record.url
        assert (await fetch(f"{url}/desk")).code == 200
        for path in ("/", "/chat", "/widget.js", "/pages/client/rest.js", "/pages/page-desk.js"):
            refused = await fetch(url + path)
            assert refused.code == 429
            assert refused.body.endswith(
                b"more than 0.1 pages and files per second from one address"
            )
            assert 1 <= int(refused.headers["Retry-After"]) <= 10
        assert (await fetch(f"{url}/api/online")).code == 200
        assert node.services.limiter.rejection_counts["pages_per_address_per_s"] == 5


def test_failed_sign_ins_delay_unknown_devices(limiter: Limiter, clock: list[float]) -> None:
    for _ in range(ACCOUNT_THRESHOLD):
        limiter.sign_ins.check("ann", HOME)
        limiter.sign_ins.record_failure("ann", HOME)
    with pytest.raises(Limited, match="too many failed sign-ins; try again in 1 s") as no:
        limiter.sign_ins.check("ann", HOME)
    assert (no.value.code, no.value.retry_after_s) == (ErrorCode.RATE_LIMITED, 1)
    limiter.sign_ins.check("ann", HOME, "device")
    assert limiter.rejection_counts["sign_in"] == 1
    clock[0] += 1
    limiter.sign_ins.check("ann", HOME)


async def test_retry_after_is_rounded_up_to_seconds(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:

    async def get(_: LiveHandler) -> None:
        raise Limited(ErrorCode.RATE_LIMITED, "too often", 1.2)

    monkeypatch.setattr(LiveHandler, "get", get)
    async with one_node(tmp_path) as node:
        answer = await fetch(f"{node.record.url}/livez")
        assert (answer.code, answer.headers["Retry-After"]) == (429, "2")
        assert json.loads(answer.body)["error"] == "rate_limited"
