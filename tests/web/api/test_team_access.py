"""Every declared REST operation, for restricted agents, leads and auditors."""

import asyncio
import collections
import itertools
import re
import typing
from urllib.parse import urlencode

import pytest

from tests.features.email.intake.shop import open_shop
from tests.features.search.searching import index_customers
from tests.support.accounts import connected, data_of, error_of
from tests.support.client import PATIENCE_S
from tests.web.example_requests import rows_of
from tests.web.teams import call, request, start_conversation, two_teams
from zmqchat.features.installed import ROUTES
from zmqchat.store.messages import conversations
from zmqchat.store.models import ScheduledMessageTable
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.operations import Only

pytestmark = pytest.mark.long

FORBIDDEN, NOT_FOUND = (403, "forbidden"), (404, "not_found")
PUBLIC = (Right.ANYBODY, Right.OPTIONAL_AUTH)
OWN_ACCOUNT = {"/api/profile", "/api/profile/password", "/api/pictures", "/api/set-aside/seen"}
OWN_ACCOUNT |= {"/api/profile/email/confirm", "/api/profile/email/link"}
OWN_ACCOUNT |= {"/api/me/device", "/api/me/devices/{id}/remove"}
OWN_ACCOUNT |= {"/api/sso/link", "/api/me/factors", "/api/me/factors/{id}/remove"}
OWN_ACCOUNT |= {"/api/me/factors/setup", "/api/me/factors/recovery-codes"}
SEARCHES = {"postSearch", "postSetAside", "postConversationSearch", "postLinkCandidates"}
RANDOM_RESPONSES = {"postPasskeyChallenge"}
MISSING_ARGUMENT = {"getSearch None", "getSearch?limit=1 None", "getPhoneLink None"}
MISSING_ARGUMENT |= {"getLetterDefaults None"}
MISSING_ARGUMENT |= {f"getNumbers?separator={one} None" for one in ("%2C", "%3B", "tab")}


def bodies_for(operation, user):
    """Return valid bodies for operations on a conversation, and an invalid one for the others."""
    if operation.method == "GET":
        return [None]
    message = {"msg": "hi", "receiver": user}
    bodies = {
        "postArticleHelped": [{"slug": "returns", "seq": 1}],
        "postArticleOffer": [{}],
        "postSearch": [{"q": "hello"}],
        "postSetAside": [{"q": "hello"}],
        "postConversationSearch": [
            {},
            {"q": "hello"},
            {"q": "@example.com"},
            {"conversation": user},
        ],
        "postLinkCandidates": [{"q": "Ann"}],
        "postPoll": [{}],
        "postVisitorSignedIn": [{}],
        "postAnswerDraft": [{"language": "en"}],
        "postAnswerTranslation": [{"text": "hi", "agentLanguage": "en"}],
        "postMessageTranslation": [{"seq": 1, "language": "en"}],
        "postTopicSummary": [{"language": "en"}],
        "postOrders": [{}, {"asked": True}],
        "postSuggestions": [{"act": "none"}],
        "postCaseActs": [{"act": act} for act in ("take", "done", "block")],
        "postCaseEntries": [{"msg": "a note"}],
        "postConversationChannel": [{"active": False}],
        "postPerson": [{"act": "link", "conversation": "carl"}],
        "postCustomer": [{}, {"email": "changed@example.com"}, {"fields": {"Plan": "pro"}}],
        "postCustomerNote": [{"text": "a note"}],
        "postDelivery": [{"again": True}],
        "postDuplicate": [{"of": "carl"}],
        "postRedirectMail": [{"address": "other@example.com"}],
        "postSpam": [{}],
        "postNotSpam": [{}],
        "postForget": [{}, {"notMine": True}],
        "postTopicLabels": [{"add": [1]}, {"remove": [1]}],
        "postFileUpload": ["text"],
        "postMessageChange": [{"act": "withdraw"}],
        "postMessengerTemplate": [{}],
        "postMessages": [message, message | {"delayMs": 60_000}, message | {"holdMs": 60_000}],
    }
    if "{user}" in operation.path and operation.right is not Right.ADMIN:
        assert operation.id in bodies, "add a valid body for this operation"
    return bodies.get(operation.id, [[0]])


