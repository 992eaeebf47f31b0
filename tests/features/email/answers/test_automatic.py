"""The away reply, and the mail that gets no automatic reply or no answer at all."""

import asyncio
import contextlib
from datetime import UTC, datetime
from unittest.mock import Mock

import pytest
from msgspec.structs import replace

from tests.features.email.answers.shop import inbox, open_shop
from tests.features.email.reading.mails import mail
from tests.support.client import until
from tests.support.mail_servers.accounts import text_of
from tests.web.teams import configure
from zmqchat.features.email.answers import channel
from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.email.intake import away_reply
from zmqchat.features.email.intake.intake import Intake
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.store.cases import case_entries, closing
from zmqchat.store.channels import allowance
from zmqchat.store.jobs import restore_hold
from zmqchat.store.messages import mail_limit
from zmqchat.store.models import MessageTable, fetch_rows
from zmqchat.store.models.channels import ReplyRouteTable
from zmqchat.store.models.incoming_mail import IncomingMailTable

DAYS = ("mon", "tue", "wed", "thu", "fri", "sat", "sun")
ANN, BOB = "ann@home.example", "bob@home.example"
UNSUBSCRIBE = {"List_Unsubscribe": "<https://site.example/leave>"}


async def open_in(shop, days):
    day = DAYS[(datetime.now(UTC).weekday() + days) % 7]
    week = {f"hours.{one}": "9:00-17:00" if one == day else "closed" for one in DAYS}
    await configure(shop.here, "site/shop", **week, **{"hours.time_zone": "UTC"})


@contextlib.asynccontextmanager
async def closed_shop(folder, servers, settings=None, away_reply=True):
    keys = {"conversation_per": "thread", "away_reply": away_reply, "trusted_server": "mx"}
    async with open_shop(folder, servers, settings, **keys) as shop:
        await open_in(shop, 3)
        yield shop


async def write(shop, sent=None, **headers):
    """Receive a mail, and return its conversation."""
    await shop.receive(sent or shop.ann.compose(shop.account.address, "Cheap pills?", **headers))
    query = IncomingMailTable.select(IncomingMailTable.customer).order_by(IncomingMailTable.id)
    (shop.customer,) = (await shop.store.read(fetch_rows, query))[-1]
    return shop.customer


async def count_replies(shop):
    query = MessageTable.select(MessageTable.id).where(MessageTable.is_interim)
    return len(await shop.store.read(fetch_rows, query))


@pytest.mark.parametrize(
    "headers",
    [
        {},
        {"Auto_Submitted": "auto-generated"},
        {"Return_Path": "<>"},
        {"Precedence": "bulk"},
        {"List_Unsubscribe": "<mailto:stop@home.example>"},
        {"X_Auto_Response_Suppress": "OOF"},
        {"X_Spam_Flag": "YES"},
        {"Authentication_Results": "mx; dmarc=fail header.from=home.example"},
        {"From": "form@site.example", "Reply_To": ANN},
        {"To": BOB},
        {"Date": "Thu, 14 Jan 2027 09:00:00 +0100"},
    ],
    ids="+".join,
)
def test_only_a_persons_recent_mail_to_us_gets_the_away_reply(headers):
    own, now_ms = OwnAddresses(["support@shop.example"]), parse_mail(mail()).date_ms
    assert away_reply.may_reply(parse_mail(mail(**headers)), ANN, own, now_ms) == (not headers)


async def test_the_away_reply_repeats_nothing_and_stays_in_the_thread(tmp_path, mail_servers):
    async with closed_shop(tmp_path, mail_servers) as shop:
        check = f"mx; dmarc=pass header.from={shop.ann.address.partition('@')[2]}"
        sender = f"More pills <{shop.ann.address}>"
        name = await write(
            shop, from_=sender, subject="pills", cc=BOB, authentication_results=check
        )
        overview = await shop.await_states("sent")
        assert overview["channel"]["copies"] == [BOB]
        (away,) = await inbox(shop.ann)
        assert "Back on" in text_of(away)
        assert "pills" not in f"{away.values()} {text_of(away)}"
        assert (away["Auto-Submitted"], away["Cc"]) == ("auto-replied", None)
        assert await shop.is_waiting()

        assert await write(shop, shop.ann.compose_reply(away, "It is urgent")) == name
        await shop.answer()
        assert (await inbox(shop.ann, 2))[1]["Subject"] == "Re: pills"


