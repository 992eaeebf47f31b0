"""REST requests: failover, errors and logins."""

import asyncio
from asyncio import sleep

import pytest

from tests.client.simulated.clock import elapsed_s
from tests.client.simulated.node import DROP, SILENCE, Http, Late, refusal
from zmqchat.client import (
    Account,
    CaseAction,
    Client,
    ErrorCode,
    Name,
    Refused,
    SiteUser,
    Token,
    Unreachable,
    Visitor,
)
from zmqchat.errors import Limited


def asked(cluster, kind="history"):
    return [request.node for request in cluster.requests(kind)]


@pytest.mark.parametrize(
    "failure",
    [
        ErrorCode.INTERNAL,
        ErrorCode.UNAVAILABLE,
        Http(500),
        Http(502),
        Http(404),
        Http(200),
        SILENCE,
    ],
)
async def test_a_request_fails_over_and_the_failed_node_is_asked_last(cluster, failure):
    cluster.write("a/b c", "hello")
    async with cluster.connect() as ann:
        for node in cluster.nodes:
            node.script("history", failure)
            for _ in range(2):
                assert [one.msg for one in await ann.client.history("a/b c")] == ["hello"]
    assert asked(cluster) == ["n1", "n2", "n2", "n2", "n3", "n3", "n3", "n1", "n1"]


async def test_a_request_fails_when_each_node_has_failed_once(cluster):
    async with cluster.connect("anna") as anna:
        cluster.n1.script("case", DROP)
        cluster.n2.die()
        cluster.n3.script("case", ErrorCode.UNAVAILABLE)
        with pytest.raises(Unreachable, match=r"n3\.test: the database is unavailable"):
            await anna.client.act(CaseAction.TAKE, "ann")
    assert asked(cluster, "case") == ["n1", "n3"]


async def test_a_node_that_outlasts_the_callers_patience_is_asked_last(cluster):
    async with cluster.connect() as ann:
        cluster.n1.script("history", Late(4))
        with pytest.raises(TimeoutError):
            await asyncio.wait_for(ann.client.history("ann"), 1)
        await ann.client.history("ann")
    assert asked(cluster) == ["n1", "n2"]


async def test_a_refusal_reaches_the_program_with_its_details(cluster):
    async with cluster.connect() as ann:
        cluster.n1.script(
            "history",
            refusal(ErrorCode.BAD_ARGUMENT, field="before", reason="negative"),
            refusal(ErrorCode.RATE_LIMITED, "7"),
            ErrorCode.NOT_FOUND,
            Http(403, '{"msg": "by a firewall"}'),
        )
        calls = [ann.client.history("ann") for _ in range(4)]
        bad, limited, missing, foreign = await asyncio.gather(*calls, return_exceptions=True)
    assert (type(bad), bad.field, bad.reason) == (Refused, "before", "negative")
    assert (type(limited), limited.retry_after_s) == (Limited, 7)
    assert missing.code is ErrorCode.NOT_FOUND
    assert (type(foreign), "by a firewall" in foreign.text) == (Refused, True)
    assert asked(cluster) == ["n1"] * 4


@pytest.mark.parametrize(
    ("listings", "failure", "attempts"),
    [
        (1, Http(503), 5),
        (1, Http(502), 5),
        (1, Http(404, '{"message": "no route"}'), 5),
        (2, ErrorCode.UNAVAILABLE, 5),
        (1, ErrorCode.UNAVAILABLE, 1),
    ],
)
async def test_only_a_balancer_is_asked_again(cluster, listings, failure, attempts):
    cluster.welcome_fields["nodes"] = [f"{cluster.n1.url}/"] * listings
    async with cluster.connect() as ann:
        for turn in (1, 2):
            cluster.n1.script("history", *[failure] * attempts)
            with pytest.raises(Unreachable):
                await ann.client.history("ann")
            assert len(asked(cluster)) == turn * attempts


@pytest.mark.parametrize(
    ("body", "error", "after_s"), [("{}", Refused, 0), ("<p>", Unreachable, 15)]
)
async def test_a_404_before_any_node_has_answered_blames_the_url(cluster, body, error, after_s):
    cluster.n1.script("address", *[Http(404, body)] * 9)
    with pytest.raises(error, match="check the URL"):
        async with cluster.connect():
            pass
    assert elapsed_s() == after_s


@pytest.mark.parametrize(
    ("urls", "error", "text"),
    [(["n1.test"], ValueError, "expected URLs"), ([], Unreachable, "no node address is known")],
)
async def test_unusable_urls(urls, error, text):
    with pytest.raises(error, match=text):
        async with Client.connect(urls, Name("ann")):
            pass


async def test_the_programs_urls_outlast_a_list_without_them(cluster):
    cluster.welcome_fields["nodes"] = [cluster.n2.url]
    async with cluster.connect() as ann:
        await ann.client.history("ann")
        cluster.n2.die()
        await ann.client.history("ann")
    assert asked(cluster) == ["n2", "n1"]


async def test_concurrent_requests_share_one_login_after_each_expiry(cluster):
    async with cluster.connect(SiteUser("max")) as user:
        for logins in (2, 3):
            cluster.bearers.clear()
            await asyncio.gather(*(user.client.history("max") for _ in range(3)))
            assert asked(cluster, "login") == ["n1"] * logins
            assert list(cluster.bearers) == [f"Bearer {user.client.token}"]


async def test_a_visitor_never_becomes_another_one(cluster):
    async with cluster.connect(Visitor("Zoé")) as zoe:
        cluster.n1.script("history", ErrorCode.UNAUTHENTICATED)
        await zoe.client.history("zoe")
        assert len(cluster.bearers) == 1
        cluster.bearers.clear()
        with pytest.raises(Refused, match="not signed in"):
            await zoe.client.history("zoe")


async def test_a_password_logs_in_at_each_node_with_its_own_cookie(cluster):
    cluster.is_open = False
    async with cluster.connect(Account("anna", "password")) as anna:
        for node in cluster.nodes * 2:
            await anna.client.act(CaseAction.TAKE, "ann")
            node.script("case", ErrorCode.UNAVAILABLE)
    assert asked(cluster, "login") == ["n1", "n2", "n3"]


async def test_each_renewal_replaces_the_password(cluster):
    cluster.is_open = False
    token = cluster.welcome_fields["renewal"] = cluster.issue_token("anna")
    async with cluster.connect(Account("anna", "password")) as anna:
        for renewal in (cluster.issue_token("anna"), None):
            assert anna.client.token == token
            cluster.welcome_fields["renewal"] = renewal
            token = renewal or token
            await anna.client.reconnect()
            await sleep(6)
        assert anna.client.token == token
    assert (anna.nodes, asked(cluster, "login")) == (["n1", "n2", "n1"], ["n1"])


async def test_a_renewal_does_not_replace_a_bots_lasting_token(cluster):
    token = cluster.issue_token("anna")
    cluster.welcome_fields["renewal"] = cluster.issue_token("anna")
    async with cluster.connect(Token(token)) as bot:
        assert bot.client.token == token
