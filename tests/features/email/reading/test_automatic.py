"""Distinguishing automatic mail from people's, and reading bounces."""

import pytest

from tests.features.email.reading.mails import mail, multipart, part
from zmqchat.features.email.reading.mail import FailedRecipient, MailReport
from zmqchat.features.email.reading.parsing import parse_mail

RETURNED = mail(
    From="support@shop.example",
    Reply_To="support+key@shop.example",
    Message_ID="<answer@shop.example>",
    References="<key@shop.example> <1@home.example>",
)
DAEMON = "Mail Delivery System <MAILER-DAEMON@mx.example>"


def status(*actions):
    groups = (
        f"Final-Recipient: rfc822; {action}@home.example\r\nAction: {action}\r\nStatus: 5.1.1\r\n"
        "Diagnostic-Code: smtp; 550 no\r\n such user\r\n"
        for action in actions
    )
    return part("\r\n".join(["Reporting-MTA: dns; mx\r\n", *groups]), "message/delivery-status")


def report(kind, *parts):
    return multipart(f"report; report-type={kind}", part("A report."), *parts)


@pytest.mark.parametrize(
    ("raw", "kind"),
    [
        (mail(report("delivery-status", status("delayed", "failed"))), "bounce"),
        (mail(report("delivery-status", status("delayed"))), "delayed"),
        (mail(report("delivery-status", status("relayed")), From=DAEMON), "auto-reply"),
        (mail(multipart("mixed", part("Sorry"), status("failed"))), "bounce"),
        (mail(report("feedback-report"), Subject="FW: My order"), "complaint"),
        (mail(report("disposition-notification")), "auto-reply"),
        (mail(From=DAEMON), "bounce"),
        (mail(From="MAILER-DAEMON"), "bounce"),
        (mail("This is a warning only. We will keep trying.", From=DAEMON), "delayed"),
        (mail("Your mail was delayed for days. We have given up.", From=DAEMON), "bounce"),
        (mail(From="postmaster@mx.example"), "bounce"),
        (mail(X_Failed_Recipients="ann@home.example"), "bounce"),
        (mail(Return_Path="<>", Subject="Unzustellbar: My order"), "bounce"),
        (mail(Return_Path="<>", Subject="Away: parcel not delivered"), "auto-reply"),
        (mail(Auto_Submitted="Auto-Generated (failure)"), "message"),
        (mail(Auto_Submitted="auto-replied", Subject="Delivery failed"), "auto-reply"),
        (mail(X_Auto_Response_Suppress="All"), "message"),
        (mail(X_Autoreply="yes"), "auto-reply"),
        (mail(X_Apple_Action="VACATION"), "auto-reply"),
        (mail(Precedence="bulk", In_Reply_To="<a@b>"), "reply"),
        (mail(Subject="Réponse automatique : My order"), "auto-reply"),
        (mail(Subject="自动回复: My order"), "auto-reply"),
        (mail(From="no-reply@bank.example"), "message"),
        (mail(List_Id="<tents.example>"), "list"),
        (mail(List_Unsubscribe="<mailto:a@b.example>"), "message"),
        (mail(Precedence="bulk"), "message"),
        (mail(From="MAILER-DAEMON <>"), "bounce"),
        (mail("550 no such user", From="postmaster@mx.example", Subject="Re: A"), "bounce"),
        (mail("Your message could not be delivered.", Subject="Delivery failure"), "bounce"),
        (mail(part(mail(X_HmXmrOriginalRecipient="a@b.example"), "message/rfc822")), "complaint"),
        (mail(Subject="Out of office Re: My order"), "auto-reply"),
        (mail(From="no-reply@bank.example", Reply_To="help@bank.example"), "message"),
        (mail(List_Unsubscribe="<mailto:a@b.c>", In_Reply_To="<a@b>", Subject="Re: A"), "reply"),
        (mail("Your email says my tent could not be delivered", Subject="Undelivered"), "message"),
        (mail(Auto_Submitted="no"), "message"),
        (mail(X_Auto_Response_Suppress="DR, OOF, AutoReply"), "message"),
        (mail(From="noreply@shop.example", Reply_To="ann@home.example"), "message"),
        (mail(From="bruno.reply@home.example"), "message"),
        (mail("My mail was not delivered: 550 5.1.1", Subject="Delivery failed"), "message"),
        (mail(Subject="Out of office: can you deliver next week?"), "message"),
        (mail(Subject="Re: Automatic reply: My order"), "reply"),
        (mail(From="postmaster@home.example", Subject="Re: My order"), "reply"),
        (
            mail(multipart("mixed", part("Why?"), status("failed")), Subject="Fwd: Returned"),
            "forward",
        ),
        (
            mail(part(mail(report("delivery-status", status("failed"))), "message/rfc822")),
            "message",
        ),
    ],
    ids=lambda value: value if isinstance(value, str) else "",
)
def test_kinds(raw, kind):
    assert parse_mail(raw).kind == kind


@pytest.mark.parametrize("mime", ["message/rfc822", "text/rfc822-headers"])
def test_a_standard_bounce(mime):
    content = report("delivery-status", status("delayed", "failed"), part(RETURNED, mime))
    assert parse_mail(mail(content, From=DAEMON)).report == MailReport(
        recipients=(FailedRecipient("failed@home.example", "5.1.1", "550 no such user"),),
        status="5.1.1",
        message_id="answer@shop.example",
        references=("key@shop.example", "1@home.example"),
        reply_to=("support+key@shop.example",),
        sender="support@shop.example",
    )


def test_a_bounce_that_is_only_text():
    text = "Sorry.\n\n<ann@home.example>:\n10.5.1.2 said: 552 5.2.2 full\n\n--- Your mail\n\n"
    found = parse_mail(mail(text + RETURNED.decode(), From=DAEMON)).report
    assert found.recipients == (FailedRecipient("ann@home.example", "5.2.2"),)
    assert (found.message_id, found.references[0]) == ("answer@shop.example", "key@shop.example")


def test_a_reply_that_only_copies_the_references_is_not_team_mail():
    reply = mail(References="<zmqchat-team.1@shop.example>", In_Reply_To="<1@shop.example>")
    assert not parse_mail(reply).is_team_mail


def test_a_reply_to_a_team_mail_and_its_bounce_are_not_team_mail():
    reply = mail(References="<zmqchat-team.1@shop.example> <1@shop.example>")
    bounce = report("delivery-status", status("failed"), part(reply, "text/rfc822-headers"))
    assert not parse_mail(reply).is_team_mail
    assert not parse_mail(mail(bounce, From=DAEMON)).is_team_mail


@pytest.mark.parametrize(
    "mark", [{"X_Zmqchat_Mail": "team"}, {"References": "<zmqchat-team.1@shop.example>"}]
)
def test_our_mail_to_the_team_is_recognized_also_when_it_is_returned(mark):
    ours = mail(**mark)
    returned = [
        report("delivery-status", status("failed"), part(ours, "message/rfc822")),
        report("delivery-status", status("delayed"), part(ours, "text/rfc822-headers")),
        report("feedback-report", part(ours, "message/rfc822")),
        report("delivery-status", *[part(ours)] * 201),
        "Sorry.\n\n> " + ours.decode().replace("\n", "\n> "),
    ]
    for raw in (ours, *(mail(content, From=DAEMON) for content in returned)):
        assert parse_mail(raw).is_team_mail
    for raw in (mail(part(ours, "message/rfc822")), mail(RETURNED.decode(), From=DAEMON)):
        assert not parse_mail(raw).is_team_mail
