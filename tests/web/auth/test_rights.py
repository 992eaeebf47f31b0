"""Access control: every REST operation and event for every role, then tickets and sign-in."""

from __future__ import annotations

import asyncio
import contextlib
import dataclasses
import json
import re
from collections.abc import AsyncIterator
from pathlib import Path
from typing import Any
from unittest import mock

import jwt
import msgspec
import pytest
from argon2 import PasswordHasher
from tornado.httpclient import AsyncHTTPClient, HTTPResponse

from tests.support.accounts import (
    ANONYMOUS,
    PASSWORD,
    Person,
    address_for,
    ask,
    bearer,
    connected,
    connected_at,
    cookie_of,
    data_of,
    error_of,
    sign_in,
    visitor,
)
from tests.support.client import DESK, V1, V1Client, until
from tests.web.one_node import GENEROUS, one_node
from tests.web.server.test_proxies import request
from zmqchat.config import Auth, Limits, SessionRules, Site
from zmqchat.errors import CloseCode
from zmqchat.node import RunningNode
from zmqchat.protocol.client_events import Key, Role
from zmqchat.protocol.tokens import Purpose, Ticket, Tokens, UserToken
from zmqchat.store import accounts, audit_log, bots, models, nodes, passwords, privacy
from zmqchat.store.records import AuditEntry
from zmqchat.store.transactions import open_database
from zmqchat.web.auth import sign_in as signing_in
from zmqchat.web.auth.rights import Right
from zmqchat.web.operations import Only
from zmqchat.web.routes import OPERATIONS, PARAMETER
from zmqchat.web.server.proxies import FORWARDED_FOR

SITE_SECRET = "s" * 32
# A hash contains its cost parameters, so these passwords are also cheap to verify.
CHEAP_HASHER = PasswordHasher(time_cost=1, memory_cost=8, parallelism=1)


@dataclasses.dataclass(frozen=True)
class World:
    """A node with a user of every role."""

    url: str
    everybody: dict[str, Person]
    tokens: Tokens  # signs as the node does
    node: RunningNode
    database: str

    def __getitem__(self, who: str) -> Person:
        """Return a user by name."""
        return self.everybody[who]


@contextlib.asynccontextmanager
async def world(
    folder: Path, settings: dict[str, Any] | None = None, **auth: Any
) -> AsyncIterator[World]:
    """Run a node in accounts mode, with a visitor, another one, an agent, an admin and a bot.

    ``settings`` are further ones of nodes.yaml.
    """
    (folder / "shop.secret").write_text(SITE_SECRET)
    site = Site("shop", str(folder / "shop.secret"), ["https://shop.example"])
    rules = Auth(**{"mode": "accounts", "sites": [site], **auth})
    async with one_node(folder, auth=rules, **{"operators": [], **(settings or {})}) as node:
        database = f"sqlite:///{folder}/chat.db"
        await asyncio.to_thread(add_people, database)
        url = node.record.url
        tokens = Tokens(await node.services.store.write(nodes.cluster_secret), "zmqchat")
        everybody = {
            "nobody": ANONYMOUS,
            "anna": await sign_in(url, "anna"),
            "root": await sign_in(url, "root"),
            "carl": await sign_in(url, "carl"),
            "faq": bearer("faq", signed(tokens, Purpose.RENEWAL, sub="faq", role="bot", pv=1)),
            "forged": bearer("forged", signed(Tokens(b"x" * 32, "zmqchat"))),
            "late": bearer("late", signed(tokens, exp=1_700_000_000)),
        }
        if rules.identity != "required":
            everybody |= {"ann": await visitor(url), "ben": await visitor(url, "Ann")}
        yield World(url, everybody, tokens, node, database)


def add_people(database: str) -> None:
    """Give an agent, an admin and a customer accounts with a password, and a bot one without."""
    with (
        mock.patch.object(passwords, "_hasher", CHEAP_HASHER),
        open_database(database) as transactions,
    ):
        for name, role in (("anna", Role.AGENT), ("root", Role.ADMIN), ("carl", Role.CUSTOMER)):
            accounts.add_user(transactions, name, role=role, display_name=None, password=PASSWORD)
        bots.renew(transactions, "faq", "Questions")


def signed(tokens: Tokens, purpose: Purpose = Purpose.IDENTITY, **claims: Any) -> str:
    """Sign a valid identity token, with these claims overridden."""
    whole: dict[str, Any] = {"sub": "v-0123456789abcdef", "role": "customer", "name": "x", "iat": 0}
    whole |= {"exp": 4_000_000_000} | claims
    return tokens.make(purpose, UserToken(**whole))


# -- addresses ----------------------------------------------------------------------------------

# Each tuple has the expected status for these callers, in this order.
WHO = ("nobody", "ann", "ben", "carl", "faq", "anna", "root", "forged", "late")
OPEN = (200,) * 9
ANY_KNOWN = (401, 200, 200, 200, 200, 200, 200, 401, 401)
OWN = (401, 200, 403, 403, 403, 403, 403, 401, 401)  # ann's, or with AGENTS_TOO an agent's as well
AGENTS_TOO = (401, 200, 403, 403, 200, 200, 200, 401, 401)
AGENTS = (401, 403, 403, 403, 200, 200, 200, 401, 401)
ADMINS = (401, 403, 403, 403, 403, 403, 200, 401, 401)
NO_COLLEAGUE = (401, 403, 403, 403, 403, 403, 404, 401, 401)
KNOWN_OR_NEW = (200, 200, 200, 200, 200, 200, 200, 401, 401)

