"""An agent's notice leaves every case as it is."""

import asyncio
import contextlib

import pytest

from tests.features.notices.requests import TEXT, make_body, preview, send
from tests.store.stores import draft, store_draft
from tests.support.accounts import error_of
from tests.support.shop import Shop
from tests.web.teams import two_teams, write_to
from zmqchat.features.alerts import unattended
from zmqchat.features.notices.api import MAX_CONVERSATIONS
from zmqchat.features.persons import graph
from zmqchat.features.persons.graph import PairState
from zmqchat.protocol.cases import ClosingReason
from zmqchat.store.cases import case_entries, case_history, cases
from zmqchat.store.cases.case_events import CloseInactive
from zmqchat.store.cases.imported import woken_at
from zmqchat.store.db.records import Revision
from zmqchat.store.messages import authors
from zmqchat.store.models import ConversationTable, fetch_rows


class Asked(Shop):
    """Ann has written to sales, and Ben to support."""

    async def case(self, name):
        return await self.store.read(case_entries.read_case, name)

    async def act(self, name, act, **fields):
        await self.call(f"/api/conversations/{name}/case", {"act": act, **fields})

    async def value(self, expression):
        query = ConversationTable.select(expression).where(ConversationTable.customer == self.ann)
        return (await self.store.read(fetch_rows, query))[0][0]


@contextlib.asynccontextmanager
async def asked(folder, **settings):
    async with two_teams(folder, **settings) as here:
        shop = Asked(here.node, here["root"], here.everybody)
        shop.ann = await write_to(here, "ann", "sales")
        shop.ben = await write_to(here, "ben", "support")
        yield shop


async def test_it_ends_no_wait_assigns_nobody_and_reopens_nothing(tmp_path, db):
    async with asked(tmp_path, database=db.url) as shop:
        names = [shop.ann, shop.ben]
        await shop.act(shop.ben, "done", seq=1)
        before = [await shop.case(name) for name in names]
        assert await preview(shop, names) == ["chat", "chat"]
        assert await asyncio.gather(send(shop, names), send(shop, names)) == [[2, 2]] * 2
        assert await preview(shop, names) == ["chat", "chat"]
        for name in names:
            _, notice = await shop.stored_messages(name)
            assert (notice.msg, notice.agent, notice.interim) == (TEXT, "root", True)
        await shop.call(f"/api/conversations/{shop.ben}/messages/2", {"act": "withdraw"})
        assert [await shop.case(name) for name in names] == before
        assert not await shop.store.read(cases.awaits_rating, shop.ben, 2)


def close_as_inactive(transactions, name):
    with transactions.write() as now_ms:
        row = cases.lock(transactions.database, name)
        event = CloseInactive(Revision(row.last_seq, row.case_version))
        return cases.apply(transactions, now_ms, row, event)[1].reason


@pytest.mark.parametrize(
    ("is_inactive", "text", "reply", "waits"),
    [
        (False, TEXT, "Thanks!", False),
        (True, TEXT, "Thanks!", False),
        (False, TEXT, "Thanks, but it still fails.", True),
        (False, "Shall we refund you?", "OK, thanks", True),
    ],
)
async def test_only_thanks_stays_done(tmp_path, is_inactive, text, reply, waits):
    async with asked(tmp_path) as shop:
        await shop.call("/api/messages", {"msg": "We will tell you.", "receiver": shop.ann})
        if is_inactive:
            assert await shop.store.write(close_as_inactive, shop.ann) == ClosingReason.INACTIVE
        else:
            await shop.act(shop.ann, "done", seq=2)
        await send(shop, [shop.ann], text)
        await shop.call("/api/messages", {"msg": reply}, "ann")
        case = await shop.case(shop.ann)
        assert (case.status, bool(case.waiting_since)) == ("open" if waits else "done", waits)


async def test_it_is_no_answer_to_a_handover(tmp_path):
    async with asked(tmp_path) as shop:
        await shop.act(shop.ann, "give", to="anna")
        await send(shop, [shop.ann], who="anna")
        assert await shop.value(case_history.is_assigned_by_hand(by_assignee=False))