async def test_a_paused_mailbox_queues_no_away_reply(tmp_path, mail_servers):
    async with closed_shop(tmp_path, mail_servers) as shop:
        paused = replace(shop.services.config.mailboxes[0], enabled=False)
        question = shop.ann.compose(shop.account.address, "Where is my tent?")
        assert await shop.services.component(Intake).receive(paused, bytes(question)) == "stored"
        assert await count_replies(shop) == 0


async def test_an_away_reply_waits_for_a_restores_confirmation(tmp_path, mail_servers, monkeypatch):
    hold = Mock(wraps=restore_hold)
    monkeypatch.setattr("zmqchat.outbound.sender.restore_hold", hold)
    async with closed_shop(tmp_path, mail_servers) as shop:
        await shop.store.write(restore_hold.begin)
        await write(shop)
        await until("several polls", lambda: hold.is_held.call_count > 2, lambda: hold.mock_calls)
        assert await inbox(shop.ann, 0) == []
        await shop.store.write(restore_hold.confirm, "root")
        await shop.await_states("sent")


async def test_one_per_contact_and_period_within_a_limit(tmp_path, mail_servers, db, monkeypatch):
    monkeypatch.setattr(away_reply, "MAX_PER_HOUR", 2)
    async with closed_shop(tmp_path, mail_servers, {"database": db.url}) as shop:
        assert await write(shop, subject="Tent") != await write(shop, subject="Pegs")
        assert await count_replies(shop) == 1
        await open_in(shop, 5)
        await write(shop)
        await write(shop, from_=BOB)
        assert await count_replies(shop) == 2
        monkeypatch.setattr(away_reply, "_HOUR_MS", 0)
        await write(shop, from_=BOB)
        assert await count_replies(shop) == 3


async def test_an_away_reply_is_not_sent_after_the_opening(tmp_path, mail_servers, monkeypatch):
    monkeypatch.setattr(channel, "get_announced_opening", lambda _: 1)
    async with closed_shop(tmp_path, mail_servers) as shop:
        await write(shop)
        await shop.await_states("failed unavailable")
        assert await shop.is_waiting()


async def test_a_programs_mail_gets_no_bot_and_no_reminder(tmp_path, mail_servers, db):
    async def list_reminded():
        where = ~allowance.has_bot_obstacle({}, 0)
        found = await shop.store.read(closing.find_inactive, 0, 2**60, where, is_reminded=False)
        return [one.conversation for one in found]

    async with closed_shop(tmp_path, mail_servers, {"database": db.url}, away_reply=False) as shop:
        name = await write(shop, auto_submitted="auto-generated")
        assert (await shop.ask("/api/messages", {"msg": "Hi", "receiver": name}, "faq")).code == 403
        await shop.answer()
        assert await list_reminded() == []
        await write(shop, shop.ann.compose_reply((await inbox(shop.ann))[0], "And the pegs?"))
        await shop.answer(who="faq")  # interim, since the topic is a person's
        await shop.answer()
        assert await list_reminded() == [name]

        await write(shop, from_="noreply@site.example", reply_to=shop.ann.address)
        await shop.answer(who="faq")
        await shop.await_states("sent")
        assert await count_replies(shop) == 1  # only that interim message


@pytest.mark.long
@pytest.mark.parametrize("is_scheduled", [False, True])
async def test_a_notice_is_mailed_and_answers_nothing(tmp_path, mail_servers, is_scheduled):
    async with open_shop(tmp_path, mail_servers) as shop:
        await shop.question()
        fields = {"clientId": "n", "delayMs": 3_600_000 if is_scheduled else None}
        await shop.answer("It has shipped.", "faq", interim=True, replyTo=1, **fields)
        await shop.call("/api/messages/scheduled/n", {"act": "deliver"}, "faq")
        (notice,) = await inbox(shop.ann)
        assert "It has shipped." in text_of(notice)
        await shop.await_states("sent")
        (row,) = await shop.call("/api/conversations?list=waiting")
        assert row["question"]["seq"] == 1


@pytest.mark.long
async def test_a_bot_for_release_0_4_answers_a_person_with_its_copies(tmp_path, mail_servers):
    async with open_shop(tmp_path, mail_servers, conversation_per="sender") as shop:
        await write(shop, x_auto_response_suppress="OOF")
        await shop.call("channel", {"copies": [BOB]})
        await shop.answer(who="faq")
        (answer,) = await inbox(shop.ann)
        assert (answer["Auto-Submitted"], answer["Cc"]) == ("auto-replied", BOB)


