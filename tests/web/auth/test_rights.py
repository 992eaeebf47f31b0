"""Access control: every REST operation and event for every role, and cross-origin requests."""

import asyncio
import contextlib
import json
from pathlib import Path
from typing import Any

import pytest
from msgspec.structs import replace

from tests.settings.admin import admin_node
from tests.support.accounts import (
    ANONYMOUS,
    PASSWORD,
    Person,
    ask,
    bearer,
    connected,
    data_of,
    sign_in,
)
from tests.support.client import DESK, until
from tests.support.jobs import finish_woken_jobs
from tests.support.team_shop import (
    add_agent,
    create_mail_token,
    post_mail,
    receive_mail,
    team_settings,
)
from tests.web.example_requests import (
    ADMINS,
    AGENTS,
    AGENTS_TOO,
    ANY_KNOWN,
    EXAMPLES,
    OPEN,
    OPTIONAL_AUTH,
    OWN,
    rows_of,
    sample_path,
)
from tests.web.one_node import GENEROUS, one_node
from tests.web.teams import call, configure, request, start_conversation, two_teams, write_to
from tests.web.world import (
    close_code,
    error_to,
    signed,
    world,
)
from zmqchat.config import Auth
from zmqchat.features.installed import ROUTES
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.tokens import Purpose, Tokens
from zmqchat.store.accounts import teams
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import Only

# -- addresses ----------------------------------------------------------------------------------

# Each tuple has the expected status for these callers, in this order.
WHO = ("nobody", "ann", "ben", "carl", "faq", "anna", "root", "forged", "late")


# The statuses that each declaration implies; 200 stands for any response except a denial.
DECLARED = {
    Right.ANYBODY: OPEN,
    Right.OPTIONAL_AUTH: OPTIONAL_AUTH,
    Right.SIGNED_IN: ANY_KNOWN,
    Right.AGENT: AGENTS,
    Right.LEAD: ADMINS,  # test_team_access.py covers leads and auditors
    Right.AUDITOR: ADMINS,
    Right.ADMIN: ADMINS,
    Right.OPERATOR: ADMINS,
    Right.COMMAND: ADMINS,
    Only.OWNER: OWN,
    Only.OWNER_OR_AGENT: AGENTS_TOO,
    Only.AGENT: AGENTS,
    Only.SIGNED_IN: ANY_KNOWN,
    Only.INVITED: (403,) * 7 + (401, 401),
    Only.MAIL_RECIPIENT: (401,) * 9,
    Only.MAIL_FORWARDER: (401,) * 9,
    Only.BRIDGE: (401,) * 9,
    Only.MESSENGER: OPEN,  # the sample account does not exist
}
# Other operations get an invalid body, so that they change nothing.
BODIES = {"postMe": {"password": PASSWORD, "displayName": "x"}}


@pytest.mark.long
async def test_declared_access_is_enforced(tmp_path: Path) -> None:
    async with world(tmp_path, {"limits": GENEROUS}) as here:
        wrong = []
        for operation in sorted(ROUTES.operations, key=lambda one: one.id == "postSignOut"):
            url = here.url + sample_path(operation, here["ann"].user)
            body = BODIES.get(operation.id, [0]) if operation.method == "POST" else None
            for who, expected in zip(WHO, DECLARED[operation.only or operation.right], strict=True):
                person = here[who]
                headers = {"X-XSRF-Token": person.xsrf} if person.xsrf else {}
                status = (await ask(url, person, body, **headers)).code
                if (200 if status in (302, 400, 404, 415, 424) else status) != expected:
                    wrong.append((operation.id, who, expected, status))
        assert wrong == []