def queries_for(operation, user):
    """Yield a query string for each sample value of each declared parameter."""
    samples = {"q": ["hello", "Ann", user], "team": ["sales", "support"], "limit": [1]}
    samples["label"] = [1]
    yield ""
    for name, kind in operation.query.items():
        is_choice = typing.get_origin(kind) is typing.Literal
        for value in typing.get_args(kind) if is_choice else samples.get(name, []):
            yield "?" + urlencode({name: value})


async def sweep(here, who, user, file="0" * 32, reply="0" * 32):
    """Call every operation on a customer; yield each with a label and its response."""
    for operation in ROUTES.operations:
        if operation.id == "postSignOut":
            continue
        values = collections.defaultdict(lambda: "1", user=user, team="sales")
        values["id"] = reply if operation.path.startswith("/api/replies/") else file
        values["mail"] = "2" if operation.path.startswith("/api/set-aside/") else "1"
        path = operation.path.format_map(values)
        variants = itertools.product(queries_for(operation, user), bodies_for(operation, user))
        for query, body in variants:
            response = await request(here, who, path + query, body)
            yield operation, f"{operation.id}{query} {body}", response


def stable_body(operation, response):
    if operation.id == "postConversationSearch":
        return data_of(response) | {"time": None}
    if operation.id == "getNumbers":  # the previous period is named after the current minute
        return re.sub(rb"(?m)^previous,[^,]*", b"previous", response.body)
    return b"" if operation.id in RANDOM_RESPONSES else response.body


async def snapshot(here, *target):
    return {
        label: (response.code, stable_body(operation, response))
        async for operation, label, response in sweep(here, *target)
    }


@pytest.mark.parametrize(("who", "has_own"), [("anna", False), ("lea", True)])
async def test_hidden_conversation_changes_no_response(tmp_path, who, has_own):
    async with two_teams(tmp_path) as here:
        ben, store = here["ben"].user, here.node.services.store
        label = await call(here, "sam", "/api/labels", {"name": "Delivery"})
        if has_own:
            await start_conversation(here, "ann", "sales")
            await call(here, "anna", "/api/messages", {"msg": "hi", "receiver": here["ann"].user})
        await index_customers(store)
        before = await snapshot(here, who, ben)

        client = await connected(here.url, here["ben"])
        file = await start_conversation(here, "ben", "support")
        await call(here, "ben", f"/api/customers/{ben}", {"email": "hello@example.com"})
        await call(here, "sam", "/api/messages", {"msg": "hello", "receiver": ben})
        await call(here, "sam", f"/api/conversations/{ben}/entries", {"msg": f"@{who} look"})
        await call(here, "sam", f"/api/conversations/{ben}/labels", {"add": [label["id"]]})
        await call(here, "ben", "/api/messages", {"msg": "hello again"})
        await index_customers(store)
        assert await call(here, "sam", "/api/online") == [ben]

        assert await snapshot(here, who, ben, file) == before
        await client.close()


async def test_access_follows_team_and_assignee(tmp_path):
    async with two_teams(tmp_path) as here:
        ben = here["ben"].user
        file = await start_conversation(here, "ben", "support")
        later = {"msg": "hi", "delayMs": 60_000, "route": {"team": "sales"}}
        assert error_of(await request(here, "ann", "/api/messages", later)) == (400, "bad_event")
        case = f"/api/conversations/{ben}/case"

        async def readers():
            found = set()
            for who in ("anna", "lea", "sam", "root", "audrey", "faq"):
                download = await request(here, who, f"/api/files/{ben}/{file}")
                is_visible = download.code == 200
                assert is_visible or error_of(download) == NOT_FOUND
                for path in ("/api/conversations", "/api/search?q=hello", "/chatMsg/getUserList"):
                    assert len(await call(here, who, path)) == is_visible, (who, path)
                if is_visible:
                    found.add(who)
            return found

        always = {"root", "audrey", "faq"}
        assert await readers() == {"sam", *always}
        await call(here, "sam", case, {"act": "give", "to": "anna"})
        assert await readers() == {"sam", "anna", *always}
        transfer = {"act": "give", "seen": "anna", "team": "sales"}
        unknown = await request(here, "sam", case, transfer | {"team": "missing"})
        assert error_of(unknown) == (400, "bad_argument")
        await call(here, "sam", case, transfer)
        assert await readers() == {"anna", "lea", *always}
        await call(here, "root", "/api/settings/team/sales/delete", {})
        assert await readers() == always


