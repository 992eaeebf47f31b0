"""The model must find a leak that is planted in the product."""

import pytest
from msgspec.structs import replace

from tests.features.email.model.shop import open_shop
from tests.features.email.model.story import Story
from zmqchat.features.email.answers import channel, quotes
from zmqchat.features.email.answers.sent_mails import SentMail
from zmqchat.features.email.intake import placement
from zmqchat.store.channels import routes

pytestmark = pytest.mark.large

BLIND = "answer_with_a_blind_copy"


def in_a_header(real, *args):
    mail = real(*args)
    return mail._replace(text=f"Bcc: {', '.join(mail.copies)}\r\n".encode() + mail.text)


def inherited(real, database, customer, route):
    return route if route.letter else real(database, customer, route)


def exported(real, sent):
    return real(sent._replace(copies=sent.all_copies))


def linked(real, arrival, facts):
    return real(arrival, facts._replace(sent=facts.sent and facts.sent._replace(blind_copies=())))


def with_earlier_mail(real, database, customer, seq):
    mail = real(database, customer, seq)
    first = real(database, customer, 1)
    return replace(mail, messages=[*first.messages, *mail.messages])


@pytest.mark.parametrize(
    ("owner", "name", "fault", "step", "problem"),
    [
        (channel.MailboxChannel, "_build", in_a_header, BLIND, "a mail names its blind copy"),
        (routes, "find_newest", inherited, BLIND, "whom nobody chose"),
        (SentMail, "describe", exported, BLIND, "a download names a blind copy"),
        (placement, "_start", linked, BLIND, "taken for the customer"),
        (quotes, "find_mail", with_earlier_mail, "answer_with_a_quote", "chose"),
        (quotes, "find_mail", with_earlier_mail, "forward", "chose"),
    ],
)
@pytest.mark.parametrize("make_db", ["sqlite"], indirect=True)
async def test_a_leak_is_found(tmp_path, db, monkeypatch, owner, name, fault, step, problem):
    real = getattr(owner, name)
    monkeypatch.setattr(owner, name, lambda *args: fault(real, *args))
    async with open_shop(tmp_path, db) as shop:
        story = Story(shop, 1)
        await story.play(1, ["write"])
        await story.play(2, ["reply_to_all"])
        with pytest.raises(AssertionError, match=problem):
            await story.play(20, [step])
