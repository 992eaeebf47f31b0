"""What each scope allows, in one request and in several."""

import json
import re

import pytest

from tests.features.email.intake.shop import ANN, EVE, SUPPORT, open_shop
from tests.support.accounts import ANONYMOUS, Person, ask, data_of
from tests.support.client import eventually
from tests.support.scoped_tokens import scoped
from tests.support.shop import Shop
from tests.web.example_requests import sample_path
from tests.web.one_node import GENEROUS, one_node
from tests.web.teams import call
from tests.web.world import close_code, noted, world
from zmqchat.chat.sessions.permissions import Identity
from zmqchat.config import Auth, Node
from zmqchat.errors import Refused
from zmqchat.features.installed import ROUTES
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.scopes import Scope
from zmqchat.store.channels import routes
from zmqchat.store.jobs import pinned_work
from zmqchat.web.auth.rights import Right

MARKER = "zqxmarker"
WRITING = (Scope.DRAFT, Scope.ORGANISE, Scope.SEND, Scope.ERASE)


def second_node(folder, here):
    nodes = [Node("n2", "127.0.0.1:0")]
    auth = Auth(mode="accounts")
    return one_node(
        folder, database=here.database, nodes=nodes, auth=auth, operators=[], limits=GENEROUS
    )


async def pin_work(here):
    """Make other nodes relay to the first one."""
    for work in {route.handler.work for route in ROUTES if hasattr(route.handler, "work")}:
        await here.node.services.store.write(pinned_work.pin, work, here.node.record, None)


async def try_operation(url, operation, caller):
    """The body is invalid, so that nothing changes."""
    body = [0] if operation.method == "POST" else None
    return await ask(url + sample_path(operation, "carl"), caller, body)


@pytest.mark.long
async def test_every_operation_with_every_scope_on_two_nodes(tmp_path):
    async with world(tmp_path, {"limits": GENEROUS}) as here, second_node(tmp_path, here) as other:
        await pin_work(here)
        for scope in Scope:
            caller = await scoped(here.node, "program", scope, user="root")
            for url in (here.url, other.record.url):
                for operation in ROUTES.operations:
                    await check_access(url, operation, caller, scope)


async def check_access(url, operation, caller, scope):
    response = await try_operation(url, operation, caller)
    context = (operation.id, scope, response.body[:200])
    assert "Set-Cookie" not in response.headers, context
    if operation.right is Right.ANYBODY:
        assert not operation.scopes, context
        assert response.code == (await try_operation(url, operation, ANONYMOUS)).code, context
    elif scope in operation.scopes:
        assert response.code in (200, 400, 404), context
    else:
        assert response.code == 403, context
        refusal = json.loads(response.body)
        assert refusal["reason"] == "missing_scope", context
        assert refusal["data"] == {"scopes": list(operation.scopes)}
        assert all(one in refusal["msg"] for one in operation.scopes)


@pytest.mark.long
async def test_scopes_raise_the_rights_of_a_bot_but_not_of_a_person(tmp_path):
    async with world(tmp_path, {"limits": GENEROUS}) as here:
        agent = await scoped(here.node, "laptop", *Scope, user="anna")
        bots = {scope: await scoped(here.node, "program", scope) for scope in Scope}
        for operation in ROUTES.operations:
            if operation.right not in (Right.LEAD, Right.AUDITOR, Right.ADMIN):
                continue
            assert (await try_operation(here.url, operation, agent)).code == 403, operation.id
            for scope in operation.scopes:
                status = (await try_operation(here.url, operation, bots[scope])).code
                expected = (200, 400, 404) if scope in ("reports", "erase", "admin") else (403,)
                assert status in expected, (operation.id, scope)


