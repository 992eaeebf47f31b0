"""Holding, undoing and releasing answers, new e-mails and forwards."""

import asyncio
import socket

import pytest
from msgspec.structs import replace

from tests.features.email.answers import shop as answering
from tests.features.email.intake.shop import ANN, EVE, SALES, SUPPORT, TOM, open_shop
from tests.features.email.reading.mails import GIF, file, multipart, part
from tests.store.jobs.repairs import repair_times
from tests.store.stores import change_rules
from tests.support.client import DESK
from tests.support.mail_servers.accounts import text_of
from tests.web.one_node import one_node
from zmqchat.config import Routing, Webhook
from zmqchat.features.backup import backup
from zmqchat.features.email.answers import sent_mails
from zmqchat.features.email.letters import api
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.protocol.client_events import ERASED_TEXT, File
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_entries
from zmqchat.store.channels import routes
from zmqchat.store.db.transactions import open_database
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.declarations import FeatureData
from zmqchat.store.jobs import restore_hold
from zmqchat.store.messages import conversation_lists, files, scheduled
from zmqchat.store.models import (
    CancelledMessageTable,
    ConversationTable,
    EventTable,
    FileTable,
    MessageTable,
    ScheduledMessageTable,
    UserTable,
    fetch_rows,
    tables,
)
from zmqchat.store.models.sent_copies import SentCopyTable
from zmqchat.store.notifications import bell
from zmqchat.store.outbound.event_queue import claim_all_answers
from zmqchat.store.writer.routing import Router

PDF = b"%PDF-1.4\nwool"
MAIL = multipart("mixed", part("Is alpaca safe?"), file(PDF, "application/pdf", "alpaca.pdf"))
MILL, PATH, HELD = "orders@mill.example", "/api/letters", "/api/messages/scheduled"
NEW = {"mailbox": SUPPORT.id, "to": MILL, "subject": "Yarn"}


@pytest.fixture(autouse=True)
def long_hold(monkeypatch):
    monkeypatch.setattr(api, "UNDO_MS", 3_600_000)


async def receive(shop):
    await shop.receive(MAIL, Subject="alpaca")
    return await shop.customer()


async def make_forward(shop, name):
    return {"conversation": name, "forward": (await shop.mails(name))[-1]["id"], "to": MILL}


async def upload(shop, conversation):
    started = await shop.store.write(files.begin_upload, conversation, "anna")
    await shop.store.add_chunk(started, 0, PDF)
    described = File(started.id, "label.pdf", "application/pdf", len(PDF))
    await shop.store.write(files.finish_upload, started, described)
    return started.id


async def write(shop, **fields):
    return await shop.call(PATH, {"clientId": "a", "msg": "Dear all"} | fields, "anna")


async def act(shop, name, client_id="a"):
    return await shop.ask(f"{HELD}/{client_id}", {"act": name}, "anna")


async def change(shop, query):
    def run(transactions):
        with transactions.write():
            query.execute(transactions.database)

    await shop.store.write(run)


async def end_hold(shop, client_id="a", node=999):
    """Take the letters over from a node that has died. Return a letter's conversation."""
    await change(shop, ScheduledMessageTable.update(due_at=1, node=node))
    while await shop.store.read(fetch_rows, ScheduledMessageTable.select()):
        await shop.services.chat.scheduled.recheck._work()
    sent = await shop.store.read(scheduled.find_delivered, "anna", client_id)
    return sent[0].conversation if sent else None


async def read_case(shop, name):
    return await shop.store.read(case_entries.read_case, name)


async def find_tables(shop, word):
    rows = {one: await shop.store.read(fetch_rows, one.select()) for one in tables()}
    return [one for one in rows if word in str(rows[one])]


async def export_and_erase(shop, name):
    def run():
        with open_database(shop.services.config.database) as transactions:
            data = shop.services.component(FeatureData)
            records = list(privacy.export(transactions, data, name))
            privacy.erase(transactions, data, name, desk=shop.services.config.support.account)
            return records

    return await asyncio.to_thread(run)


async def test_only_the_written_text_is_generated(tmp_path):
    async with open_shop(tmp_path) as shop:
        name = await receive(shop)
        await write(shop, **await make_forward(shop, name), generated=True)
        assert [one["generated"] for one in await shop.call(HELD, who="anna")] == [True]
        history = await shop.history(await end_hold(shop))
        assert [one.get("generated") for one in history] == [True, None, None]

        body = NEW | {"clientId": "b", "msg": "Hello", "generated": True}
        started = await shop.call("/api/mails", body, "anna")
        assert (await shop.history(started["conversation"]))[-1]["generated"]