async def test_without_threads_a_bots_answer_to_a_program_fails(tmp_path, mail_servers):
    async def read_wait():
        return (await shop.store.read(case_entries.read_case, shop.customer)).waiting_since

    async with open_shop(tmp_path, mail_servers, conversation_per="sender") as shop:
        for headers, state in (
            ({"from_": "noreply@site.example"}, "failed no_recipient"),
            ({"auto_submitted": "auto-generated"}, "failed automatic_off"),
        ):
            await write(shop, **headers)
            since = await read_wait()
            assert since
            await shop.answer(who="faq")
            assert await read_wait() == since
            await shop.await_states(state)
            assert await read_wait() == since
        await shop.answer(who="faq")
        assert await read_wait() == since
        await shop.answer()  # it must not fail together with the bot's
        await shop.await_states(state, state, "sent")


@pytest.mark.parametrize(
    ("headers", "stops_bots"),
    [
        ({"Auto_Submitted": "auto-generated"}, True),
        ({"Precedence": "bulk"}, True),
        (UNSUBSCRIBE, True),
        (UNSUBSCRIBE | {"Subject": "Re: Tent", "In_Reply_To": "<1@shop.example>"}, False),
        ({"From": "noreply@site.example", "Reply_To": ANN}, False),
        ({"X_Auto_Response_Suppress": "OOF"}, False),
    ],
)
def test_only_a_clear_sign_of_a_program_stops_bots(headers, stops_bots):
    parsed = parse_mail(mail(**headers))
    assert parsed.is_automated
    assert parsed.stops_bots == stops_bots


async def test_without_a_recipient_no_answer_counts(tmp_path, mail_servers):
    async with closed_shop(tmp_path, mail_servers) as shop:
        name = await write(shop, from_="noreply@site.example")
        assert (await shop.ask("/api/messages", {"msg": "Hi", "receiver": name}, "faq")).code == 403
        assert (await shop.ask("channel", {"copies": [BOB]})).code == 400
        await shop.answer()
        outlook = (await shop.await_states("failed no_recipient"))["channel"]
        assert (outlook["to"], outlook["obstacle"]) == ("", "no_recipient")
        assert await shop.is_waiting()


async def test_a_thread_retains_its_subject_without_routes(tmp_path, mail_servers):
    def delete_routes(transactions):
        with transactions.write():
            ReplyRouteTable.delete().execute(transactions.database)

    async with closed_shop(tmp_path, mail_servers, away_reply=False) as shop:
        name = await write(shop, subject="Tent")
        await shop.call("channel", {"copies": [BOB]})
        await shop.store.write(delete_routes)
        await shop.answer()
        (answer,) = await inbox(shop.ann)
        assert (answer["Subject"], answer["Cc"]) == ("Tent", None)
        assert await write(shop, shop.ann.compose_reply(answer, "When?")) == name


async def test_the_threads_of_a_contact_share_its_limit(tmp_path, mail_servers, monkeypatch):
    async def answer(name):
        await shop.answer(who="faq", receiver=name)
        path = f"/api/conversations/{name}/delivery"
        overview = await shop.poll(path, lambda one: one["states"][0]["state"] != "queued")
        return overview["states"][0]["state"]

    monkeypatch.setattr(mail_limit, "MAX_AUTOMATIC_PER_DAY", 1)
    async with closed_shop(tmp_path, mail_servers, away_reply=False) as shop:
        names = [await write(shop, subject=subject) for subject in "ABC"]
        assert sorted(await asyncio.gather(*map(answer, names))) == ["failed", "failed", "sent"]


async def test_bounces_without_a_key_reach_each_thread(tmp_path, mail_servers):
    async with closed_shop(tmp_path, mail_servers, away_reply=False) as shop:
        names = []
        for subject in ("Tent", "Pegs"):
            names.append(await write(shop, subject=subject))
            await shop.answer()
            await shop.await_states("sent")
        for name in reversed(names):
            daemon = "mailer-daemon@home.example"
            assert await write(shop, from_=daemon, x_failed_recipients=shop.ann.address) == name
            assert await shop.is_waiting()
