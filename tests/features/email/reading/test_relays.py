"""People's mail that a contact form, a group or an inbox rule passed on."""

import pytest

from tests.features.email.reading.mails import mail
from zmqchat.features.email.reading.parsing import parse_mail

ANN = "Ann Lee <ann@home.example>"
FIELDS = f"Hello\nFrom: {ANN}\nDate: 2027-01-15 09:00\nSubject: Tent\n\nMessage:\nIs it green?"
FORM = {"From": "wordpress@www.shop.example", "Reply_To": ANN}
GROUP = {
    "Delivered_To": "desk@shop.example",
    "X_Google_Group_Id": "17",
    "Precedence": "list",
    "List_Id": "<support.shop.example>",
    "List_Post": "<https://groups.example/post>, <mailto:support@shop.example>",
    "List_Unsubscribe": "<mailto:leave@groups.example>",
}
RULE = {
    "Auto_Submitted": "auto-generated",
    "Resent_From": "<support@shop.example>",
    "X_MS_Exchange_Inbox_Rules_Loop": "support@shop.example",
}


@pytest.mark.parametrize(
    "headers",
    [
        {},
        {"List_Unsubscribe": "<mailto:leave@shop.example>", "Precedence": "bulk"},
        {"Auto_Submitted": "auto-generated", "Precedence": "bulk"},
        {"From": "submissions@formsubmit.co"},
        {"From": "no-reply@host.example", "Subject": "New form submission"},
    ],
)
def test_a_contact_form_is_personal_and_not_folded(headers):
    parsed = parse_mail(mail(FIELDS, **FORM | headers))
    assert (parsed.is_form, parsed.kind, parsed.text) == (True, "message", FIELDS)


@pytest.mark.parametrize(
    "headers",
    [
        {"From": "ann@work.example"},
        {"From": "no-reply@files.example", "Subject": "Ann shared a folder"},
        {"Reply_To": None},
        {"Reply_To": "owner@shop.example"},
        {"Reply_To": "no-reply@home.example"},
        {"Reply_To": f"{ANN}, bob@home.example"},
        {"Subject": "[Tents]: New order #118"},
        {"Subject": "Automatic reply: Contact form"},
        {"Auto_Submitted": "auto-replied"},
        {"Return_Path": "<>"},
        {"In_Reply_To": "<a@shop.example>"},
    ],
    ids=str,
)
def test_other_mail_is_no_form(headers):
    assert not parse_mail(mail(FIELDS, **FORM | headers)).is_form


@pytest.mark.parametrize(
    ("headers", "kind"),
    [
        (GROUP, "message"),
        (GROUP | {"List_Post": "<mailto:tents@club.example>"}, "list"),
        (GROUP | {"X_Campaign": "17"}, "list"),
        (GROUP | {"Auto_Submitted": "auto-replied"}, "auto-reply"),
        (GROUP | {"From": "support@shop.example", "X_Original_From": "noreply@a.b"}, "generated"),
        (RULE, "message"),
        (RULE | {"X_MS_Exchange_Inbox_Rules_Loop": "ann@home.example"}, "generated"),
        (RULE | {"X_Auto_Response_Suppress": "All"}, "generated"),
        (RULE | {"Auto_Submitted": "auto-replied"}, "auto-reply"),
        ({"Return_Path": "<SRS0=ab=cd=home.example=ann@shop.example>"}, "message"),
    ],
)
def test_mail_that_is_passed_on_retains_its_kind(headers, kind):
    parsed = parse_mail(mail(**headers))
    is_generated = parsed.kind == "message" and parsed.is_generated
    assert ("generated" if is_generated else parsed.kind) == kind


@pytest.mark.parametrize("sender", ["info@shop.example", "tents@freemail.example"])
@pytest.mark.parametrize("reply_to", [ANN, None])
def test_no_form_is_folded(sender, reply_to):
    assert parse_mail(mail(FIELDS, From=sender, Reply_To=reply_to)).text == FIELDS


@pytest.mark.parametrize(
    "headers",
    [
        {"List_Post": "<https://club.example/post>, <mailto:Tents@club.example?subject=A>"},
        {"Mailing_List": "list tents@club.example; contact owner@club.example"},
        {"X_BeenThere": "tents@club.example"},
        {"List_Id": "Tents <tents.club.example>", "Reply_To": "tents@club.example"},
    ],
    ids=str,
)
def test_address_of_a_list(headers):
    assert parse_mail(mail(**headers)).list_addresses == ("tents@club.example",)


def test_a_sender_that_the_group_replaced_is_restored_but_not_verified():
    raw = mail(
        From="\"'Mia' via Support\" <support@shop.example>",
        X_Original_From="Mia <mia@shop.example>",
        Authentication_Results="mx.example; dmarc=pass header.from=shop.example",
        **GROUP,
    )
    parsed = parse_mail(raw)
    assert (parsed.sender.address, parsed.sender_check.dmarc) == ("mia@shop.example", "")