@pytest.mark.long
async def test_a_relayed_request_keeps_its_token(tmp_path):
    async with world(tmp_path) as here, second_node(tmp_path, here) as other:
        await pin_work(here)
        shop = await scoped(here.node, "shop", "erase")

        async def erase():
            url = f"{other.record.url}/api/customers/carl/erasure"
            return data_of(await ask(url, shop, {"confirm": "erase"}))["done"]

        await eventually(erase)
        entries = [one for group in (await noted(here)).values() for one in group]
        assert {(one.node, one.token) for one in entries if one.actor == "shop"} == {("n1", "shop")}


async def test_no_token_is_exchanged_for_another_credential(tmp_path):
    async with world(tmp_path) as here:
        caller = await scoped(here.node, "laptop", *set(Scope) - {Scope.ADMIN}, user="root")
        token = caller.headers["Authorization"].removeprefix("Bearer ")
        file = (
            "/api/files/carl/" + data_of(await ask(f"{here.url}/api/files/carl", caller, {}))["id"]
        )
        for path, body, status in [
            ("/chatMsg/getWebSocketAddress/root", None, 403),
            (f"{file}/playback", None, 403),
            (f"{file}?token={token}", None, 401),
            ("/api/identity", {"displayName": "Root"}, 403),
            ("/api/visitor-cookie", {"act": "keep"}, 401),
            ("/api/me/phone-link", None, 403),
            ("/api/me/factors/setup", {}, 403),
            ("/api/profile", {"email": EVE}, 403),  # it would get a password reset
            ("/api/team/accounts/anna/link", {}, 403),
            ("/api/tokens", {"name": "more", "scopes": ["admin"]}, 403),
        ]:
            assert (await ask(here.url + path, caller, body)).code == status, path
        socket = here.url.replace("http", "ws", 1) + f"/websocket/mq/chat/root?ticket={token}"
        assert await close_code("root", socket) == 4500
        as_cookie = Person("root", {"Cookie": f"zmqchat={token}"})
        assert (await ask(f"{here.url}/api/me", as_cookie)).code == 401

        # These guards apply even if an operation is opened by mistake.
        authenticator = here.node.services.access.authenticator
        identity = Identity("root", Role.ADMIN, "desk", "Root", scopes=frozenset(Scope))
        with pytest.raises(Refused, match="no scope"):
            authenticator.renewal_token(identity)
        with pytest.raises(Refused, match="no scope"):
            authenticator.websocket_query(identity, "root", None)


async def add_marked_conversations(shop):
    """Put the marker into a customer's texts, and into the team's texts about them."""
    await shop.receive(MARKER, Subject=MARKER, From=f"{MARKER} <{ANN}>")
    mail = await shop.customer()
    chat = await shop.chat(f"{MARKER}@home.example")
    await shop.call("/api/messages", {"msg": MARKER}, "ann")
    await shop.call(f"/api/customers/{chat}", {"fields": {"Wish": MARKER}})
    await shop.call("/api/messages", {"receiver": chat, "msg": MARKER, "clientId": "old"})
    await shop.call(
        "/api/messages", {"receiver": chat, "msg": MARKER, "clientId": "later", "delayMs": 10**8}
    )
    await shop.call(f"/api/conversations/{mail}/entries", {"msg": MARKER, "clientId": "note"})
    await shop.call(
        f"/api/conversations/{mail}/case",
        {"act": "snooze", "seq": 1, "msg": MARKER, "clientId": "act"},
    )
    await shop.call("/api/drafts/old", make_draft(mail, MARKER))
    return mail, chat


def make_draft(conversation, msg):
    return {
        "version": "a.1",
        "content": {"kind": "answer", "conversation": conversation, "msg": msg},
    }


