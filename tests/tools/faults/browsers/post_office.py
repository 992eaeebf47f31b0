"""Brings mail to the shop, and reads the mail that has left it."""

import email.policy
import email.utils
import re
from email.message import EmailMessage

from playwright.sync_api import APIRequestContext

from tests.support.mail_servers import text_of
from tests.support.smtp_sink import Sent
from tests.tools.faults.browsers.letter_checker import Letter

ADDRESS = "support@shop.example"
SIGNATURE = "Your tent makers"


def make_mailbox(smtp_server: str) -> dict[str, str]:
    return {
        "id": "support",
        "address": ADDRESS,
        "provider": "forwarding",
        "trusted_server": "mx",
        "conversation_per": "thread",
        "signature": SIGNATURE,
        "smtp_server": smtp_server,
        "smtp_security": "none",
    }


class Inbox:
    """Forwards mail to the mailbox, as its provider does. Each sender has one thread."""

    def __init__(self, admin: APIRequestContext, url: str) -> None:
        self._request = admin
        self._threads: dict[str, str] = {}  # the first Message-ID, by sender
        headers = {"X-XSRF-Token": admin.get(f"{url}/api/me").json()["data"]["xsrf"]}
        response = admin.post(f"{url}/api/mailboxes/support/token", data="{}", headers=headers)
        self._token = response.json()["data"]["token"]

    def receive(self, url: str, sender: str, number: int) -> None:
        mail = EmailMessage(email.policy.SMTP)
        mail["Authentication-Results"] = "mx; dmarc=pass header.from=home.example"
        mail["From"] = f"{sender} <{sender.lower()}@home.example>"
        mail["To"] = ADDRESS
        mail["Subject"] = sender  # the desk shows it as the heading
        mail["Date"] = email.utils.formatdate()
        mail["Message-ID"] = f"<{number}@home.example>"
        if sender in self._threads:
            mail["In-Reply-To"] = self._threads[sender]
        self._threads.setdefault(sender, mail["Message-ID"])
        mail.set_content(f"Where is order {number}?")
        mail.add_attachment(f"Receipt {number}", filename=f"receipt{number}.txt")
        self._request.post(
            f"{url}/api/mailboxes/support/mail",
            data=mail.as_bytes(),
            headers={"Authorization": f"Bearer {self._token}", "Content-Type": "message/rfc822"},
            fail_on_status_code=True,
        )


def read_letter(sent: Sent) -> Letter:
    mail = sent.mail
    text, _, quote = text_of(mail).partition(SIGNATURE)
    to = _list_addresses(mail, "To")
    cc = _list_addresses(mail, "Cc")
    return Letter.of(
        text=text,
        subject=re.findall(r"Offer \d+", mail["Subject"]),
        forwarded=quote if "Forwarded message" in quote else "",
        files=[one.get_filename("") for one in mail.iter_attachments()],
        to=to,
        cc=cc,
        envelope=sent.recipients,
    )


def _list_addresses(mail: EmailMessage, header: str) -> list[str]:
    return [one.addr_spec for field in mail.get_all(header, []) for one in field.addresses]