def test_public_operations_are_intended() -> None:
    """A wrong declaration must not silently open an operation to anonymous callers."""
    public = {
        one.path for one in ROUTES.operations if one.right in (Right.ANYBODY, Right.OPTIONAL_AUTH)
    }
    assert public == {
        *("/livez", "/readyz", "/api/sign-in", "/api/sign-out", "/api/me", "/api/identity"),
        *("/api/visitor-cookie", "/api/mail/stop", "/api/mail/stop-alerts", "/api/pictures/{id}"),
        *("/api/mail/rating", "/api/mail/stop-notices"),
        "/api/socket-check",
        *("/api/articles", "/api/articles/{slug}"),
        *("/api/mailboxes/{mailbox}/mail", "/api/mailboxes/{mailbox}/mime"),
        "/api/messengers/{messenger}/hook",
        *("/api/messengers/{messenger}/messages", "/api/messengers/{messenger}/edits"),
        *("/api/messengers/{messenger}/deliveries", "/api/messengers/{messenger}/blocks"),
        *("/api/password-reset", "/api/password-reset/check", "/api/password-reset/complete"),
        *("/api/sso/start", "/api/sso/complete", "/api/sso/logout"),
        *("/api/sign-in/second-factor", "/api/sign-in/enrol"),
        *("/api/sign-in/passkey", "/api/sign-in/passkey/challenge"),
    }


@pytest.mark.long
async def test_accounts_only_operations_are_absent_in_open_mode(tmp_path: Path) -> None:
    async with one_node(tmp_path, auth=Auth(mode="open")) as node:
        for operation in ROUTES.operations:
            if operation.accounts_only:
                response = await ask(node.record.url + sample_path(operation, "ann"), ANONYMOUS)
                assert response.code == 404, operation.id


@pytest.mark.long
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


async def list_readers(here, path, callers):
    statuses = {who: (await request(here, who, path)).code for who in callers}
    assert set(statuses.values()) <= {200, 401, 403, 404}, statuses
    return {who for who, status in statuses.items() if status == 200}


async def test_each_right_admits_only_its_roles(tmp_path):
    ranks = ("nobody", "ann", "anna", "lea", "audrey", "root")
    async with two_teams(tmp_path) as here:
        for path, lowest in (
            ("/api/conversations", "anna"),
            ("/api/ratings", "lea"),
            ("/api/read-log", "audrey"),
            ("/api/tokens", "root"),
        ):
            assert await list_readers(here, path, ranks) == set(ranks[ranks.index(lowest) :]), path


async def test_customers_read_only_their_own_history_and_no_notes(tmp_path):
    async with world(tmp_path) as here:
        await call(here, "ann", "/api/messages", {"msg": "hello"})
        ann, staff = here["ann"].user, {"faq", "anna", "root"}
        assert await list_readers(here, f"/chatMsg/getHistoryChat/{ann}", WHO) == {"ann", *staff}
        for path in (f"/api/conversations/{ann}/entries", f"/api/customers/{ann}"):
            assert await list_readers(here, path, WHO) == staff, path


# -- teams --------------------------------------------------------------------------------------


async def test_another_teams_conversation_looks_like_a_missing_one(tmp_path):
    async with two_teams(tmp_path) as here:
        ann = here["ann"].user
        paths = [f"/api/conversations/{ann}{part}" for part in ("", "/entries", "/topics")]
        paths += [f"/chatMsg/getHistoryChat/{ann}", f"/api/customers/{ann}"]
        paths += ["/api/conversations", "/chatMsg/getUserList", "/api/search?q=hello"]
        missing = {path: (await request(here, "sam", path)).body for path in paths}
        file = await start_conversation(here, "ann", "sales")
        for path, body in missing.items():
            assert (await request(here, "sam", path)).body == body, path
            assert (await request(here, "anna", path)).body != body, path
        assert await list_readers(here, f"/api/files/{ann}/{file}", ("anna", "sam")) == {"anna"}


async def test_an_assignee_from_another_team_reads_until_the_handover(tmp_path):
    async with two_teams(tmp_path) as here:
        path = f"/api/conversations/{await write_to(here, 'ann', 'sales')}"
        for change, has_access in (({"to": "sam"}, True), ({"to": "anna", "seen": "sam"}, False)):
            await call(here, "root", f"{path}/case", {"act": "give", **change})
            assert (await request(here, "sam", path)).code == (200 if has_access else 404)
            assert bool(await call(here, "sam", "/api/conversations")) == has_access


