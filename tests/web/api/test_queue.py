"""The queue and its deadlines, as desks and programs see them."""

from tests.settings.admin import admin_node
from tests.store.stores import TempSqlite, change_rules, draft, store_draft
from tests.support.accounts import connected, error_of
from tests.support.waits import StoredWait, store_mails
from tests.web.teams import call, start_conversation, two_teams
from zmqchat.cluster.online import OnlineChange
from zmqchat.protocol.channels import Capabilities
from zmqchat.protocol.client_events import Key, iso_time
from zmqchat.store.cases import wait_marks

WAITING = "/api/conversations?list=waiting"
QUEUE = f"{WAITING}&order=queue"
MINUTE, DAY = 60_000, 86_400_000


def names(rows):
    return [row["conversation"] for row in rows]


async def test_presence_outlasts_leaving_by_a_minute(tmp_path, monkeypatch):
    async with admin_node(tmp_path) as shop:
        chat, since = shop.services.chat, shop.services.clock.now_ms() - DAY
        (mail,) = await store_mails(shop, 1, StoredWait("zoe", since, since))
        monkeypatch.setattr(chat.queue, "_now", lambda: 0)
        chat._on_online_change(OnlineChange([], ["zoe"], [], 1, list_changed=True))
        monkeypatch.setattr(chat.queue, "_now", lambda: 59)
        assert names(await shop.call(QUEUE)) == ["zoe", mail]
        monkeypatch.setattr(chat.queue, "_now", lambda: 60)
        assert names(await shop.call(QUEUE)) == [mail, "zoe"]


async def test_a_closing_window_is_the_deadline_everywhere(tmp_path):
    async with admin_node(tmp_path) as shop:
        name, now = f"v-whatsapp-{0:016x}", shop.services.clock.now_ms()
        end = now + 20 * MINUTE
        await store_mails(shop, 3, StoredWait(name, now, end - DAY))
        desk = await connected(shop.url, shop.person)
        change_rules(shop.store, messengers={"whatsapp": Capabilities(window_s=86_400)})
        (row,) = await shop.call(f"{QUEUE}&limit=1")
        assert list(row["queue"].values()) == [False, iso_time(end), iso_time(end - 60 * MINUTE)]
        taken = await shop.call(f"/api/conversations/{name}/case", {"act": "take"})
        (event,) = await desk.wait_for(Key.CASE)
        assert {one["case"]["deadline"] for one in (row, taken, event["data"])} == {iso_time(end)}
        await desk.close()


async def test_a_mail_that_was_read_late_has_one_deadline_everywhere(tmp_path):
    async with admin_node(tmp_path) as shop:
        late = f"v-email-{'f' * 16}"
        now = shop.services.clock.now_ms()
        (first,) = await store_mails(shop, 1, StoredWait(late, now, now))
        overdue = (await shop.call("/api/numbers/now"))["overdue"]
        arrival = (late, now, now - 300 * DAY)
        await shop.store.write(lambda one: wait_marks.add_arrival(one.database, *arrival))
        rows = await shop.call(QUEUE)
        assert names(rows) == [late, first]
        assert (await shop.call("/api/numbers/now"))["overdue"] == overdue + 1
        desk = await connected(shop.url, shop.person)
        taken = await shop.call(f"/api/conversations/{late}/case", {"act": "take"})
        (event,) = await desk.wait_for(Key.CASE)
        for case in (rows[0]["case"], taken["case"], event["data"]["case"]):
            assert case["deadline"] < case["waitingSince"]
        await desk.close()


async def test_visibility_and_filters(tmp_path):
    async with two_teams(tmp_path) as here:
        ben = here["ben"].user
        await start_conversation(here, "ben", "support")
        for query in ("", "team=support", "assignee=", "channel=chat", f"conversation={ben}"):
            assert names(await call(here, "sam", f"{QUEUE}&{query}")) == [ben]
            assert await call(here, "anna", f"{QUEUE}&{query}") == []
        for query in ("team=", "assignee=sam", "channel=email", "conversation=x", "label=1"):
            assert await call(here, "sam", f"{QUEUE}&{query}") == []


async def test_invalid_arguments(tmp_path):
    async with admin_node(tmp_path) as shop:
        for path in (
            "/api/conversations?list=all&order=queue",
            f"{QUEUE}&before=1-1",
            f"{QUEUE}&team={'x' * 65}",
            f"{WAITING}&order=size",
            QUEUE + "&conversation=x" * 51,
        ):
            assert error_of(await shop.ask(path)) == (400, "bad_argument"), path


async def test_a_row_keeps_the_question_before_an_away_reply(tmp_path):
    async with admin_node(tmp_path) as shop:
        await store_draft(shop.store, draft("zoe", "Open today?"))
        assert (await shop.call(QUEUE))[0]["question"] is None
        reply = draft("zoe", "Back on Monday", agent="anna")
        await store_draft(shop.store, reply)
        TempSqlite(tmp_path).run("UPDATE message SET agent = NULL, is_interim = 1 WHERE seq = 2")
        (row,) = await shop.call("/api/conversations")
        assert (row["question"]["msg"], row["lastMessage"]["seq"]) == ("Open today?", 2)