# Sample requests with their exact statuses: path ({} is ann's name), POST body, statuses.
# A new operation needs no row here: `test_declared_access_is_enforced` covers it.
EXAMPLES: list[tuple[str, object, tuple[int, ...]]] = [
    ("getWebSocketAddress/{}", None, OWN),
    ("getHistoryChat/{}", None, AGENTS_TOO),
    ("getUserList", None, AGENTS),
    ("/api/online", None, AGENTS),
    ("/api/conversations", None, AGENTS),
    ("/api/search?q=hello", None, AGENTS),
    ("/api/team", None, AGENTS),
    ("/api/team/mentions", None, AGENTS),
    ("/api/numbers?zone=Asia/Shanghai", None, ADMINS),
    ("/api/team/accounts", None, ADMINS),
    # Ann is a customer, not a team member.
    *((f"/api/team/accounts/{{}}{rest}", {}, NO_COLLEAGUE) for rest in ("", "/link")),
    ("/api/replies", {"name": "x", "en": "Hi.", "insteadOf": "x"}, AGENTS),
    # Ann has no conversation yet.
    (
        "/api/conversations/{}/case",
        {"act": "take"},
        tuple(404 if s == 200 else s for s in AGENTS),
    ),
    ("/api/conversations/{}/entries", None, AGENTS),
    ("/api/conversations/{}", None, AGENTS_TOO),
    ("/api/customers/{}", None, AGENTS),
    ("/api/customers/{}", {"email": "ann@example.com"}, AGENTS_TOO),
    # Authorized callers get an error about the file.
    ("/api/files/{}", {}, tuple(415 if s == 200 else s for s in AGENTS_TOO)),
    (
        "/api/files/{}/" + "0" * 32,
        None,
        tuple(404 if s == 200 else s for s in AGENTS_TOO),
    ),
    ("/api/announcements", {"text": "hi", "to": "agents"}, ADMINS),
    # Agents must name a receiver.
    (
        "/api/messages",
        {"msg": "hi"},
        (401, 200, 200, 200, 400, 400, 400, 401, 401),
    ),
    ("/api/messages/scheduled", None, ANY_KNOWN),
    (
        "/api/messages/scheduled/c1",
        {"act": "cancel"},
        ANY_KNOWN,
    ),
    ("/api/trace/{}/1", None, ADMINS),
    ("/livez", None, OPEN),
    ("/api/node", None, ADMINS),
    ("/api/node/sessions", None, ADMINS),
    ("/api/node/drain", {}, ADMINS),
    ("/api/cluster", None, ADMINS),
    ("/api/cluster/sessions", {"user": "nobody"}, ADMINS),
    ("/api/cluster/drain", {"node": "n1"}, ADMINS),
    ("/readyz", None, KNOWN_OR_NEW),
    ("/metrics", None, ADMINS),
    ("/api/me", None, ANY_KNOWN),
    ("/api/sign-in", {"name": "x", "password": "y"}, (401,) * 9),
    (
        "/api/identity",
        {"displayName": "Zoé"},
        (200, 200, 200, 403, 403, 403, 403, 401, 401),
    ),
    ("/api/visitor-cookie", {"act": "use"}, OPEN),
    ("/api/mail/stop?token=x", {}, (401,) * 9),
    ("/api/sign-out", {}, KNOWN_OR_NEW),  # last, since it revokes the cookies
]


# The statuses that each declaration implies; 200 stands for any response except a denial.
DECLARED = {
    Right.ANYBODY: OPEN,
    Right.KNOWN_OR_NEW: KNOWN_OR_NEW,
    Right.SIGNED_IN: ANY_KNOWN,
    Right.AGENT: AGENTS,
    Right.ADMIN: ADMINS,
    Right.OPERATOR: ADMINS,
    Right.COMMAND: ADMINS,
    Only.OWNER: OWN,
    Only.OWNER_OR_AGENT: AGENTS_TOO,
    Only.AGENT: AGENTS,
    Only.SIGNED_IN: ANY_KNOWN,
    Only.INVITED: (403,) * 7 + (401, 401),
    Only.MAIL_RECIPIENT: (401,) * 9,
}
# Other operations get an invalid body, so that they change nothing.
BODIES = {"postMe": {"password": PASSWORD, "displayName": "x"}}


def sample_path(operation, user):
    values = {"user": user, "id": "0" * 32}
    return PARAMETER.sub(lambda match: values.get(match[1], "1"), operation.path)


async def test_declared_access_is_enforced(tmp_path: Path) -> None:
    async with world(tmp_path, {"limits": GENEROUS}) as here:
        wrong = []
        for operation in sorted(OPERATIONS, key=lambda one: one.id == "postSignOut"):
            url = here.url + sample_path(operation, here["ann"].user)
            body = BODIES.get(operation.id, [0]) if operation.method == "POST" else None
            for who, expected in zip(WHO, DECLARED[operation.only or operation.right], strict=True):
                person = here[who]
                headers = {"X-XSRF-Token": person.xsrf} if person.xsrf else {}
                status = (await ask(url, person, body, **headers)).code
                if (200 if status in (302, 400, 404, 415) else status) != expected:
                    wrong.append((operation.id, who, expected, status))
        assert wrong == []