async def test_a_removal_from_a_team_applies_before_the_node_is_notified(tmp_path):
    async with two_teams(tmp_path) as here:
        path = f"/api/conversations/{await write_to(here, 'ann', 'sales')}"
        assert await list_readers(here, path, ("anna", "lea")) == {"anna", "lea"}
        await finish_woken_jobs(here.node.jobs)
        await here.node.services.store.write(teams.set_member, "sales", "anna", member=False)
        assert await list_readers(here, path, ("anna", "lea")) == {"lea"}


async def test_an_auditor_reads_the_notes_of_any_team_but_writes_none(tmp_path):
    async with two_teams(tmp_path) as here:
        path = f"/api/conversations/{await write_to(here, 'ann', 'sales')}/entries"
        await call(here, "anna", path, {"msg": "a regular"})
        assert (await request(here, "audrey", path, {"msg": "seen"})).code == 403
        assert (await call(here, "audrey", path))[-1]["msg"] == "a regular"


async def test_a_lead_gets_only_her_teams_statistics(tmp_path):
    async with two_teams(tmp_path) as here:
        await write_to(here, "ann", "sales")
        await write_to(here, "ben", "support")
        for who, waiting in (("lea", 1), ("audrey", 2)):
            assert (await call(here, who, "/api/numbers"))["waiting"] == waiting
        assert (await request(here, "lea", "/api/numbers?team=support")).code == 403


async def test_a_mention_is_listed_only_while_its_conversation_is_visible(tmp_path):
    async with two_teams(tmp_path) as here:
        path = f"/api/conversations/{await write_to(here, 'ann', 'sales')}"
        await call(here, "anna", f"{path}/entries", {"msg": "@lea @sam look"})
        assert len(await call(here, "lea", "/api/notifications")) == 1
        assert await call(here, "sam", "/api/notifications") == []
        await call(here, "anna", f"{path}/case", {"act": "give", "team": "support"})
        assert await call(here, "lea", "/api/notifications") == []


async def test_a_link_does_not_reveal_another_teams_conversation(tmp_path):
    async with two_teams(tmp_path) as here:
        ann, ben = await write_to(here, "ann", "sales"), await write_to(here, "ben", "support")
        path, link = f"/api/conversations/{ann}/person", {"act": "link", "conversation": ben}
        assert (await request(here, "anna", path, link)).code == 404
        await call(here, "root", path, link)
        assert ben in str(await call(here, "root", path))
        assert ben not in str(await call(here, "anna", path))


async def test_statistics_name_agents_only_if_that_is_enabled(tmp_path):
    async with world(tmp_path) as here:
        await call(here, "carl", "/api/messages", {"msg": "hello"})
        await call(here, "anna", "/api/messages", {"msg": "hi", "receiver": "carl"})
        for is_on, status in ((True, 200), (False, 403)):
            await configure(here, "desk/-", agent_statistics=is_on)
            assert ("anna" in str(await call(here, "root", "/api/numbers"))) == is_on
            assert (await request(here, "root", "/api/numbers?agent=anna")).code == status


@contextlib.asynccontextmanager
async def sales_mailbox(folder):
    """Yield the shop and the mailbox's token. Anna is in sales, and Ben in repairs."""
    async with team_settings() as settings:
        settings["mailboxes"] = [replace(one, team="sales") for one in settings["mailboxes"]]
        async with admin_node(folder, **settings) as shop:
            for name, team in (("anna", "sales"), ("ben", "repairs")):
                await add_agent(shop, name, team)
                shop.people[name] = await sign_in(shop.url, name)
            yield shop, await create_mail_token(shop)