def list_writes(mail, chat):
    """Return paths, bodies and statuses. Some repeat the ids that the token's owner has used."""
    case = f"/api/conversations/{mail}"
    new_mail = {"mailbox": SUPPORT.id, "to": EVE, "subject": "Hi", "msg": "Hi", "clientId": "m"}
    notice = {"conversation": chat, "msg": "Hi"}
    lists = ("me", "labels", "team", "teams", "workload", "mailboxes")
    return [
        *((f"/api/{name}", None, 200) for name in lists),
        (f"{case}/case", {"act": "snooze", "seq": 1, "clientId": "act"}, 200),
        (f"{case}/case", {"act": "done", "seq": 1, "version": 1}, 400),
        (f"{case}/entries", {"msg": "Hi", "clientId": "note"}, 200),
        (f"{case}/entries", {"msg": "Hi"}, 200),
        ("/api/labels", {"name": "Tents"}, 200),
        (f"{case}/labels", {"add": [1]}, 200),
        (f"{case}/case", {"act": "take"}, 200),
        (f"{case}/duplicate", {"of": chat}, 400),
        ("/api/workload/share-out", {"assignee": "root", "scope": "open", "to": ["anna"]}, 200),
        ("/api/drafts/old", make_draft(mail, "Hi"), 200),
        ("/api/drafts/new", make_draft(mail, "Hi"), 200),
        ("/api/messages", {"receiver": chat, "msg": "Hi", "clientId": "old"}, 409),
        ("/api/notices", {"clientId": "old", "messages": [notice]}, 409),
        ("/api/messages/scheduled/old", {"act": "deliver"}, 200),
        ("/api/messages/scheduled/later", {"act": "deliver"}, 200),
        (f"/api/conversations/{chat}/messages/2", {"act": "withdraw"}, 403),
        (
            f"/api/conversations/{chat}/messages/3",
            {"act": "edit", "msg": "Hi", "ifVersion": 9},
            400,
        ),
        (f"/api/conversations/{chat}/messages/3", {"act": "withdraw"}, 200),
        ("/api/letters", {"conversation": mail, "msg": "Hi", "clientId": "letter"}, 200),
        ("/api/mails", new_mail, 200),
        ("/api/notices", {"clientId": "notice", "messages": [notice]}, 200),
        (f"/api/files/{chat}", {}, 200),
        (f"/api/customers/{chat}", {}, 200),
        (f"/api/customers/{chat}", {"fields": {"Plan": "pro"}}, 200),
        (f"/api/customers/{mail}", {"edit": True, "displayName": "A", "ifDisplayName": "B"}, 403),
        (f"/api/customers/{chat}/erasure?email={ANN}", None, 200),
        (f"/api/customers/{chat}/erasure", {"confirm": "erase", "email": ANN}, 200),
    ]


def test_every_writing_operation_has_a_request():
    def find_operation(path, body):
        route = next(one for one in ROUTES if re.fullmatch(one.pattern, path.partition("?")[0]))
        return route.by_method["GET" if body is None else "POST"].id

    tried = {find_operation(path, body) for path, body, _ in list_writes("a", "b")}
    assert tried == {one.id for one in ROUTES.operations if set(one.scopes) & set(WRITING)}


@pytest.mark.long
async def test_without_read_no_response_has_a_text(tmp_path):
    async with open_shop(tmp_path) as shop:
        mail, chat = await add_marked_conversations(shop)
        shop.people["program"] = await scoped(shop.node, "laptop", *WRITING, user="root")
        wrong = []
        for path, body, status in list_writes(mail, chat):
            response = await shop.ask(path, body, "program")
            if response.code != status or MARKER.encode() in response.body:
                wrong.append((path, response.code, response.body))
        assert wrong == []


