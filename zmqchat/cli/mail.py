"""The `zmqchat mail` commands."""

from collections.abc import Iterator
from typing import IO, TYPE_CHECKING

import click

from zmqchat.cli.common import ERROR, SUCCESS, write_json
from zmqchat.cli.terminal import echo
from zmqchat.protocol.client_events import iso_time

if TYPE_CHECKING:
    from zmqchat.features.email.reading.mail import Mail, MailAddress


@click.group("mail")
def mail_commands() -> None:
    """Examine incoming e-mail."""


@mail_commands.command()
@click.argument("file", type=click.File("rb"))
@click.option("--json", "json", is_flag=True, help="Write JSON.")
def inspect(file: IO[bytes], json: bool) -> int:
    """Show how the e-mail in FILE would be read.

    FILE is a complete mail with its headers, such as an .eml file, or - for standard input. Needs
    no node and no configuration, and stores nothing. Exits with 1 if the mail cannot be read.
    """
    import asyncio

    from zmqchat.features.email.reading.limits import MAX_MAIL_BYTES

    mail = asyncio.run(_parse(file.read(MAX_MAIL_BYTES + 1)))
    if json:
        write_json(_to_json(mail))
    else:
        for line in _describe(mail):
            echo(line)
    return SUCCESS if mail.problem is None else ERROR


async def _parse(raw: bytes) -> Mail:
    from zmqchat.features.email.reading.worker import MailParser

    parser = MailParser()
    try:
        return await parser.parse(raw)
    finally:
        await parser.close()


def _to_json(mail: Mail) -> dict[str, object]:
    report = mail.report
    return {
        "kind": mail.kind,
        "problem": mail.problem,
        "contactForm": _is_form(mail),
        "automated": mail.is_automated,
        "spam": mail.is_spam,
        "from": mail.sender,
        "replyTo": mail.reply_to,
        "to": mail.to,
        "cc": mail.cc,
        "deliveredTo": mail.delivered_to,
        "subject": mail.subject,
        "date": None if mail.date_ms is None else iso_time(mail.date_ms),
        "messageId": mail.message_id,
        "inReplyTo": mail.in_reply_to,
        "references": mail.references,
        "authentication": mail.sender_check,
        "report": report
        and {
            "recipients": report.recipients,
            "status": report.status,
            "messageId": report.message_id,
        },
        "text": mail.text,
        "folded": mail.folded,
        "attachments": [file.name for file in mail.attachments],
        "files": [
            {"name": one.name, "type": one.mime, "bytes": len(one.content), "inline": one.is_inline}
            for one in mail.attachments
        ],
        "linksRemoved": mail.had_token,
    }


def _is_form(mail: Mail) -> bool:
    from zmqchat.features.email.reading.relays import is_no_reply

    if not (mail.has_form_fields and mail.sender and len(mail.reply_to) == 1):
        return mail.is_form
    address = mail.reply_to[0].address
    return address not in (mail.sender.address, *mail.list_addresses) and not is_no_reply(address)


def _describe(mail: Mail) -> Iterator[str]:
    for label, value in _list_facts(mail):
        if value:
            yield f"{label + ':':<14}{value}"
    for title, text in (("Text", mail.text), ("Folded", mail.folded)):
        if text:
            yield f"\n--- {title} ---\n{text}"


def _list_facts(mail: Mail) -> Iterator[tuple[str, str]]:
    from zmqchat.features.email.reading.limits import describe_problem

    yield "Not read", describe_problem(mail.problem) if mail.problem else ""
    yield "Kind", mail.kind + (" (automatic mail)" if mail.kind.is_automatic else "")
    yield "From", _join(mail.sender) if mail.sender else "no valid address"
    yield "Reply-To", _join(*mail.reply_to)
    yield "Contact form", "the customer is the address in Reply-To" if _is_form(mail) else ""
    yield "Automated", "it gets no automatic reply" if mail.is_automated else ""
    yield "Spam", "marked by a filter" if mail.is_spam else ""
    yield "To", _join(*mail.to)
    yield "Cc", _join(*mail.cc)
    yield "Delivered to", ", ".join(mail.delivered_to)
    yield "Subject", mail.subject
    yield "Date", "" if mail.date_ms is None else iso_time(mail.date_ms)
    yield "Message-ID", mail.message_id
    if check := mail.sender_check:
        yield "DMARC", f"{check.dmarc or 'no result'}, from {check.server or 'an unnamed server'}"
    if mail.report:
        yield "About", mail.report.message_id
        for one in mail.report.recipients:
            yield "Recipient", f"{one.address} {one.diagnostic or one.status}".strip()
    for file in mail.attachments:
        label = "Picture" if file.is_inline else "Attachment"
        yield label, f"{file.name} ({file.mime}, {len(file.content):,} bytes)"
    yield "Removed", "sign-in links" if mail.had_token else ""


def _join(*addresses: MailAddress) -> str:
    return ", ".join(
        f"{one.name} <{one.address}>" if one.name else one.address for one in addresses
    )