async def test_a_mailbox_and_its_set_aside_mail_stay_within_its_team(tmp_path):
    async with sales_mailbox(tmp_path) as (shop, token):
        head = "From: news@b.example\nTo: support@shop.example\nAuto-Submitted: auto-replied"
        await post_mail(shop, token, f"{head}\nSubject: Holiday\n\nBack soon.\n")
        for path, text in (("/api/mailboxes", "support@"), ("/api/set-aside", "Holiday")):
            assert text in str(await shop.call(path, who="anna"))
            assert text not in str(await shop.call(path, who="ben"))


async def test_only_its_author_reads_a_draft_and_its_subject_needs_access(tmp_path):
    async with sales_mailbox(tmp_path) as (shop, token):
        zoe, path = await receive_mail(shop, token, "zoe@home.example"), "/api/drafts/first"
        content = {"kind": "answer", "conversation": zoe, "subject": "Parcel", "msg": "Dear Zoe"}
        await shop.call(path, {"version": "a.1", "content": content}, "anna")
        assert "Parcel" in str(await shop.call(path, who="anna"))
        assert (await shop.ask(path)).code == 404  # even for an admin
        await shop.call(f"/api/conversations/{zoe}/case", {"act": "give", "team": "repairs"})
        draft = str(await shop.call(path, who="anna"))
        assert ("Dear Zoe" in draft, "Parcel" in draft) == (True, False)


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
    (Key.LOOKING, {"looking": True}, "forbidden", "forbidden", ""),
    (Key.LISTS, {}, "forbidden", "forbidden", ""),
    (Key.ONLINE, {}, "forbidden", "forbidden", ""),
    (Key.PING, {}, "", "", ""),
    *((key, {}, "unknown_key", "unknown_key", "unknown_key") for key in Key if key in (0, 1, 2)),
    *((key, {}, "unknown_key", "unknown_key", "unknown_key") for key in Key if key in (4, 5, 6)),
    *(
        (key, {}, "unknown_key", "unknown_key", "unknown_key")
        for key in Key
        if key in (10, 12, 14, 15, 16, 18, 19, Key.HIDDEN, Key.QUEUE, Key.NOTIFICATION, Key.EDIT)
        or key in (Key.DELIVERY, Key.SET_ASIDE, Key.STORAGE, Key.DRAFTS, Key.PAUSE, Key.TURN)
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


# -- cross-origin requests ----------------------------------------------------------------------


async def test_framing_and_cors_policy(tmp_path: Path) -> None:
    """Sites may frame the customer's page but not the desk; a preflight allows no cookies."""
    async with world(tmp_path) as here:

        async def policy(path: str) -> str:
            return (await ask(here.url + path)).headers["Content-Security-Policy"]

        assert "frame-ancestors 'self' https://shop.example" in await policy("/")
        for path in ("/desk", "/sign-in"):
            assert "frame-ancestors 'none'" in await policy(path)


@pytest.mark.long
@pytest.mark.parametrize("step", [5, pytest.param(1, marks=pytest.mark.large)])
async def test_tokens_of_another_cluster_change_nothing(tmp_path: Path, step: int) -> None:
    """The step is odd, so that each path gets both bearer tokens and cookies."""
    async with world(tmp_path) as here:
        asyncio.get_running_loop().set_debug(False)  # too slow for this many requests
        ann, anna = [await connected(here.url, here[who]) for who in ("ann", "anna")]
        await ann.say("one", client_id="c1")
        await anna.wait_for(Key.MESSAGE)
        before = await asyncio.to_thread(rows_of, here)
        for number, stranger in enumerate(strangers(here["anna"].user)):
            for path, body, _ in EXAMPLES[number % step :: step]:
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


async def test_refused_connections_leave_no_session(tmp_path: Path) -> None:
    async with world(tmp_path) as here:
        address = f"{here.url}/websocket/mq/chat/{here['ann'].user}".replace("http", "ws", 1)
        for _ in range(5):
            assert await close_code(here["ann"].user, address) == 4500
        sessions = here.node.services.chat.hub
        await until("no session", lambda: len(sessions) == 0, lambda: len(sessions))