@pytest.mark.long
async def test_passing_a_text_on_needs_read(tmp_path):
    async with open_shop(tmp_path) as shop:
        mail, chat = await add_marked_conversations(shop)
        shop.people["sender"] = await scoped(shop.node, "shop", "send")
        shop.people["reader"] = await scoped(shop.node, "shop", "send", "read")
        letter = {"conversation": mail, "msg": "Hi"}
        receipt = await shop.call("/api/letters", letter | {"clientId": "plain"}, "sender")
        seq = receipt["message"]["seq"]
        assert not (await shop.store.read(routes.find_for_answers, mail, [seq]))[seq].letter.quotes

        customer = f"/api/customers/{chat}"
        for path, base, field, value in [
            ("/api/messages", {"receiver": chat, "msg": "Hi"}, "replyTo", 2),
            ("/api/letters", letter, "cc", [EVE]),
            ("/api/letters", letter, "bcc", [EVE]),
            ("/api/letters", letter, "quote", True),
            ("/api/letters", letter, "replyTo", 1),
            ("/api/letters", letter | {"to": EVE}, "forward", (await shop.mails(mail))[0]["id"]),
            (customer, {}, "email", EVE),
            (customer, {"edit": True}, "email", EVE),
            (customer, {}, "said", {"email": EVE}),
            (customer, {}, "token", "x"),
            (customer, {}, "visit", {"address": "https://shop.example/"}),
        ]:
            body = base | {field: value, "clientId": f"{path[5:12]}-{field}"}
            refusal = json.loads((await shop.ask(path, body, "sender")).body)
            assert (refusal["field"], refusal["data"]) == (field, {"scopes": ["read"]})
            await shop.call(path, body, "reader")


@pytest.mark.parametrize("action", [{"act": "give", "to": "root"}, {"act": "snooze", "seq": 1}])
async def test_the_text_of_an_action_names_the_program(tmp_path, action):
    async with world(tmp_path) as here:
        program = await scoped(here.node, "laptop", "organise", user="anna")
        shop = Shop(here.node, here["anna"], here.everybody | {"program": program})
        body, entries = action | {"msg": "Refund\U000e0041"}, {}
        for customer, who in (("carl", "program"), ("ann", "anna")):
            sent = await shop.call("/api/messages", {"msg": "Hello?"}, customer)
            path = f"/api/conversations/{sent['message']['conversation']}"
            await shop.call(f"{path}/case", body, who)
            (entry,) = await shop.call(f"{path}/entries")
            entries[who] = entry["agent"], entry["msg"], entry.get("byProgram", False)
        assert entries == {
            "program": ("anna (API: laptop)", "Refund\ufffd", True),
            "anna": ("anna", body["msg"], False),
        }


async def test_a_repeated_note_returns_its_text_only_with_read(tmp_path):
    async with world(tmp_path) as here:
        await call(here, "carl", "/api/messages", {"msg": "Hello?"})
        path = "/api/conversations/carl/entries"
        await call(here, "anna", path, {"msg": MARKER, "clientId": "note"})
        for scopes in (["draft"], ["draft", "read"]):
            caller = await scoped(here.node, "laptop", *scopes, user="anna")
            repeated = data_of(
                await ask(here.url + path, caller, {"msg": "Hi", "clientId": "note"})
            )
            assert (MARKER in str(repeated)) == ("read" in scopes)


async def test_reading_quoting_and_changing_an_address_need_read(tmp_path):
    async with world(tmp_path) as here:
        await call(here, "carl", "/api/messages", {"msg": MARKER})
        sender = await scoped(here.node, "shop", *WRITING)
        reader = await scoped(here.node, "shop", "send", "read")
        for path, body in (
            ("/chatMsg/getHistoryChat/carl", None),
            ("/api/messages", {"receiver": "carl", "msg": "Hi", "replyTo": 1}),
            ("/api/customers/carl", {"email": EVE}),
        ):
            statuses = [(await ask(here.url + path, one, body)).code for one in (sender, reader)]
            assert statuses == [403, 200], path


async def test_the_admin_scope_does_not_make_an_agent_an_admin(tmp_path):
    async with world(tmp_path) as here:
        for owner, expected in (("anna", 403), ("root", 200), (None, 200)):
            caller = await scoped(here.node, "program", "admin", user=owner)
            assert (await ask(f"{here.url}/api/settings", caller)).code == expected, owner
