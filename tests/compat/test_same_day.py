"""The same day on the last release and on this version gives the same values, to the millisecond.

Each version writes its own database, so this also finds a changed rule for writing.
"""

import pytest

from tests.compat.day import day_on
from tests.compat.differences import differences
from tests.compat.intended import upgraded_response
from tests.compat.reads import DAYS, released_reads
from tests.support.client import eventually
from tests.support.processes import ROOT
from tests.support.releases import LAST, unpack

pytestmark = [pytest.mark.cluster, pytest.mark.long]

# A health record adds the time since it was queued, which is not stopped. A token is random.
CLOCKS = {"succeededAt", "tokenEnd"}


async def use_scoped_tokens(day):
    await day.add_token("crm", "read", "send")
    await day.add_token("shipping", "send")
    await day.add_token("laptop", "read", "draft", user="anna")
    await day.write("kim", "Has my order left?")
    await day.answer("crm", "kim", "It has shipped.", interim=True)
    await day.answer(
        "crm", "kim", "It has arrived.", interim=True, delayMs=86_400_000, clientId="c"
    )
    await day.post("crm", "/api/customers/kim", fields={"Plan": "pro", "Trial": None})
    await day.post("anna", "/api/customers/kim/note", text="Free shipping")
    await day.post("laptop", "/api/conversations/kim/entries", msg="Order 4711")
    await day.answer("laptop", "kim", "Yes.", status=403)

    day.customers["shop:42"] = "shop:42"
    await day.answer("crm", "shop:42", "It is packed.", interim=True, startDone=True)


async def hand_over(day):
    """Anna must have only one case: several are handed over in the order of their random names."""
    await day.write("ned", "Is it repaired?")
    await day.act("root", "ned", "give", to="anna")
    await day.post("root", "/api/workload/share-out", assignee="anna", scope="open", to=["root"])


async def answer_questions(day):
    await day.write("ada", "Do you have the blue lamp?", clientId="a")
    await day.write("ada", "Do you have the blue lamp?", clientId="a")
    await day.write("ada", "The small one.")
    await day.act("anna", "ada", "take")
    await day.answer("anna", "ada", "We do.")
    await day.answer("anna", "ada", "It costs **40**.", formatted=True, replyTo=1)
    await day.post("anna", "/api/conversations/ada/messages/4", act="edit", msg="It costs 30.")
    await day.act("anna", "ada", "done")
    await day.write("ada", "When does it ship?")
    day.wait(900)
    await day.answer("root", "ada", "Today.")
    await day.act("root", "ada", "done")

    await day.write("bea", "Can I return it?")
    await day.answer("anna", "bea", "No.")
    await day.post("anna", "/api/conversations/bea/messages/2", act="withdraw")
    await day.act("bea", "bea", "done", status=403)

    await day.write("cem", "Are you open?")
    await day.answer("anna", "cem", "Until five.", delayMs=86_400_000, clientId="b")
    await day.post("anna", "/api/messages/scheduled/b", act="deliver")


async def organise_work(day):
    await day.write("dov", "Where is my parcel?")
    await day.post("anna", "/api/conversations/dov/entries", msg="@root Which carrier?")
    await day.act("anna", "dov", "snooze", seq=1)
    day.wait(600)
    await day.act("anna", "dov", "unsnooze")
    await day.answer("anna", "dov", "In Rome.")
    await day.act("anna", "dov", "urgent")
    await day.act("anna", "dov", "give", to="root", seen="anna")
    await day.answer("root", "dov", "It arrives tomorrow.")

    await day.write("eli", "Do you give discounts?")
    await day.act("root", "eli", "give", team="sales")
    await day.act("root", "eli", "snooze", seq=1)
    day.wait(600)
    await day.answer("root", "eli", "Ten per cent.")
    await day.act("root", "eli", "snooze")

    await day.write("fay", "Buy followers!")
    await day.act("root", "fay", "block")

    await day.write("sly", "Buy likes!")
    await day.act("anna", "sly", "block", spam=True, seq=1)
    await day.write("tia", "Is this the shop?")
    await day.act("anna", "tia", "block", spam=True, seq=1)
    await day.act("anna", "tia", "unblock", spam=True)


async def use_bot(day):
    await day.write("gus", "What does shipping cost?")
    await day.answer("bot", "gus", "Nothing.", buttons=["Thanks"])
    await day.act("bot", "gus", "done")

    await day.write("hal", "My lamp is broken.")
    await day.answer("bot", "hal", "I cannot help with that.")
    await day.act("bot", "hal", "wait")
    await day.answer("anna", "hal", "We replace it.")