def test_public_operations_are_intended() -> None:
    """A wrong declaration must not silently open an operation to anonymous callers."""
    public = {one.path for one in OPERATIONS if one.right in (Right.ANYBODY, Right.KNOWN_OR_NEW)}
    assert public == {
        *("/livez", "/readyz", "/api/sign-in", "/api/sign-out", "/api/me", "/api/identity"),
        *("/api/visitor-cookie", "/api/mail/stop", "/api/pictures/{id}"),
        *("/api/password-reset", "/api/password-reset/check", "/api/password-reset/complete"),
    }


async def test_accounts_only_operations_are_absent_in_open_mode(tmp_path: Path) -> None:
    async with one_node(tmp_path, auth=Auth(mode="open")) as node:
        for operation in OPERATIONS:
            if operation.accounts_only:
                response = await ask(node.record.url + sample_path(operation, "ann"), ANONYMOUS)
                assert response.code == 404, operation.id


async def test_sample_requests_with_every_role(tmp_path: Path) -> None:
    """With and without the original's path prefix."""
    async with world(tmp_path) as here:
        wrong = []
        for path, body, statuses in EXAMPLES:
            ways = [path] if path.startswith("/") else [f"/chatMsg/{path}"]
            ways += [] if path.startswith("/") else [f"/test/mq/chatMsg/{path}"]
            for way in ways:
                address = here.url + way.format(here["ann"].user)
                for who, expected in zip(WHO, statuses, strict=True):
                    person = here[who]
                    headers = {"X-XSRF-Token": person.xsrf} if person.xsrf else {}
                    got = (await ask(address, person, body, **headers)).code
                    if path == "/api/sign-in":
                        got = 401 if got == 429 else got  # repeated failures are delayed
                    if got != expected:
                        wrong.append((way, who, expected, got))
        assert wrong == []