async def test_an_imported_conversation_stays_dormant(tmp_path, db):
    async with asked(tmp_path, database=db.url) as shop:

        def mark_imported(transactions):
            with transactions.write():
                ConversationTable.update(imported_seq=1).execute(transactions.database)

        async def list_unattended():
            found = await shop.store.read(unattended.read, shop.services.clock.now_ms())
            return len(found)

        await shop.store.write(mark_imported)
        await send(shop, [shop.ann])
        await send(shop, [shop.ann], client_id="n2")
        assert (await list_unattended(), await shop.value(woken_at())) == (0, 0)
        await shop.call("/api/messages", {"msg": "It still fails."}, "ann")
        assert await list_unattended() == 1
        assert await shop.value(woken_at()) == await shop.value(ConversationTable.updated_at)


async def test_hidden_blocked_and_junk_conversations_are_skipped(tmp_path):
    async with asked(tmp_path) as shop:
        names = [shop.ann, shop.ben, "v-0123456789abcdef"]
        body = {"clientId": "n1", "conversations": names}
        _, hidden, missing = await shop.call("/api/notices/preview", body, "anna")
        assert hidden == missing | {"conversation": shop.ben}
        assert await send(shop, names, who="anna") == [2, "not_found", "not_found"]

        await shop.act(shop.ann, "block")
        await shop.act(shop.ben, "block", spam=True, seq=1)
        assert await preview(shop, names[:2]) == ["blocked", "spam"]
        assert await send(shop, names[:2]) == ["blocked", "spam"]
        assert len(await shop.stored_messages(shop.ben)) == 1


async def test_a_blank_takes_no_value_that_a_visitor_has_set(tmp_path):
    async with asked(tmp_path) as shop:
        await shop.call(f"/api/customers/{shop.ann}", {"fields": {"Plan": "Free"}}, "ann")
        await shop.call(f"/api/customers/{shop.ben}", {"fields": {"Plan": "Pro"}})
        body = {"clientId": "n1", "conversations": [shop.ann, shop.ben], "blanks": ["plan"]}
        found = await shop.call("/api/notices/preview", body)
        assert [(one["skipped"], one["values"]) for one in found] == [
            ("missing_value", {}),
            (None, {"plan": "Pro"}),
        ]


async def test_a_linked_history_stands_for_its_user(tmp_path):
    async with asked(tmp_path) as shop:

        def link(transactions):
            with transactions.write() as now_ms:
                pair = ("shop:42", shop.ann)
                graph.put(transactions.database, now_ms, pair, PairState.PROVEN, by_agent=True)

        await shop.store.write(link)
        assert await send(shop, [shop.ann]) == [2]  # she has no conversation of her own
        await store_draft(shop.store, draft("shop:42", "The export fails."))
        assert await send(shop, [shop.ann, "shop:42"], client_id="n2") == [2, "same_person"]
        assert await send(shop, [shop.ann, "shop:42"], client_id="n2") == [2, "same_person"]
        assert [len(await shop.stored_messages(one)) for one in (shop.ann, "shop:42")] == [2, 2]
        await shop.act(shop.ann, "block")
        assert await send(shop, ["shop:42"], client_id="n3") == ["blocked"]


async def test_a_repeat_with_another_text_reaches_only_the_others(tmp_path):
    async with asked(tmp_path) as shop:
        await send(shop, [shop.ann], "Hi Ann")
        assert await send(shop, [shop.ann, shop.ben], "Hi Annie") == [2, 2]
        assert (await shop.stored_messages(shop.ann))[-1].msg == "Hi Ann"
        assert not await shop.store.read(authors.has_person_answered, shop.ann)


async def test_a_bad_request_sends_nothing(tmp_path):
    async with asked(tmp_path) as shop:
        good = make_body([shop.ann])
        with_empty = good | {"messages": [*good["messages"], {"conversation": shop.ben, "msg": ""}]}
        too_many = make_body(f"v-{number:016x}" for number in range(MAX_CONVERSATIONS + 1))
        for who, body, code in [
            ("ann", good, "forbidden"),
            ("audrey", good, "forbidden"),
            ("root", with_empty, "empty_message"),
            ("root", too_many, "bad_json"),
            ("root", make_body([shop.ann, shop.ann]), "bad_argument"),
            ("root", make_body([shop.ann], client_id="template:1"), "bad_argument"),
        ]:
            assert error_of(await shop.ask("/api/notices", body, who))[1] == code, (who, code)
        assert len(await shop.stored_messages(shop.ann)) == 1
