"""Edits through the REST API and the Python client, and their effect on files and e-mail."""

from tests.client.reading import next_events
from tests.outbound.mailing import AFTER_MS, answers, mailer, read_backlog
from tests.outbound.smtp_server import USER, SmtpServer
from tests.support.accounts import connected, error_of
from tests.support.client import DESK
from tests.web.one_node import one_node
from tests.web.teams import call, request, start_conversation, two_teams
from zmqchat.client import Client, Edit, Name
from zmqchat.config.sections.outbound import Mail, Webhook
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES, Key
from zmqchat.protocol.webhooks import EventKind
from zmqchat.store.messages import customer_profile, edits


async def test_file_message_is_changed_within_its_team(tmp_path):
    async with two_teams(tmp_path) as here:
        ben, file = here["ben"].user, await start_conversation(here, "ben", "support")
        sam, anna = [await connected(here.url, here[who]) for who in ("sam", "anna")]
        path = f"/api/conversations/{ben}/messages/1"
        for suffix, body, code in (
            ("", {"act": "edit"}, "bad_event"),
            ("", {"act": "edit", "msg": "x" * (MAX_MESSAGE_BYTES + 1)}, "message_too_large"),
            ("9" * 30, {"act": "withdraw"}, "bad_argument"),
            ("/versions", None, "forbidden"),
        ):
            assert error_of(await request(here, "ben", path + suffix, body))[1] == code
        as_ben = {"act": "withdraw", "sender": ben}
        assert error_of(await request(here, "root", path, as_ben)) == (403, "forbidden")

        edited = await call(here, "ben", path, {"act": "edit", "msg": ""})
        assert (edited["msg"], edited["file"]["id"]) == ("order.txt", file)
        assert (await sam.wait_for(Key.EDIT))[0]["data"] == edited
        assert (await request(here, "sam", f"/api/files/{ben}/{file}")).code == 200
        (original,) = await call(here, "sam", f"{path}/versions")
        assert (original["msg"], original["fileName"]) == ("hello", "order.txt")
        assert "file" not in await call(here, "ben", path, as_ben)
        assert (await request(here, "sam", f"/api/files/{ben}/{file}")).code == 404
        assert await call(here, "sam", f"{path}/versions") == []

        await anna.resume(ben, 1)
        await anna.send({"key": Key.RESUME, "data": {"since": 0}})
        await anna.wait_for(Key.RESUME, 2)
        assert anna.of(Key.EDIT) == []
        await sam.close()
        await anna.close()


async def test_a_repeated_edit_does_not_undo_a_later_one(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ben", "support")
        path = f"/api/conversations/{here['ben'].user}/messages/1"
        first = {"act": "edit", "msg": "one", "ifVersion": 0}
        edited = await call(here, "ben", path, first)
        assert await call(here, "ben", path, first) == edited
        await call(here, "ben", path, first | {"msg": "two", "ifVersion": edited["version"]})
        assert error_of(await request(here, "ben", path, first)) == (400, "bad_argument")


async def test_python_client_replies_edits_and_withdraws(tmp_path):
    async with (
        one_node(tmp_path) as node,
        Client.connect(node.record.url, Name("zoe")) as zoe,
        Client.connect(node.record.url, Name(DESK)) as desk,
    ):
        question = await zoe.send("Red?")
        answer = await desk.send("No", to="zoe", reply_to=question.seq)
        edited = await desk.edit(answer, "Yes")
        assert (edited.msg, edited.reply_to) == ("Yes", question.seq)
        assert await next_events(zoe, Edit, 1) == [Edit(edited)]
        withdrawn = await zoe.withdraw(question)
        assert await desk.history("zoe") == [withdrawn, edited]


async def test_mail_has_an_edited_answer_once_and_no_withdrawn_one(tmp_path, monkeypatch):
    async with one_node(tmp_path) as node:
        store = node.services.store
        await store.write(customer_profile.update, "zoe", {"email": "zoe@example.com"})
        await answers(node, 0, 0, text="Monday")
        for seq, text in ((1, "Friday"), (2, None)):
            await store.write(edits.change, "zoe", seq, "anna", text)
        with SmtpServer(tmp_path) as server:
            monkeypatch.setenv("SSL_CERT_FILE", str(server.certificate))
            settings = Mail(server=server.address, user=USER, sender="chat@shop.example")
            outcome = await mailer(node, [AFTER_MS], settings).send(await read_backlog(node))
            assert outcome.events == 3
        (mail,) = server.mails
        text = mail.get_body(["plain"]).get_content()
        assert [text.count(part) for part in ("Friday", "(edited)", "withdrawn")] == [1, 1, 0]


def test_webhooks_get_edits_only_on_request():
    assert EventKind.EDITED not in Webhook("https://shop.example", "secret").events
