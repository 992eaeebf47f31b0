"""A report token reads figures, and nothing about a customer."""

import itertools
import time
from typing import get_args
from urllib.parse import urlencode

import pytest

from tests.support.accounts import ANONYMOUS, Person, ask, bearer, connected, data_of, error_of
from tests.web.admin_requests import post
from tests.web.example_requests import sample_path
from tests.web.one_node import GENEROUS
from tests.web.world import close_code, signed, vouched, world
from zmqchat.config.sections.teams import Routing, TeamConfig
from zmqchat.features.installed import ROUTES
from zmqchat.features.statistics.facts import Grouping
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.scopes import Scope
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.accounts import report_tokens
from zmqchat.web.auth.rights import Right

FOR_REPORTS = [one for one in ROUTES.operations if one.scopes == (Scope.REPORTS,)]
MARKER = "zqxmarker"


async def make_token(here):
    token_id = await here.node.services.store.write(report_tokens.renew, "weekly")
    return signed(here.tokens, Purpose.REPORT, sub="weekly", jti=token_id)


def test_operations_for_reports_are_intended():
    assert {f"{one.method} {one.path}" for one in FOR_REPORTS} == {
        "GET /api/numbers",
        "GET /api/numbers/groups",
        "GET /api/numbers/now",
        "GET /api/numbers/overview",
    }


@pytest.mark.long
async def test_every_operation_and_the_socket(tmp_path):
    async with world(tmp_path, {"limits": GENEROUS}) as here:
        token = await make_token(here)
        report = bearer("weekly", token)
        for operation in ROUTES.operations:
            url = here.url + sample_path(operation, "weekly")
            body = [0] if operation.method == "POST" else None
            expected = 200 if operation in FOR_REPORTS else 403
            if operation.right is Right.ANYBODY:
                expected = (await ask(url, ANONYMOUS, body)).code
            assert (await ask(url, report, body)).code == expected, operation.id
        socket = here.url.replace("http", "ws", 1) + f"/websocket/mq/chat/weekly?ticket={token}"
        assert await close_code("weekly", socket) == 4500
        as_cookie = Person("weekly", {"Cookie": f"zmqchat={token}"})
        assert (await ask(f"{here.url}/api/me", as_cookie)).code == 401
        assert (await ask(f"{here.url}/api/visitor-cookie", report, {"act": "keep"})).code == 401
        for path in ("/api/team", "/api/team/accounts"):
            assert "weekly" not in str(data_of(await ask(here.url + path, here["root"])))


async def test_replaced_and_revoked_tokens_end_at_once(tmp_path):
    async with world(tmp_path) as here:
        url = f"{here.url}/api/numbers"
        first = bearer("weekly", await make_token(here))
        second = bearer("weekly", await make_token(here))
        assert error_of(await ask(url, first)) == (401, "unauthenticated")
        assert (await ask(url, second)).code == 200
        await here.node.services.store.write(report_tokens.revoke, "weekly")
        assert b"revoked" in (await ask(url, second)).body
        await make_token(here)
        for old in (first, second):
            assert (await ask(url, old)).code == 401


async def add_marked_customer(here, state):
    """Put the marker into everything that a customer controls."""
    request = vouched(sub=f"{MARKER}-{state}", name=MARKER, exp=int(time.time()) + 200)
    granted = data_of(await ask(f"{here.url}/api/identity", body=request))
    customer = bearer(granted["user"], granted["token"])
    details = {"email": f"{MARKER}@example.com", "visit": {"site": MARKER, "title": MARKER}}
    data_of(await post(here, customer, f"/api/customers/{customer.user}", details))
    route = dict.fromkeys(("site", "page", "language", "team"), MARKER)
    data_of(await post(here, customer, "/api/messages", {"msg": MARKER, "route": route}))
    if state == "rated":
        answer = {"msg": MARKER, "receiver": customer.user}
        data_of(await post(here, here["root"], "/api/messages", answer))
    if state != "waiting":
        case = f"/api/conversations/{customer.user}/case"
        data_of(await post(here, here["root"], case, {"act": "done", "seq": 1}))
    if state == "rated":
        client = await connected(here.url, customer)
        await client.wait_for(Key.RATE)
        await client.send({"key": Key.RATE, "data": {"rating": "bad", "msg": MARKER}})
        await client.wait_for(Key.RATE, 2)
        await client.close()


def list_queries(operation):
    """Combine each form of output with each filter. A new parameter needs values here."""
    values = {
        "from": [time.strftime("%Y-%m-%d", time.gmtime(time.time() - 2 * 86400))],
        "to": [time.strftime("%Y-%m-%d", time.gmtime(time.time() + 86400))],
        "zone": ["Asia/Shanghai"],
        "team": ["sales"],
        "label": [1],
        "agent": ["root", f"shop:{MARKER}-rated"],
        "channel": ["chat"],
        "step": [2],
        "separator": [";", "tab"],
        "format": ["csv"],
        "by": get_args(Grouping),
        "language": ["de"],
        "lag": [1],
    }
    options = [{name: value} for name in operation.query for value in values[name]]
    forms = [one for one in options if one.keys() & {"format", "by"}]
    pairs = itertools.product([{}, *forms], [{}, *options])
    queries = (form | option for form, option in pairs)
    return {
        urlencode(one)
        for one in queries
        if "format" in one or not one.keys() & {"separator", "language"}
    }


@pytest.mark.long
async def test_no_response_has_a_customers_name_or_text(tmp_path):
    settings = {
        "limits": GENEROUS,
        "teams": [TeamConfig("sales", "Sales", sites=["shop"])],
        "routing": Routing(visibility="teams"),
    }
    async with world(tmp_path, settings) as here:
        for state in ("waiting", "unanswered", "rated"):
            await add_marked_customer(here, state)
        for path in ("/api/ratings", "/api/numbers/conversations"):
            assert MARKER in str(data_of(await ask(here.url + path, here["root"])))
        report = bearer("weekly", await make_token(here))
        figures = data_of(await ask(f"{here.url}/api/numbers", report))
        assert (figures["waiting"], figures["unanswered"], figures["total"]["bad"]) == (1, 1, 1)
        for operation in FOR_REPORTS:
            for query in list_queries(operation):
                response = await ask(f"{here.url}{operation.path}?{query}", report)
                assert response.code == 200, response.body
                text = response.body.replace(b"\0", b"")  # one CSV format is UTF-16
                assert MARKER.encode() not in text, (operation.path, query)


async def test_it_counts_a_waiting_customer_but_cannot_name_them(tmp_path):
    async with world(tmp_path) as here:
        await add_marked_customer(here, "waiting")
        report = bearer("weekly", await make_token(here))
        figures = {one.path: data_of(await ask(here.url + one.path, report)) for one in FOR_REPORTS}
        assert figures["/api/numbers"]["waiting"] == 1
        assert MARKER not in str(figures)
        for path in ("/api/conversations", "/api/ratings", "/api/numbers/conversations"):
            assert (await ask(here.url + path, report)).code == 403, path
