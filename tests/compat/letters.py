"""The letters in the databases from 0.5 on, and the e-mails that they must become."""

import contextlib

from tests.compat.write_stores import NO_MESSENGERS
from tests.features.email.model.sink import Sink
from tests.settings.admin import admin_node
from tests.support.accounts import sign_in
from tests.support.client import eventually, until
from tests.support.mail_servers.accounts import text_of
from zmqchat.config import Mail

SCHEDULED = "/api/messages/scheduled"
HELD = "held-answer"  # a colleague has answered first
RECIPIENTS = {
    HELD: "hana@home.example",
    "later-answer": "pia@home.example",
    "later-forward": "orders@mill.example",
    "later-new": "orders@mill.example",
    "undo-answer": "pia@home.example",
    "undo-forward": "orders@mill.example",
    "undo-new": "orders@mill.example",
}
# From 0.6 on, they also have these.
PENDING = "pending-new"  # within its time for Undo
DRAFTS = {
    "draft-answer": "uma@home.example",
    "draft-forward": "orders@mill.example",
    "draft-new": "orders@mill.example",
    "undone-new": "orders@mill.example",
}
ALL_RECIPIENTS = RECIPIENTS | DRAFTS | {PENDING: "orders@mill.example"}


def stop_reminders(db):
    """The stored conversations age with the calendar, and automatic closing would mail them."""
    db.run("DELETE FROM shop_setting WHERE section = 'desk'")


@contextlib.asynccontextmanager
async def expecting_mails(db, folder, keys, **file):
    """Run this version for the letters' author. Exactly these letters must leave."""
    stop_reminders(db)
    file |= {"database": db.url, "mail": Mail(internal=True), "messenger_urls": NO_MESSENGERS}
    with Sink() as sink:
        async with admin_node(folder, **file) as shop:
            smtp = {"smtp_server": f"127.0.0.1:{sink.port}", "smtp_security": "none"}
            await shop.change("mailbox/trade", {"enabled": True, "imap_server": None, **smtp})
            shop.person = await sign_in(shop.url, "anna")
            yield shop
            await await_mails(db, sink, len(keys))
    check_mails(sink.sent, keys)


async def list_letters(shop):
    return {one["clientId"]: one for one in await shop.call(SCHEDULED) if one["letter"]}


async def await_mails(db, sink, count):
    await until(f"{count} mails", lambda: len(sink.sent) >= count, lambda: sink.sent)
    queued = "SELECT id FROM event WHERE receiver = 'mailbox-trade'"
    await until("an empty queue", lambda: not db.run(queued), lambda: db.run(queued))


def check_mails(sent, keys):
    mails = sorted(sent, key=lambda one: one.mail["Subject"])
    assert [one.mail["Subject"] for one in mails] == [f"About {key}" for key in sorted(keys)]
    for key, (recipients, _, mail) in zip(sorted(keys), mails, strict=True):
        copy = f"cc-{key}@home.example"
        assert sorted(recipients) == [f"bcc-{key}@home.example", copy, ALL_RECIPIENTS[key]]
        assert (mail["To"], mail["Cc"], mail["Bcc"]) == (ALL_RECIPIENTS[key], copy, None)
        assert mail["From"].addresses[0].addr_spec == "wholesale@shop.example"
        assert f"Text of <strong>{key}</strong>" in mail.get_body(("html",)).get_content()
        assert "4 Mill Lane" in text_of(mail)
        assert ("Do you sell" in text_of(mail)) != key.endswith("new")
        assert ("In-Reply-To" in mail) == key.endswith("answer")
        files = [(f"{key}.txt", key)]
        if key.endswith("forward"):  # its author has left a second attachment out
            files.append(("list.txt", "six boxes\n" * 1000))
        assert [(one.get_filename(), one.get_content()) for one in mail.iter_attachments()] == files


async def send_draft(call, key):
    """Send a draft as it is stored, without the wait for Undo."""
    draft = await call(f"/api/drafts/{key}")
    body = {"version": "other.1", "replaces": [draft["version"]], "content": draft["content"]}
    await call(f"/api/drafts/{key}/send", body | {"deliverAt": 1})


async def check_letters_leave(db, folder, keys, **file):
    """They become due while no node runs; then their author sends the drafts among them.

    The held letter keeps waiting for her.
    """
    db.run("UPDATE scheduled_message SET due_at = 1 WHERE letter IS NOT NULL AND NOT is_held")
    async with expecting_mails(db, folder, set(keys) - {HELD}, **file) as shop:
        for key in DRAFTS.keys() & keys:
            await send_draft(shop.call, key)
        await eventually(lambda: list_letters(shop), lambda left: left.keys() == {HELD})