async def test_undo_restores_an_answer_and_its_deadline(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        name = await receive(shop)
        before, path = await read_case(shop, name), f"/api/conversations/{name}"
        body = {
            "conversation": name,
            "cc": [TOM],
            "bcc": [EVE],
            "files": [await upload(shop, name)],
        }
        receipts = await asyncio.gather(write(shop, **body), write(shop, **body))
        assert sorted(one["duplicate"] for one in receipts) == [False, True]
        assert len(await shop.texts()) == 2
        assert (await read_case(shop, name)).version > before.version
        assert [one["msg"] for one in await shop.call(f"{path}/scheduled")] == ["Dear all"]
        (letter,) = (one["letter"] for one in await shop.call(HELD, who="anna"))
        assert (letter["to"], letter["cc"], letter["bcc"]) == (ANN, [TOM], [EVE])

        await change(shop, FileTable.update(created_at=1))
        assert await shop.store.write(files.delete_unsent) == 0
        await shop.call(f"{path}/case", {"act": "done", "seq": 2}, "anna")
        assert (await act(shop, "cancel")).code == 200
        assert await shop.store.write(files.delete_unsent) == 0
        assert (await read_case(shop, name)).waiting_since == before.waiting_since
        assert await find_tables(shop, EVE) == []
        assert (await shop.ask(PATH, body | {"clientId": "a"}, "anna")).code == 409

        await write(shop, **body, clientId="b")
        await shop.call(f"{path}/case", {"act": "done", "seq": 2}, "anna")
        await end_hold(shop, node=None)  # it died while delivering
        assert (await write(shop, **body, clientId="b"))["message"]["seq"] == 3
        assert (await act(shop, "cancel", "b")).code == 409
        assert (await shop.texts())[2:] == ["Dear all", "label.pdf"]
        case = await read_case(shop, name)
        assert (case.status, case.assignee) == ("done", "anna")
        pinned = await shop.store.read(routes.find_for_answers, name, [3, 4])
        assert pinned[3] == pinned[4]
        following = await shop.route()
        assert (following.copies, following.letter) == ((TOM,), None)


@pytest.mark.long
async def test_a_letter_is_either_undone_or_stored_once(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        name, expected = await receive(shop), []
        for number, key in enumerate("abcdef"):
            await write(shop, conversation=name, clientId=key, msg=key)
            acts = ["deliver", "deliver"]
            acts.insert(number % 3, "cancel")
            results = await asyncio.gather(*(act(shop, one, key) for one in acts))
            expected += [] if results[number % 3].code == 200 else [key]
        await end_hold(shop)
        assert (await shop.texts())[2:] == expected


@pytest.mark.long
async def test_what_happens_during_the_hold_stays(tmp_path):
    async with open_shop(tmp_path) as shop:
        name = await receive(shop)
        await write(shop, conversation=name)
        await shop.receive("And silk?", Subject="Re: alpaca")
        await shop.call(f"/api/conversations/{name}/case", {"act": "give", "team": "billing"})
        assert await end_hold(shop) == name
        case = await read_case(shop, name)
        assert case.waiting_since
        assert (case.team, case.assignee) == ("billing", None)


@pytest.mark.long
@pytest.mark.parametrize("is_answer", [True, False])
@pytest.mark.parametrize("has_access", [True, False])
async def test_a_scheduled_mail_assigns_an_author_with_access(tmp_path, is_answer, has_access):
    async with open_shop(tmp_path) as shop:
        body = {"conversation": await receive(shop)} if is_answer else NEW
        await write(shop, **body, deliverAt=shop.services.clock.now_ms() + 10**8)
        await shop.node.jobs.stop()
        await change(shop, ConversationTable.update(team="billing"))
        teams = frozenset({"billing"} if has_access else ())
        viewer = Viewer("anna", teams, auditor=not (has_access or is_answer))
        change_rules(shop.store, viewers={"anna": viewer})
        case = await read_case(shop, await end_hold(shop))
        assert case.assignee == ("anna" if has_access else None)


@pytest.mark.long
async def test_an_undone_new_mail_or_forward_leaves_nothing(tmp_path):
    async with open_shop(tmp_path) as shop:
        name = await receive(shop)
        for key, body in (("a", NEW), ("b", await make_forward(shop, name))):
            await write(shop, **body, clientId=key)
            assert await shop.call(f"/api/conversations/{name}/scheduled") == []
            await act(shop, "cancel", key)
            assert await find_tables(shop, MILL) == []
        assert len(await shop.store.read(fetch_rows, FileTable.select())) == 1


@pytest.mark.long
@pytest.mark.parametrize("mode", ["thread", "sender"])
async def test_a_new_mail_has_files(tmp_path, mode):
    async with open_shop(tmp_path, [replace(SUPPORT, conversation_per=mode)]) as shop:
        await write(shop, **NEW, msg="", files=[key := await upload(shop, "anna")])
        assert (await act(shop, "deliver")).code == 200
        name = await end_hold(shop)
        assert await shop.store.read(files.read_whole, name, key) == PDF
        assert (await read_case(shop, name)).assignee == "anna"
        await write(shop, **NEW, clientId="b", deliverAt=shop.services.clock.now_ms() + 10**8)
        assert (await end_hold(shop, "b") == name) == (mode == "sender")


@pytest.mark.long
async def test_a_forward_wakes_its_source_and_is_erased_with_it(tmp_path, db):
    async with open_shop(tmp_path, database=db.url) as shop:
        name = await receive(shop)
        await write(shop, **await make_forward(shop, name))
        new = await end_hold(shop)
        remark, copy, attached = await shop.messages(new)
        assert (remark.msg, copy.msg.splitlines()[-1]) == ("Dear all", "Is alpaca safe?")
        assert await shop.store.read(files.read_whole, new, attached.file.id) == PDF
        assert (await read_case(shop, name)).waiting_since

        await shop.call(f"/api/conversations/{name}/case", {"act": "snooze", "seq": 2})
        key = await shop.sent_key(new, MILL)
        await shop.reply(key, "It is.", From=MILL, Subject=f"Re: {(await shop.route(new)).subject}")
        assert (await shop.texts(new))[-1].endswith("It is.")
        assert (await read_case(shop, name)).waiting_since
        related = await shop.call(f"/api/conversations/{name}/references")
        assert [one["reason"] for one in related] == ["forwarded", "forward_answered"]

        await write(shop, **await make_forward(shop, name), clientId="b", bcc=[EVE])
        unfiled = {"key": "k", "number": 0, "mailbox": SUPPORT.id, "reply_key": "r", "at": 2**50}
        await change(
            shop, SentCopyTable.insert(unfiled, message=int(remark.id, 16), data=b"alpaca")
        )
        records = await export_and_erase(shop, name)
        exported = [one["msg"] for one in records if one["kind"] == "forwarded e-mail"]
        assert exported == [copy.msg, "alpaca.pdf"]
        assert (await shop.texts(new))[:3] == [ERASED_TEXT] * 3
        assert EVE not in str(records)
        assert "Dear all" not in str(records)
        assert await find_tables(shop, "alpaca") == []


@pytest.mark.long
async def test_a_person_in_copy_is_erased_from_forwards_and_held_letters(tmp_path):
    async with open_shop(tmp_path) as shop:
        name = await receive(shop)
        await shop.receive("Hello", From=TOM)
        key = await shop.sent_key(name, copies=(TOM,))
        await shop.reply(key, "mohair", From=TOM, Cc=ANN, Subject="Re: alpaca")
        await write(shop, **await make_forward(shop, name))
        assert "mohair" in str(await shop.texts(await end_hold(shop)))
        await write(shop, **await make_forward(shop, name), clientId="b")
        await write(shop, **NEW | {"to": TOM}, clientId="c")
        await write(shop, conversation=name, cc=[], bcc=[TOM], clientId="d")
        await export_and_erase(shop, await shop.customer(TOM))
        assert await find_tables(shop, "mohair") == await find_tables(shop, TOM) == []
        assert await end_hold(shop, "d") == name


@pytest.mark.long
@pytest.mark.parametrize("is_erased", [False, True])
async def test_letters_that_cannot_leave_become_notes(tmp_path, db, is_erased):
    async with open_shop(tmp_path, database=db.url) as shop:
        name = await receive(shop)
        await write(shop, conversation=name)
        await write(shop, **await make_forward(shop, name), clientId="b")
        await write(shop, **NEW, clientId="c")
        await shop.call(f"/api/conversations/{name}/case", {"act": "done", "seq": 2})
        await shop.store.write(accounts.disable_user, "anna")
        await (export_and_erase(shop, "anna") if is_erased else end_hold(shop))
        notes = {name: 2, await shop.customer(MILL): 1}
        waiting = await shop.store.read(conversation_lists.list_waiting, before=None, limit=10)
        assert {one.conversation for one in waiting} == notes.keys()
        for one, count in notes.items():
            entries = await shop.store.read(case_entries.list_entries, one)
            assert sum("Dear all" in entry.msg for entry in entries) == count
        await shop.call(
            PATH, {"clientId": "d", "msg": "Hi", "conversation": await shop.customer(MILL)}
        )
        assert [one["letter"]["to"] for one in await shop.call(HELD)] == [MILL]


@pytest.mark.long
async def test_refusals(tmp_path):
    async with open_shop(tmp_path) as shop:
        name, large = await receive(shop), await upload(shop, "anna")
        await change(shop, FileTable.update(bytes=10**8).where(FileTable.key == large))
        await shop.receive(mailbox=SALES, To=SALES.address, From=TOM)
        hidden, answer = await shop.customer(TOM, SALES), {"conversation": name}

        async def refuse(body):
            return (await shop.ask(PATH, {"clientId": "a", "msg": "Hi"} | body, "anna")).code

        for body, code in (
            (answer | {"msg": " "}, 400),
            (answer | {"to": EVE}, 400),
            (answer | {"cc": ["tom"]}, 400),
            (answer | {"bcc": [SALES.address]}, 400),
            (answer | {"alias": SALES.address}, 400),
            (answer | {"files": [large]}, 422),
            (answer | {"deliverAt": 2**50}, 400),
            ({"conversation": await shop.chat()}, 400),
            ({"conversation": hidden}, 404),
            (await make_forward(shop, hidden) | answer, 404),
            (NEW | {"mailbox": SALES.id}, 404),
            (NEW | {"subject": " "}, 400),
            (NEW | {"files": [large]}, 413),
        ):
            assert await refuse(body) == code, body


@pytest.mark.long
async def test_each_letter_arrives_as_one_mail(tmp_path, mail_servers):
    async with answering.open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        name, boss, mill = shop.customer, mail_servers.account("boss"), mail_servers.account("mill")
        uploads = [await upload(shop, name) for _ in range(2)]
        await write(shop, conversation=name, files=uploads, bcc=[boss.address])
        (mail,) = await shop.call("mails")
        await write(shop, conversation=name, forward=mail["id"], to=mill.address, clientId="b")
        await end_hold(shop)
        for account, file_count in ((shop.ann, 2), (boss, 2), (mill, 0)):
            (sent,) = await answering.inbox(account)
            assert len(list(sent.iter_attachments())) == file_count
            assert text_of(sent).index("Dear all") < text_of(sent).index("Where is my tent?")


@pytest.mark.long
async def test_a_held_letter_causes_no_webhook(tmp_path):
    secret, events = tmp_path / "secret", EventTable.select(EventTable.id).order_by(EventTable.id)
    secret.write_text("whsec_" + "a" * 32)
    secret.chmod(0o600)
    with socket.socket() as closed:  # so events stay in the queue
        closed.bind(("127.0.0.1", 0))
        webhook = Webhook(f"http://127.0.0.1:{closed.getsockname()[1]}/", str(secret))
        async with open_shop(tmp_path, webhooks=[webhook]) as shop:
            name = await receive(shop)
            before = await shop.store.read(fetch_rows, events)
            assert before
            bodies = {"a": {"conversation": name}, "b": NEW, "c": await make_forward(shop, name)}
            for key, body in bodies.items():
                await write(shop, **body, clientId=key)
            await act(shop, "cancel")
            assert await shop.store.read(fetch_rows, events) == before


@pytest.mark.long
async def test_quotes_have_the_date_of_the_mail_and_forwards_its_headers(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.receive("Hello", Subject="Yarn", Cc=TOM, Date="4 May 2020 12:00 +0000")
        path = f"/api/letter-defaults?conversation={await shop.customer()}"
        assert (await shop.call(path))["quote"]["heading"].endswith("2020-05-04:")
        _, sender, *rest = (await shop.call(f"{path}&seq=1"))["quote"]["heading"].splitlines()
        assert ANN in sender
        assert rest == ["Date: 2020-05-04 12:00 UTC", "Subject: Yarn", f"To: {SUPPORT.address}"]


@pytest.mark.long
async def test_a_forward_of_a_forward_is_erased_with_the_customer(tmp_path):
    async with open_shop(tmp_path) as shop:
        name = await receive(shop)
        await write(shop, **await make_forward(shop, name))
        new = await end_hold(shop)
        sent = sent_mails.SentMail("k", new, SUPPORT.id, MILL, attempts={1: 1, 2: 1, 3: 1})
        await shop.store.write(sent_mails.add, sent)
        await write(shop, conversation=new, forwardSeq=1, to=TOM, clientId="b")
        assert (await shop.texts(await end_hold(shop, "b")))[-1] == "alpaca.pdf"
        await write(shop, conversation=new, forwardSeq=1, to=TOM, clientId="c")
        await export_and_erase(shop, name)
        assert await find_tables(shop, "alpaca") == []


@pytest.mark.long
async def test_the_files_of_an_attached_mail_are_listed(tmp_path):
    inner = b"From: a@mill.example\nContent-Type: application/pdf; name=bill.pdf\n\n" + PDF
    async with open_shop(tmp_path) as shop:
        await shop.receive(multipart("mixed", part("See"), file(inner, "message/rfc822", "a.eml")))
        assert (await shop.texts(await shop.customer()))[1:] == ["a.eml", "bill.pdf"]


def lose_commits(transactions):
    with transactions.write():
        claim_all_answers(transactions.database)


@pytest.mark.parametrize("cause", ["delivery", "loss", "failure", "erasure"])
async def test_the_note_about_a_new_mail_has_the_team_of_its_delivery(tmp_path, cause):
    routing = Routing(visibility="teams", default_team="billing")
    async with open_shop(tmp_path, routing=routing) as shop:
        if cause != "erasure":  # a node applies the current routing
            change_rules(shop.store, router=None)
        await write(shop, **NEW, deliverAt=shop.services.clock.now_ms() + 3_600_000)
        change_rules(shop.store, router=Router(shop.services.config.teams, routing))
        if cause == "loss":
            await shop.store.write(lose_commits)
            await shop.services.chat.scheduled.recover()
        elif cause == "erasure":
            with open_database(shop.here.database) as transactions:
                privacy.erase(transactions, DATA, "anna", desk=DESK)
        else:
            await change(
                shop,
                UserTable.update(disabled_at=1 if cause == "failure" else None).where(
                    UserTable.name == "anna"
                ),
            )
            await end_hold(shop)
        query = ConversationTable.select(ConversationTable.team, ConversationTable.last_seq)
        rows = await shop.store.read(fetch_rows, query)
        assert rows == [("billing", int(cause == "delivery"))]


async def test_only_a_draft_forwards_the_picture_of_an_earlier_mail(tmp_path):
    async with open_shop(tmp_path) as shop:
        photo, own = file(GIF, "image/gif"), file(PDF, "application/pdf", "own.pdf")
        await shop.receive(multipart("mixed", part("See"), photo), Message_ID="<1@x>")
        await shop.receive(multipart("mixed", part("And?"), photo, own), In_Reply_To="<1@x>")
        forward = await make_forward(shop, await shop.customer())
        await write(shop, **forward)
        draft = {"version": "desk.1", "content": {"kind": "forward", **forward}}
        await shop.call("/api/drafts/b/send", draft, "anna")
        for client_id, names in (("a", ["own.pdf"]), ("b", ["picture.gif", "own.pdf"])):
            messages = await shop.messages(await end_hold(shop, client_id))
            assert [one.file.name for one in messages if one.file] == names


async def test_letters_wait_for_a_person_after_a_loss(tmp_path):
    async with open_shop(tmp_path) as shop:
        await shop.node.jobs.stop()  # so that the poll below is the node's first
        name, table = await receive(shop), ScheduledMessageTable
        later = {"deliverAt": shop.services.clock.now_ms() + 3_600_000}
        await write(shop, conversation=name, clientId="held", msg="held")
        await write(shop, conversation=name, clientId="overdue", msg="overdue", **later)
        await write(shop, **NEW, clientId="later", msg="later", **later)
        await change(shop, table.update(due_at=1).where(table.client_id == "overdue"))
        for _ in range(2):
            await shop.store.write(lose_commits)
        await write(shop, conversation=name, clientId="since")

        scheduler = shop.services.chat.scheduled
        await asyncio.gather(scheduler.recheck._work(), scheduler.recover())  # as two nodes do
        assert len(await shop.history(name)) == 2  # the question and its file
        assert [one["clientId"] for one in await shop.call(HELD, who="anna")] == ["later", "since"]
        items = await shop.store.read(
            bell.list_items, shop.services.settings.teams.viewer_for("anna")
        )
        assert [(one.text.split()[-1], one.reason) for one in items] == [
            ("later", "maybe_cancelled"),
            ("overdue", "maybe_sent"),
            ("held", "maybe_sent"),
        ]
        assert await end_hold(shop, "later") == items[0].conversation


@pytest.mark.long
async def test_a_repeated_letter_keeps_its_message_id_unless_changed(tmp_path, mail_servers):
    async with answering.open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        await write(shop, conversation=shop.customer)
        (row,) = await shop.store.read(
            lambda db: list(ScheduledMessageTable.select().dicts().execute(db))
        )
        await end_hold(shop)
        await shop.await_states("sent")
        for count, text in enumerate((row["msg"], "Corrected"), 2):
            # As after lost commits, the letter is held, and no message has its id.
            await change(shop, MessageTable.update(client_id=None))
            await change(shop, ScheduledMessageTable.insert(row | {"msg": text}))
            await end_hold(shop)
            mails = await answering.inbox(shop.ann, count)
        first, repeated, corrected = (one["Message-ID"] for one in mails)
        assert first == repeated != corrected


async def test_a_corrected_clock_shortens_only_the_time_for_undo(tmp_path):
    async with open_shop(tmp_path) as shop:
        table, now_ms = ScheduledMessageTable, shop.services.clock.now_ms()
        far_ms = now_ms + 10 * api.UNDO_MS
        await write(shop, **NEW)
        await write(shop, **NEW, clientId="b", deliverAt=far_ms)
        await change(shop, table.update(due_at=far_ms))
        await repair_times(shop.store)
        (held_ms,), (chosen_ms,) = await shop.store.read(
            fetch_rows, table.select(table.due_at).order_by(table.id)
        )
        assert now_ms < held_ms < now_ms + 2 * api.UNDO_MS
        assert chosen_ms == far_ms


@pytest.mark.long
async def test_a_bounce_fails_only_its_own_attempt_of_a_letter(tmp_path, mail_servers):
    async with answering.open_shop(tmp_path, mail_servers) as shop:
        await shop.question(from_="nobody@home.example")
        await write(shop, conversation=shop.customer)
        await end_hold(shop)
        await shop.await_states("sent")
        (first,) = await answering.inbox(shop.account)
        await shop.receive(first)
        await shop.await_states("failed no_such_address")

        await shop.call("delivery", {"again": True})
        await shop.await_states("sent")
        first.replace_header("Message-ID", "<repeated@home.example>")
        await shop.receive(first)
        assert not await shop.is_waiting()
        _, second = await answering.inbox(shop.account, 2)
        await shop.receive(second)
        await shop.await_states("failed no_such_address")


@pytest.mark.parametrize("is_recorded", [True, False])
async def test_a_letter_that_was_undone_after_the_backup_is_not_sent(tmp_path, is_recorded):
    """Without a record of the undo, as after a lost database, the letter may have been sent."""
    saved = tmp_path / "chat.backup"
    async with open_shop(tmp_path) as shop:
        config = shop.services.settings.file_config
        name = await receive(shop)
        await write(shop, conversation=name)
        await asyncio.to_thread(backup.save, config.database, saved)
        assert (await act(shop, "cancel")).code == 200
        if not is_recorded:
            await shop.store.write(lambda one: CancelledMessageTable.delete().execute(one.database))
    await asyncio.to_thread(backup.restore, config.database, DATA, saved, desk=DESK)
    settings = {key: getattr(config, key) for key in ("database", "auth", "mailboxes", "teams")}
    async with one_node(tmp_path, **settings) as node:
        services, store = node.services, node.services.store
        await store.write(restore_hold.confirm, "root")
        await services.chat.scheduled.recheck._work()
        assert not await store.read(fetch_rows, ScheduledMessageTable.select())
        assert not await store.read(scheduled.find_delivered, "anna", "a")
        items = await store.read(bell.list_items, services.settings.teams.viewer_for("anna"))
        expected = [] if is_recorded else [(name, "maybe_sent")]
        assert [(item.conversation, item.reason) for item in items] == expected
