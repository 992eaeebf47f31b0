"""The servers behave as the tests of e-mail assume."""

import imaplib
import shutil
import smtplib
import socket
import ssl
import sys

import pytest

from tests.support.mail_servers import text_of
from tests.support.processes import Process, wait_until


def numbering(servers, account):
    tls = ssl.create_default_context()
    with imaplib.IMAP4_SSL("127.0.0.1", servers.ports.imaps, ssl_context=tls) as imap:
        imap.login(account.address, account.password)
        imap.select(readonly=True)
        return int(imap.response("UIDVALIDITY")[1][0]), imap.uid("SEARCH", "ALL")[1][0]


def test_mail_is_delivered_or_bounced_but_never_relayed(mail_servers):
    shop, ann = mail_servers.account("support"), mail_servers.account()
    ann.send(shop.address.replace("@", "+key@"), "Hi", message_id=None, files={"a.txt": b"a"})
    (mail,) = shop.await_mails()
    assert (text_of(mail), mail["Message-ID"]) == ("Hi\n", None)
    ann.send("nobody@home.example")
    assert ann.await_mails()[0].get_content_type() == "multipart/report"
    for address in ("ann@elsewhere.invalid", "refused@home.example", "later@home.example"):
        with pytest.raises(smtplib.SMTPRecipientsRefused):
            ann.send(address)


def test_submission_needs_the_current_password_or_token(mail_servers):
    ann = mail_servers.account(password="first")
    with smtplib.SMTP("127.0.0.1", mail_servers.ports.submission, "localhost") as smtp:
        smtp.starttls(context=ssl.create_default_context())
        with pytest.raises(smtplib.SMTPRecipientsRefused):
            smtp.sendmail(ann.address, [ann.address], b"")
        with pytest.raises(smtplib.SMTPAuthenticationError):
            smtp.login(ann.address, "token")
        ann.set_password("token")
        smtp.auth("XOAUTH2", lambda: f"user={ann.address}\1auth=Bearer token\1\1")
        smtp.sendmail(ann.address, [ann.address], b"")


def test_mail_survives_faults_and_gets_new_numbers(mail_servers):
    ann = mail_servers.account()
    ann.put(ann.compose(ann.address))
    validity, _ = numbering(mail_servers, ann)
    mail_servers.dovecot.freeze()
    ann.send(ann.address)
    mail_servers.postfix.kill()
    assert len(mail_servers.queued()) >= len(ann.files()) == 1
    mail_servers.repair()
    ann.await_mails(2)
    mail_servers.await_delivered()
    ann.renumber(first_uid=7)
    assert numbering(mail_servers, ann) == (validity + 1, b"7 8")


@pytest.mark.usefixtures("mail_servers")
def test_the_servers_die_with_the_process_that_started_them(tmp_path):
    def listening():
        with socket.socket() as first, socket.socket() as second:
            pairs = zip((first, second), ports, strict=True)
            return [port for one, port in pairs if one.connect_ex(("127.0.0.1", port)) == 0]

    with Process(tmp_path / "log", [sys.executable, "-m", "tests.support.mail_servers"]) as process:
        folder = process.expect(r"logs: +(.+)/\*\.log")[1]
        ports = [int(process.expect(rf"{name}: +\S+:(\d+) .*")[1]) for name in ("IMAP", "SMTP")]
        assert listening() == ports
        process.kill()
    wait_until(lambda: not listening(), "the servers to end", state=listening)
    shutil.rmtree(folder)
