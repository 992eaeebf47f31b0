"""The customer and the mailbox of a new thread."""

import pytest
from msgspec.structs import replace

from tests.features.email.intake.shop import ANN, SALES, SUPPORT, TOM, verified
from tests.features.email.reading.mails import mail
from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.email.intake.arrival import make_arrival
from zmqchat.features.email.intake.sender_rules import SenderAction
from zmqchat.features.email.reading.parsing import parse_mail

ALIAS, GROUP = "hello@brand.example", "club@lists.example"
OWN = OwnAddresses([SUPPORT.address, SALES.address, ALIAS, "tents@gmail.com"])


def arrive(source=SUPPORT, **headers):
    mailboxes = [SUPPORT, replace(SALES, aliases=[ALIAS])]
    return make_arrival(parse_mail(mail(**headers)), OWN, source, mailboxes)


@pytest.mark.parametrize(
    ("sender", "reply_to", "per_thread", "per_sender"),
    [
        ("info@shop.example", ANN, ANN, ANN),
        (SUPPORT.address, ANN, ANN, ANN),
        (TOM, ANN, ANN, TOM),
        ("tom@gmail.com", ANN, ANN, "tom@gmail.com"),
        ("no-reply@market.example", "b7@reply.market.example", "b7@reply.market.example", None),
        ("no-reply@pay.example", "", None, None),
        (ALIAS, "", None, None),
        (TOM, f"{ANN}, eve@else.example", TOM, TOM),
        (TOM, "noreply@work.example", TOM, TOM),
        (TOM, "tom@localhost", TOM, TOM),
        (TOM, ALIAS, TOM, TOM),
    ],
)
def test_the_customer_is_who_a_mail_program_would_answer(sender, reply_to, per_thread, per_sender):
    for mailbox, expected in (
        (SUPPORT, per_thread),
        (replace(SUPPORT, conversation_per="sender"), per_sender),
    ):
        writer = arrive(mailbox, From=sender, Reply_To=reply_to).writer
        assert (writer and writer.address) == expected


def test_a_list_is_no_customer():
    assert arrive(Reply_To=GROUP, List_Post=f"<mailto:{GROUP}>").writer.address == ANN


def test_a_form_rule_names_the_customer_as_unproven():
    arrival = arrive(Reply_To=ANN, **verified(TOM))._replace(rule=SenderAction.FORM)
    assert (arrival.writer.address, arrival.check(arrival.writer)) == (ANN, False)


def test_a_form_rule_overrules_the_header_of_an_absence_note():
    arrival = arrive(From="info@shop.example", Reply_To=ANN, Auto_Submitted="auto-replied")
    assert arrival._replace(rule=SenderAction.FORM).writer.address == ANN != arrival.writer.address


def test_a_mail_belongs_to_the_first_mailbox_that_it_names():
    assert arrive(To=ALIAS, Cc=SUPPORT.address).mailbox.id == "sales"
    assert arrive(SALES, To=f"{TOM}, {SUPPORT.address}, {SALES.address}").mailbox.id == "support"
    assert arrive(SALES, To=SUPPORT.address).mailbox.id == "sales"  # a filter has moved it