async def serve_key_account(day):
    """A field selects the team, its target changes later, and a promise outlasts its snooze."""
    team = {"name": "Key accounts", "fields": ["Plan = Enterprise"], "targets.chat_s": 60}
    await day.post("root", "/api/settings/team/vip", changes=team)
    await day.add_visitor("uma")
    await day.post("crm", "/api/customers/uma", fields={"Plan": "Enterprise"})
    await day.write("uma", "Our account is locked.")
    await day.answer("anna", "uma", "We are working on it.")
    await day.post("root", "/api/settings/team/vip", changes={"targets.chat_s": 900})
    await day.act("anna", "uma", "snooze", until="2026-12-24T09:00:00Z")
    await day.write("uma", "Any news?")
    await day.act("anna", "uma", "done", status=409)
    await day.act("anna", "uma", "done", seq=3)
    await day.act("anna", "uma", "reopen")
    case = (await day.ask("anna", "/api/conversations/uma/entries"))["case"]
    assert (case["team"], "promisedUntil" in case) == ("vip", True)


async def write_to_all(day):
    accounts = [day.customers[name] for name in ("ada", "uma", "fay")]  # done, open and blocked
    await day.post("anna", "/api/notices/preview", clientId="outage", conversations=accounts)
    messages = [{"conversation": one, "msg": "It works again."} for one in accounts]
    for _ in ("first", "repeated"):
        await day.post("anna", "/api/notices", clientId="outage", messages=messages)
    await day.answer("shipping", "uma", "It has shipped.")


async def correct_and_forget(day):
    await day.write("val", "Do you repair kites?")
    for address in ("val@hmoe.example", "val@home.example"):
        await day.post("val", "/api/customers/val", email=address)
    await day.post("val", "/api/customers/val/forget")
    await day.write("val", "Are you there?", status=401)


async def handle_mail(day):
    await day.receive_mail("ida", "Do you sell tents?")
    content = {"kind": "answer", "conversation": day.customers["ida"], "msg": "We do."}
    await day.post("root", "/api/drafts/draft-answer", version="page.1", content=content)

    html = "<p>Do you sell <b>red</b> kites?<table border=1><tr><td>Size<td>M</table>"
    await day.receive_mail("lou", html, "Content-Type: text/html", "Message-ID: <lou@x>")
    headers = ("In-Reply-To: <lou@x>", "Cc: lou@home.example")
    await day.receive_mail("max", "And in blue?", *headers, subject="Re: Hi")

    html = "<p>I ordered three kites, and <mark>the green one</mark> is torn."
    await day.receive_mail("oda", html, "Content-Type: text/html", "Reply-To: oda+7@home.example")
    await day.post("crm", "/api/customers/lou", fields={"Number": "C-90210"})

    await day.receive_mail("pat", "Buy likes!", "Reply-To: pat+ads@home.example")
    await day.act("root", "pat", "block")

    await day.receive_mail("jon", "We have moved.")  # the last text to be indexed
    await day.act("anna", "jon", "done", noAnswerNeeded=True, seq=1)


async def compare(folder, play):
    unpack(folder / LAST)
    results = []
    for name, source in (("old", folder / LAST), ("new", ROOT)):
        async with day_on(source, folder / name) as day:
            results.append(await play(day))
    old, new = results
    old = {path: upgraded_response(path, response) for path, response in old.items()}
    found = [place for path in old for place in differences(old[path], new[path], path, CLOCKS)]
    assert not found, "\n".join(found)


async def test_every_change_and_read_gives_the_same_values(tmp_path):
    async def play(day):
        await hand_over(day)
        for part in (use_scoped_tokens, answer_questions, organise_work, use_bot):
            await part(day)
        for part in (serve_key_account, write_to_all, correct_and_forget, handle_mail):
            await part(day)
        day.wait(60)
        await eventually(
            lambda: day.ask("root", "/api/search?q=moved"), lambda got: "jon" in str(got)
        )
        search = "/api/conversation-search"
        await day.post("crm", search, q="parcel", filters=["status:open"])
        for q in ("dov parcel", "C-90210"):  # names and fields are indexed after the messages
            await eventually(
                lambda q=q: day.ask("crm", search, {"q": q}), lambda got: got["data"]["matches"]
            )
            await day.post("crm", search, q=q)
        reads = {
            path: await day.ask("root", path) for path in sorted(released_reads(day.customers))
        }
        assert reads[f"/api/numbers?{DAYS}"]["data"]["total"]["answers"] > 5
        assert reads["/api/conversations/lou/mails?"]["data"][0]["layout"]
        assert reads["/api/conversations/lou/references?"]["data"][0]["conversation"] == "max"
        assert not [one for path, one in reads.items() if "/numbers" in path and "error" in one]
        del reads["/api/push/key?"]  # random
        return day.responses | reads

    await compare(tmp_path, play)


async def test_a_bots_handover_gives_the_same_figures(tmp_path):
    async def play(day):
        await day.write("ada", "Where is my parcel?")
        await day.answer("bot", "ada", "I will fetch a colleague.")
        await day.act("bot", "ada", "give", to="anna")
        await day.answer("anna", "ada", "In Rome.")
        day.wait(60)
        path = f"/api/numbers/overview?{DAYS}"
        figures = await day.ask("root", path)
        assert figures["data"]["total"]["answers"] == 1
        return {path: figures}

    await compare(tmp_path, play)