async def test_auditor_reads_everything_and_changes_nothing(tmp_path):
    readable = (Right.SIGNED_IN, Right.AGENT, Right.LEAD, Right.AUDITOR)
    async with open_shop(tmp_path) as shop:
        here = shop.here
        file = await start_conversation(here, "ann", "support")
        ann = await shop.chat(is_verified=True)
        await shop.reply(await shop.sent_key(ann), "By e-mail")
        await shop.receive(Auto_Submitted="auto-replied")
        reply = await call(here, "root", "/api/replies", {"name": "hi", "texts": {"en": "Hi."}})
        await call(here, "audrey", "/api/push/key")  # the cluster creates its key on first use
        before = await asyncio.to_thread(rows_of, here)
        async for operation, label, response in sweep(here, "audrey", ann, file, reply["key"]):
            if operation.right in PUBLIC or operation.path in OWN_ACCOUNT:
                continue
            is_read = operation.method == "GET" and operation.right in readable
            is_read |= operation.id in SEARCHES
            expected = 200 if is_read and operation.only is not Only.OWNER else 403
            if operation.id == "getDraft":
                expected = 404  # only its author reads a draft, and an auditor can write none
            if operation.id == "postTokenRevocation":
                expected = 404  # an auditor can revoke only her own tokens
            assert response.code == (400 if label in MISSING_ARGUMENT else expected), label
        assert await asyncio.to_thread(rows_of, here) == before
        await call(here, "audrey", "/api/profile", {"displayName": "Audrey"})
        await call(here, "audrey", "/api/sign-out", {})


async def test_scheduled_messages_are_sent_after_a_loss_of_access(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ben", "sales")
        ben, services = here["ben"].user, here.node.services
        case, store = f"/api/conversations/{ben}/case", services.store
        await call(here, "root", case, {"act": "give", "to": "sam"})
        for who in ("anna", "sam", "lea", "faq"):
            await call(
                here, who, "/api/messages", {"msg": who, "receiver": ben, "delayMs": 600_000}
            )
        await call(here, "root", case, {"act": "give", "seen": "sam", "team": "sales"})
        await call(here, "root", "/api/team/accounts/lea", {"auditor": True})

        make_due = ScheduledMessageTable.update(due_at=1)
        await store.write(lambda transactions: make_due.execute(transactions.database))
        services.chat.scheduled.recheck.run_soon()
        async with asyncio.timeout(PATIENCE_S):
            while await store.read(lambda db: ScheduledMessageTable.select().bind(db).exists()):
                pass
        page = await store.read(conversations.read_page, ben, before=None, after=None, limit=9)
        in_order = sorted(page.messages, key=lambda message: message.seq)
        assert [message.msg for message in in_order] == ["hello", "anna", "sam", "lea", "faq"]


async def test_statistics_by_team(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ann", "sales")
        await start_conversation(here, "ben", "support")
        await call(here, "sam", "/api/messages", {"msg": "hi", "receiver": here["ben"].user})
        for who, team, expected in (
            ("lea", "", (1, 0)),
            ("lea", "sales", (1, 0)),
            ("audrey", "", (1, 1)),
            ("root", "support", (0, 1)),
        ):
            report = await call(here, who, f"/api/numbers?team={team}")
            assert (report["waiting"], report["total"]["answers"]) == expected
        assert error_of(await request(here, "lea", "/api/numbers?team=support")) == FORBIDDEN
        assert error_of(await request(here, "anna", "/api/numbers?team=sales")) == FORBIDDEN
        assert (await request(here, "root", "/api/numbers?team=missing")).code == 400


async def test_only_its_author_learns_that_a_note_was_stored_before_a_handover(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ann", "sales")
        path = f"/api/conversations/{here['ann'].user}"
        for who in ("anna", "faq"):
            await call(here, who, f"{path}/entries", {"msg": "VIP", "clientId": who})
        await call(here, "anna", f"{path}/case", {"act": "give", "team": "support"})
        for client_id in ("anna", "faq", "new", None):
            note = {"msg": "VIP", "clientId": client_id}
            response = await request(here, "anna", f"{path}/entries", note)
            assert error_of(response) == (404, "not_found")
            assert (b'"stored":true' in response.body) == (client_id == "anna")