async def test_only_operators_see_readiness_details(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        for who, sees in (("nobody", False), ("ann", False), ("anna", False), ("root", True)):
            data = data_of(await ask(f"{here.url}/readyz", here[who]))
            assert isinstance(data, dict) is sees


# -- events -------------------------------------------------------------------------------------

CUSTOMER_SAYS = {"msg": "hi", "sender": "{ann}", "receiver": DESK}
AGENT_SAYS = {"msg": "hi", "sender": DESK, "receiver": "{ann}"}

# Key, data with ann's and ben's names, and the error that ann, ben and anna get ("" for none).
EVENTS: list[tuple[Key, dict[str, Any], str, str, str]] = [
    (Key.MESSAGE, CUSTOMER_SAYS, "", "forbidden", "forbidden"),
    (Key.MESSAGE, AGENT_SAYS, "forbidden", "forbidden", ""),
    (Key.MESSAGE, {**AGENT_SAYS, "sender": "anna"}, "forbidden", "forbidden", ""),
    (Key.MESSAGE, {**AGENT_SAYS, "sender": "root"}, "forbidden", "forbidden", "forbidden"),
    (Key.MESSAGE, {**AGENT_SAYS, "receiver": DESK}, "forbidden", "forbidden", "forbidden"),
    (Key.MESSAGE, {**CUSTOMER_SAYS, "receiver": "{ben}"}, "forbidden", "forbidden", "forbidden"),
    (Key.READ, {"conversation": "{ann}", "seq": 1}, "", "forbidden", ""),
    (Key.RESUME, {"conversation": "{ann}", "after": 0}, "", "forbidden", ""),
    (Key.RESUME, {"since": 0}, "forbidden", "forbidden", ""),
    (Key.TYPING, {"conversation": "{ann}", "typing": True}, "", "forbidden", ""),
    (Key.RATE, {"rating": "good"}, "", "", "forbidden"),  # their own closed case
    (Key.PING, {}, "", "", ""),
    *((key, {}, "unknown_key", "unknown_key", "unknown_key") for key in Key if key in (0, 1, 2)),
    *((key, {}, "unknown_key", "unknown_key", "unknown_key") for key in Key if key in (4, 5, 6)),
    *(
        (key, {}, "unknown_key", "unknown_key", "unknown_key")
        for key in Key
        if key in (10, 12, 14, 15, 16, 18, 19)
    ),
]


def test_every_event_key_is_in_the_table() -> None:
    """A new event needs a row in `EVENTS`."""
    assert {row[0] for row in EVENTS} == set(Key)


async def test_every_event_from_every_role(tmp_path: Path) -> None:
    """A forbidden event returns an error, and reaches no other client."""
    async with world(tmp_path) as here:
        clients = [await connected(here.url, here[who]) for who in ("ann", "ben", "anna")]
        ann, ben, _ = clients
        names = {"{ann}": here["ann"].user, "{ben}": here["ben"].user}
        wrong = []
        for key, data, *expected in EVENTS:
            text = json.dumps({"key": key, "data": data})
            for name, user in names.items():
                text = text.replace(name, user)
            for client, error in zip(clients, expected, strict=True):
                got = await error_to(client, text)
                if got != error:
                    wrong.append((key, data, client.user, error, got))
        assert wrong == []
        theirs = {event["data"]["conversation"] for event in ann.of(3)}
        assert theirs == {here["ann"].user}
        for private in (3, 7, 8):
            assert ben.of(private) == []
        for client in clients:
            await client.close()


async def error_to(client: V1Client, text: str) -> str:
    """Send an event followed by a PING; return the resulting error code, or ""."""
    errors, pongs = len(client.of(6)), len(client.of(13))
    await client.send_raw(text)
    await client.send({"key": 13, "data": {}})
    await client.wait_for(13, pongs + 1)
    new = client.of(6)[errors:]
    return new[0]["data"]["code"] if new else ""


async def test_customers_see_display_name_but_not_agent_account(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        ann = await connected(here.url, here["ann"])
        anna = await connected(here.url, here["anna"])
        await anna.say("hello", to=ann.user, client_id="c1")
        (event,) = await ann.wait_for(3)
        assert (event["data"]["sender"], event["data"]["agent"]) == (DESK, "anna")
        assert "author" not in event["data"]
        welcomes = [client.of(0)[0]["data"] for client in (ann, anna)]
        assert [one["role"] for one in welcomes] == ["customer", "agent"]
        assert [one["displayName"] for one in welcomes] == ["Ann", "anna"]
        assert welcomes[0]["renewal"] is None
        renewed = bearer("anna", welcomes[1]["renewal"])
        assert data_of(await ask(f"{here.url}/api/me", renewed))["user"] == "anna"
        for client in (ann, anna):
            await client.close()


# -- tickets ------------------------------------------------------------------------------------


async def test_ticket_opens_one_connection(tmp_path: Path) -> None:
    """Used, expired and forged tickets fail, as do those of another user or incarnation."""
    async with world(tmp_path) as here:
        person = here["ann"]
        address = await address_for(here.url, person)
        plain, _, used = address.partition("?ticket=")
        own = here.node.record
        right = Ticket(
            person.user, "customer", "Ann", 4_000_000_000, "j", own.number, own.incarnation
        )
        foreign = Tokens(b"x" * 32, "zmqchat")
        other_name = Tokens(await here.node.services.store.write(nodes.cluster_secret), "other")

        def ticket(tokens: Tokens = here.tokens, **changes: Any) -> str:
            return tokens.make(Purpose.TICKET, Ticket(**{**as_dict(right), **changes}))

        assert await welcome(person.user, address)
        refused = {
            "used before": used,
            "missing": None,
            "empty": "",
            "no ticket": "a.b.c",
            "another cluster's": ticket(foreign),
            "of a cluster with another name": ticket(other_name),
            "ended": ticket(exp=1_700_000_000, jti="e"),
            "for another node": ticket(node=own.number + 1, jti="n"),
            "for another life": ticket(inc=own.incarnation - 1, jti="i"),
            "for somebody else": ticket(sub="v-other", jti="o"),
            "for a role that is none": ticket(role="king", jti="r"),
            "an identity": person.headers["Authorization"].partition(" ")[2],
            "not signed": jwt.encode({"sub": person.user}, "", algorithm="none"),
        }
        for what, text in refused.items():
            query = "" if text is None else f"?ticket={text}"
            assert await close_code(person.user, plain + query) == 4500, what
        assert await welcome(person.user, f"{plain}?ticket={ticket(jti='fresh')}")
        assert "ticket_refused" in await noted(here)


def as_dict(ticket: Ticket) -> dict[str, Any]:
    """The fields of a ticket."""
    return {name: getattr(ticket, name) for name in ticket.__struct_fields__}


async def welcome(user: str, address: str) -> bool:
    """Connect, and return whether WELCOME arrived."""
    client = V1Client(user)
    await client.open(address, "zmqchat.v1")
    await client.wait_for(0)
    await client.close()
    return True


async def close_code(user: str, address: str) -> int | None:
    """Connect, and return the close code; no event may arrive before it."""
    client = V1Client(user)
    await client.open(address, "zmqchat.v1")
    await client.ended()
    assert client.events == []
    return client.close_code


async def noted(here: World) -> dict[str, list[AuditEntry]]:
    """Return the audit entries by action, after pending writes have finished."""
    running = here.node.services.tasks._running
    await until("all is written", lambda: not running, lambda: running)
    found = dict[str, list[AuditEntry]]()
    with open_database(here.database) as transactions, transactions.database.connection_context():
        for entry in audit_log.read(transactions.database):
            found.setdefault(entry.action, []).append(entry)
    return found


# -- identities ---------------------------------------------------------------------------------


async def test_visitors_with_the_same_name_get_separate_accounts(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        ann, ben = here["ann"], here["ben"]
        assert ann.user != ben.user
        for person in (ann, ben):
            client = await connected(here.url, person)
            await client.say("hi", client_id="c")
            await client.wait_for(5)
            await client.close()
        listed = json.loads((await ask(f"{here.url}/api/conversations", here["anna"])).body)
        assert listed["displayNames"] == {ann.user: "Ann", ben.user: "Ann"}
        renamed = data_of(await ask(f"{here.url}/api/identity", ann, {"displayName": " Änne "}))
        assert (renamed["user"], renamed["displayName"]) == (ann.user, "Änne")
        again = bearer(ann.user, renamed["token"])
        assert data_of(await ask(f"{here.url}/api/me", again))["displayName"] == "Änne"


async def test_visitor_cannot_use_the_desk_name(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        for who in ("nobody", "ann"):
            for name in (DESK, f" {DESK.upper()} "):
                refused = await ask(f"{here.url}/api/identity", here[who], {"displayName": name})
                assert error_of(refused) == (400, "name_of_the_desk")


async def test_visitor_renames_are_rate_limited(tmp_path: Path) -> None:
    """Each rename is a database write."""
    few = msgspec.convert({"identities_per_address_per_min": 3}, Limits)
    async with world(tmp_path, {"limits": few}) as here:
        names = [{"displayName": f"Ann {number}"} for number in range(5)]
        address = f"{here.url}/api/identity"
        codes = [(await ask(address, here["ann"], name)).code for name in names]
        assert codes == [200, 200, 200, 429, 429]
        assert (await ask(address, here["ben"], names[0])).code == 200


def vouched(**claims: Any) -> dict[str, str]:
    """Return the identity request that the shop's page sends for its user."""
    now = {"iss": "shop", "sub": "42", "name": "Zoé", "exp": 0, **claims}
    return {"token": jwt.encode(now, SITE_SECRET, algorithm="HS256")}


async def soon(here: World) -> int:
    """A moment 100 s ahead, by the database's clock."""
    return await here.node.services.store.time_ms() // 1000 + 100


@pytest.mark.parametrize("policy", ["off", "optional", "required"])
async def test_site_identity_policy(tmp_path: Path, policy: str) -> None:
    """`off` rejects site tokens, and `required` rejects anonymous visitors."""
    async with world(tmp_path, identity=policy) as here:
        identity = f"{here.url}/api/identity"
        answer = await ask(identity, body=vouched(exp=await soon(here)))
        if policy == "off":
            assert error_of(answer) == (401, "unauthenticated")
        else:
            granted = data_of(answer)
            assert granted["user"] == "shop:42"
            client = await connected(here.url, bearer("shop:42", granted["token"]))
            assert client.of(0)[0]["data"]["displayName"] == "Zoé"
            await client.close()
            late = await ask(identity, body=vouched(exp=await soon(here) - 1000))
            assert error_of(late) == (401, "unauthenticated")
        stranger = await ask(identity, body={"displayName": "Ann"})
        old = bearer("v-1", signed(here.tokens, sub="v-1"))
        history = await ask(f"{here.url}/chatMsg/getHistoryChat/v-1", old)
        if policy == "required":
            assert error_of(stranger) == error_of(history) == (401, "unauthenticated")
        else:
            assert stranger.code == history.code == 200


async def test_site_token_claims_are_normalized(tmp_path: Path) -> None:
    """Libraries may write numbers instead of strings, empty values and long names."""
    claims: list[tuple[dict[str, Any], str]] = [
        ({"sub": 42}, "Zoé"),
        ({"email": None, "fields": []}, "Zoé"),
        ({"email": 5, "fields": {"Plan": {}}}, "Zoé"),
        ({"nbf": None, "name": None}, "shop:42"),
        ({"name": "\u200b"}, "shop:42"),
        ({"name": "Mu\u0308ller"}, "Müller"),
        ({"name": "Anna\tM"}, "Anna M"),
        ({"name": "x" * 65}, "x" * 64),
    ]
    async with world(tmp_path) as here:
        for change, name in claims:
            exp = await soon(here) + 0.5
            answer = await ask(f"{here.url}/api/identity", body=vouched(exp=exp, **change))
            granted = data_of(answer)
            assert (granted["user"], granted["displayName"]) == ("shop:42", name)


async def test_users_of_a_removed_site_are_refused(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        person = bearer("old:1", signed(here.tokens, sub="old:1"))
        history = await ask(f"{here.url}/chatMsg/getHistoryChat/old:1", person)
        assert error_of(history) == (401, "unauthenticated")


# -- signing in ---------------------------------------------------------------------------------


async def test_sign_in_and_out(tmp_path: Path) -> None:
    """The cookie is HttpOnly, and changes also need the XSRF token."""
    async with world(tmp_path) as here:
        body = {"name": "anna", "password": PASSWORD}
        response = await ask(f"{here.url}/api/sign-in", body=body)
        cookie = response.headers["Set-Cookie"]
        for part in ("HttpOnly", "SameSite=Lax", "Path=/"):
            assert part in cookie
        assert "Secure" not in cookie
        anna = here["anna"]
        me = data_of(await ask(f"{here.url}/api/me", anna))
        assert me == {
            "picture": None,
            "user": "anna",
            "role": "agent",
            "displayName": "anna",
            "hasPassword": True,
            "xsrf": anna.xsrf,
        }
        out = f"{here.url}/api/sign-out"
        assert error_of(await ask(out, anna, {})) == (403, "forbidden")
        wrong = await ask(out, anna, {}, **{"X-XSRF-Token": here["root"].xsrf})
        assert error_of(wrong) == (403, "forbidden")
        gone = await ask(out, anna, {}, **{"X-XSRF-Token": anna.xsrf})
        assert re.match(r'zmqchat=(""|);.*expires=.*20[0-9]{2}', gone.headers["Set-Cookie"])
        assert "HttpOnly" in gone.headers["Set-Cookie"]
        assert {"sign_in", "sign_out"} <= set(await noted(here))


async def test_failed_sign_ins_are_indistinguishable_and_delayed(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        sign = f"{here.url}/api/sign-in"
        wrong = await ask(sign, body={"name": "root", "password": "wrong password"})
        unknown = await ask(sign, body={"name": "nobody at all", "password": "wrong"})
        assert wrong.body == unknown.body
        assert error_of(wrong) == (401, "sign_in_failed")
        for _ in range(5):
            last = await ask(sign, body={"name": "eve", "password": "guess"})
        last = await ask(sign, body={"name": "eve", "password": "guess"})
        assert error_of(last) == (429, "rate_limited")
        assert int(last.headers["Retry-After"]) >= 1
        wrong_bodies: list[object] = [
            {"name": "x"},
            [],
            {"name": 1, "password": "x"},
            {"link": 1},
        ]
        for bad in wrong_bodies:
            assert error_of(await ask(sign, body=bad)) == (400, "bad_json")


async def test_parallel_password_attempts_cannot_bypass_the_delay(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        body = {"name": "root", "password": "a guess or two"}
        sign = f"{here.url}/api/sign-in"
        AsyncHTTPClient.configure(None, max_clients=20)
        try:
            answers = await asyncio.gather(*(ask(sign, body=body) for _ in range(15)))
        finally:
            AsyncHTTPClient.configure(None)
        codes = [answer.code for answer in answers]
        assert (codes.count(401), codes.count(429)) == (5, 10)


async def test_invalid_links_delay_only_their_address(tmp_path: Path) -> None:
    """An account named "link" is not affected."""
    async with world(tmp_path, {"trusted_proxies": ["127.0.0.1"]}) as here:
        with open_database(here.database) as transactions:
            link = accounts.make_link(transactions, DESK)
            accounts.add_user(transactions, "link", role=Role.AGENT, password=PASSWORD)
        sign, stranger = f"{here.url}/api/sign-in", Person("x", {FORWARDED_FOR: "192.0.2.1"})
        for _ in range(6):
            last = await ask(sign, stranger, {"link": "made up"})
        assert error_of(last) == (429, "rate_limited")
        assert data_of(await ask(sign, body={"link": link}))["user"] == DESK
        assert (await sign_in(here.url, "link")).user == "link"
        for name in ("x" * 60_000, "\n"):
            bad = await ask(sign, body={"name": name, "password": PASSWORD})
            assert error_of(bad) == (401, "sign_in_failed")
        longest = max(
            map(
                len, here.node.services.limiter.sign_ins._failed_sign_ins._accounts._below_threshold
            )
        )
        assert longest <= 64


async def test_device_cookie_is_bound_to_enabled_account_and_password(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    async with world(tmp_path, {"trusted_proxies": ["127.0.0.1"]}) as here:
        everybody, limiter = here.everybody, here.node.services.limiter
        devices = {
            who: [c for c in person.headers.get("Cookie", "").split("; ") if "device" in c]
            for who, person in everybody.items()
        }

        async def signs_in(who: str, name: str, password: str = PASSWORD) -> int:
            """Try to sign in with a user's device cookie."""
            for _ in range(12):  # after that an account has to wait for a minute
                limiter.sign_ins.record_failure(name, request("192.0.2.1"))
            headers = {"Cookie": "".join(devices[who]), FORWARDED_FOR: "192.0.2.2"}
            body = {"name": name, "password": password}
            return (await ask(f"{here.url}/api/sign-in", Person(who, headers), body)).code

        def change() -> None:
            with open_database(here.database) as transactions:
                accounts.set_password(transactions, "anna", "another password")
                accounts.disable_user(transactions, "root")

        assert await signs_in("anna", "anna") == 200
        with monkeypatch.context() as crowded:  # simulate a full queue
            crowded.setattr(signing_in, "MAX_WAITING", 0)
            assert await signs_in("root", "root") == 200
        for who, name in (("nobody", "anna"), ("root", "anna"), ("anna", "root")):
            assert await signs_in(who, name) == 429
        await asyncio.to_thread(change)
        assert await signs_in("anna", "anna", "another password") == 429
        assert await signs_in("root", "root") == 429


@pytest.mark.parametrize("tls", [False, True], ids=["plain", "tls"])
async def test_tls_requires_the_host_cookie_prefix(tmp_path: Path, tls: bool) -> None:
    """Another host or port could have planted a cookie without it."""
    async with world(tmp_path, {"trusted_proxies": ["127.0.0.1"]}) as here:
        told = {"X-Forwarded-Proto": "https" if tls else "http", FORWARDED_FOR: "192.0.2.1"}
        token = here["anna"].headers["Cookie"].partition(";")[0].removeprefix("zmqchat=")
        codes = []
        for name in ("zmqchat", "__Host-zmqchat"):
            shown = Person("anna", {**told, "Cookie": f"{name}={token}"})
            codes.append((await ask(f"{here.url}/api/me", shown)).code)
        assert codes == ([401, 200] if tls else [200, 401])
        body = {"name": "anna", "password": PASSWORD}
        answer = await ask(f"{here.url}/api/sign-in", Person("x", told), body)
        given = answer.headers["Set-Cookie"]
        assert given.startswith("__Host-zmqchat=" if tls else "zmqchat=")
        assert ("Secure" in given) == tls


async def test_link_signs_in_once(tmp_path: Path) -> None:
    async with world(tmp_path) as here:

        def make() -> str:
            with open_database(here.database) as transactions:
                return accounts.make_link(transactions, DESK)

        link = {"link": await asyncio.to_thread(make)}
        first = await ask(f"{here.url}/api/sign-in", body=link)
        assert data_of(first)["role"] == "admin"
        second = await ask(f"{here.url}/api/sign-in", body=link)
        assert error_of(second) == (401, "sign_in_failed")


async def test_first_password_is_set_once_and_revokes_earlier_sign_ins(tmp_path: Path) -> None:
    async with world(tmp_path) as here:

        def make() -> str:
            with open_database(here.database) as transactions:
                return accounts.make_link(transactions, DESK)

        def entered(response: HTTPResponse) -> Person:
            me = data_of(response)
            return Person(me["user"], {"Cookie": cookie_of(response)}, me["xsrf"])

        me = f"{here.url}/api/me"
        link = {"link": await asyncio.to_thread(make)}
        signed_in = await ask(f"{here.url}/api/sign-in", body=link)
        assert data_of(signed_in)["hasPassword"] is False
        old = entered(signed_in)
        wanted = {"password": "short", "displayName": "Rosa"}
        headers = {"X-XSRF-Token": old.xsrf}
        assert error_of(await ask(me, old, wanted, **headers)) == (400, "bad_argument")
        wanted["password"] = "long enough"
        new = entered(await ask(me, old, wanted, **headers))
        known = data_of(await ask(me, new))
        assert (known["displayName"], known["hasPassword"]) == ("Rosa", True)
        assert error_of(await ask(me, old)) == (401, "unauthenticated")
        again = await ask(me, new, wanted, **{"X-XSRF-Token": new.xsrf})
        assert error_of(again) == (403, "forbidden")
        assert (await sign_in(here.url, DESK, "long enough")).user == DESK
        for who in ("ann", "carl"):
            person = here[who]
            token = {"X-XSRF-Token": person.xsrf} if person.xsrf else {}
            assert error_of(await ask(me, person, wanted, **token)) == (403, "forbidden")


async def test_new_password_revokes_cookies_tokens_and_tickets(tmp_path: Path) -> None:
    """So does disabling the account."""
    async with world(tmp_path) as here:
        anna = await connected(here.url, here["anna"])
        renewal = bearer("anna", anna.of(0)[0]["data"]["renewal"])
        await anna.close()

        def change() -> None:
            with open_database(here.database) as transactions:
                accounts.set_password(transactions, "anna", "another password")
                accounts.disable_user(transactions, "root")

        await asyncio.to_thread(change)
        me = f"{here.url}/api/me"
        assert error_of(await ask(me, here["anna"])) == (401, "unauthenticated")
        assert error_of(await ask(me, renewal)) == (401, "unauthenticated")
        assert error_of(await ask(me, here["root"])) == (403, "disabled")
        body = {"name": "root", "password": PASSWORD}
        assert error_of(await ask(f"{here.url}/api/sign-in", body=body)) == (403, "disabled")
        assert (await sign_in(here.url, "anna", "another password")).user == "anna"


@pytest.mark.parametrize(
    ("change", "code", "told"),
    [
        ("disable", CloseCode.BANNED, []),
        ("erase", CloseCode.BANNED, [Key.ERASED]),
        ("set_password", CloseCode.UNKNOWN, []),
    ],
)
async def test_customer_account_is_checked_on_connect(
    tmp_path: Path, change: str, code: CloseCode, told: list[Key]
) -> None:
    """Even if the conversation is already followed, or the ticket predates the change."""
    async with world(tmp_path) as here:
        anna = await connected(here.url, here["anna"])
        ann, ben = here["ann"], here["ben"]
        client = await connected(here.url, ann)
        await client.say("hello")
        await client.wait_for(3)
        await client.close()
        before = await address_for(here.url, ann)

        def make_change() -> None:
            with open_database(here.database) as transactions:
                if change == "disable":
                    accounts.disable_user(transactions, ann.user)
                elif change == "erase":
                    privacy.erase(transactions, ann.user, desk=DESK)
                else:
                    accounts.set_password(transactions, ann.user, "a password")

        await asyncio.to_thread(make_change)
        for address in (before, await address_for(here.url, ann)):
            client = V1Client(ann.user)
            await client.open(address, V1)
            await client.ended()
            assert client.close_code == code
            assert [event["key"] for event in client.events] == told
        await (await connected(here.url, ben)).close()
        (refused,) = (await noted(here))["refused"]
        assert (refused.actor == ann.user) is (change != "erase")
        assert ann.user not in str(refused.detail)
        await anna.close()


async def test_replaced_identity_cannot_displace_a_session(tmp_path: Path) -> None:
    async with world(tmp_path, {"sessions": SessionRules(customer="one")}) as here:
        ann = here["ann"]

        def change() -> None:
            with open_database(here.database) as transactions:
                accounts.set_password(transactions, ann.user, PASSWORD)

        await asyncio.to_thread(change)
        owner = await connected(here.url, await sign_in(here.url, ann.user))
        thief = V1Client(ann.user)
        await thief.open(await address_for(here.url, ann), V1)
        await thief.ended()
        assert thief.close_code == CloseCode.UNKNOWN
        await owner.send({"key": 13})
        await owner.wait_for(13)
        await owner.close()


async def test_sign_out_revokes_copied_cookies_and_renewal_tokens(tmp_path: Path) -> None:
    """A leftover ticket gives no lasting session; a sign-in in another browser stays valid."""
    async with world(tmp_path) as here:
        me, anna = f"{here.url}/api/me", here["anna"]
        other = await sign_in(here.url, "anna")
        thief = await connected(here.url, anna)
        renewal = bearer("anna", thief.of(0)[0]["data"]["renewal"])
        moved = await connected(here.url, renewal)
        again = bearer("anna", moved.of(0)[0]["data"]["renewal"])
        ticket = await address_for(here.url, again)
        for one in (anna, renewal, again):
            assert data_of(await ask(me, one))["user"] == "anna"
        out = await ask(f"{here.url}/api/sign-out", anna, {}, **{"X-XSRF-Token": anna.xsrf})
        assert data_of(out) is None
        for one in (anna, renewal, again):
            assert error_of(await ask(me, one)) == (401, "unauthenticated")
        late = await connected_at(ticket, again)
        for client in (thief, moved):  # an agent has one session
            await client.ended()
        here.node.services.chat.revocation.recheck.soon()
        await late.ended()
        assert late.close_code == 4500
        assert data_of(await ask(me, other))["user"] == "anna"


# -- pages of elsewhere -------------------------------------------------------------------------


async def test_framing_and_cors_policy(tmp_path: Path) -> None:
    """Sites may frame the customer's page but not the desk; a preflight allows no cookies."""
    async with world(tmp_path) as here:

        async def policy(path: str) -> str:
            return (await ask(here.url + path)).headers["Content-Security-Policy"]

        assert "frame-ancestors 'self' https://shop.example" in await policy("/")
        for path in ("/desk", "/sign-in"):
            assert "frame-ancestors 'none'" in await policy(path)


async def test_tokens_of_another_cluster_change_nothing(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        asyncio.get_running_loop().set_debug(False)  # too slow for this many requests
        ann, anna = [await connected(here.url, here[who]) for who in ("ann", "anna")]
        await ann.say("one", client_id="c1")
        await anna.wait_for(Key.MESSAGE)
        before = await asyncio.to_thread(rows_of, here)
        for number, stranger in enumerate(strangers(here["anna"].user)):
            for path, body, _ in EXAMPLES:
                way = path if path.startswith("/") else f"/chatMsg/{path}"
                address = here.url + way.format(here["ann"].user)
                for sent in (None, body or {}):
                    answer = await ask(address, stranger, sent)
                    harmless = (
                        path == "/livez"
                        or (sent is None and path.startswith("/api/mail/stop"))  # to a page
                        or (path == "/api/visitor-cookie" and b'"data":null' in answer.body)
                    )
                    assert 400 <= answer.code < 500 or harmless, address
            await anna.say("two", to=ann.user, client_id=f"c{number}")
        await ann.wait_for(Key.MESSAGE, 1 + number + 1)
        after = await asyncio.to_thread(rows_of, here)
        assert after.pop("message") == before.pop("message") + number + 1
        assert after.pop("ended_wait") == before.pop("ended_wait") + 1  # ann was answered
        assert after == before
        for client in (ann, anna):
            await client.close()


def strangers(agent: str) -> list[Person]:
    """Return callers with agent tokens signed by another cluster."""
    tokens = Tokens(b"x" * 32, "zmqchat")
    found = []
    for purpose in Purpose:
        text = signed(tokens, purpose, sub=agent, role="admin", pv=1, jti="j")
        cookie = {"Cookie": f"zmqchat={text}", "X-XSRF-Token": tokens.xsrf("j")}
        found += [bearer(agent, text), Person(agent, cookie)]
    return found


def rows_of(here: World) -> dict[str, int]:
    """Count the rows of each table, except the audit log and the search index."""
    with open_database(here.database) as transactions, transactions.database.connection_context():
        by_themselves = {"audit", "search_mark", "search_text", "user_word", "details_word"}
        tables = [m for m in models.tables() if m._meta.table_name not in by_themselves]
        return {
            model._meta.table_name: model.select().bind(transactions.database).count()
            for model in tables
        }


async def test_refused_connections_leave_no_session(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        address = f"{here.url}/websocket/mq/chat/{here['ann'].user}".replace("http", "ws", 1)
        for _ in range(5):
            assert await close_code(here["ann"].user, address) == 4500
        sessions = here.node.services.chat.hub
        await until("no session", lambda: len(sessions) == 0, lambda: len(sessions))
