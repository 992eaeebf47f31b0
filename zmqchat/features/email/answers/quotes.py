"""Reads what an answer or a forward quotes of a mail: only its new text."""

import datetime
import re
import textwrap
import zoneinfo
from typing import Any

import msgspec

from zmqchat.config.sections.mailboxes import CHANNEL_PREFIX
from zmqchat.config.site_hours import get_hours_site, site_hours
from zmqchat.errors import ErrorCode, Refused
from zmqchat.features.email.accounts.accounts import MailAccounts
from zmqchat.features.email.answers import imported, reply_keys, sent_mails, threads
from zmqchat.features.email.answers.account_links import remove_account_links
from zmqchat.features.email.reading.limits import TEXT_CONTINUES
from zmqchat.features.email.reading.mail import MailAddress
from zmqchat.features.email.text.html import split_hidden
from zmqchat.i18n.translator import Translator
from zmqchat.outbound.mail.answer_mail import QuotedText
from zmqchat.outbound.text import inline
from zmqchat.protocol import formatted_text
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.client_events import File, Message
from zmqchat.store.channels import contacts, foreign_mail, routes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.prepared import PreparedQuery
from zmqchat.store.db.rows import MessageRow
from zmqchat.store.messages import conversations, customer_profile
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable
from zmqchat.web.rest.services import Services

# The lines that `intake.content` adds for the team.
_REMARK = re.compile(
    r"^\[(?:from \S+|no text|not read: .*|more text is folded|the text continues in .*)\]$",
    re.MULTILINE,
)


class QuoteSource(msgspec.Struct, rename="camel"):
    """The messages of a mail, and the part of its `Envelope` that a quote needs."""

    sender: MailAddress | None
    subject: str
    refused_files: list[dict[str, Any]] = []
    repeated_pictures: list[dict[str, Any]] = []
    problem: str | None = None
    sent_time: str | None = None
    to: list[str] = []
    cc: list[str] = []
    via: MailAddress | None = None
    folded_seqs: list[int] = []
    folded: str = ""  # the text that its messages leave out
    is_redirected_copy: bool = False
    is_foreign: bool = False  # a redirected copy that the contact has not written
    mailbox: str = ""  # its id
    recipient: str = ""  # only if the team wrote it
    messages: list[Message] = []
    repeated: list[Message] = []  # for a forward: the earlier messages that have its pictures

    def list_files(self) -> dict[int, File]:
        """Return all files that a forward can take, by seq."""
        return {one.seq: one.file for one in (*self.repeated, *self.messages) if one.file}

    def list_missing_files(self) -> list[str]:
        """Return the names of its other files."""
        found = self.list_files()
        named = (*self.repeated_pictures, *self.refused_files)
        return [one["name"] for one in named if one["seq"] not in found]

    @property
    def has_unread_text(self) -> bool:
        return bool(self.problem) or any(one.msg == TEXT_CONTINUES for one in self.messages)

    @property
    def has_hidden_text(self) -> bool:
        texts = (self.folded, *(one.msg for one in self.messages))
        return any(split_hidden(text)[1] for text in texts)


def find_mail(database: Database, customer: str, seq: int) -> QuoteSource | None:
    """Return the received mail that has this message."""
    for envelope, mailbox, owner, folded, first, last in _select_mail(database, customer, seq):
        mail = msgspec.json.decode(envelope, type=QuoteSource)
        authorship = foreign_mail.read_authorship(envelope)
        mail.is_redirected_copy = authorship.is_redirected_copy
        if authorship.is_foreign(owner):
            mail.is_foreign = True
            mail.sender = mail.via
        rows = _select_range(database, customer, first, last)
        messages = [MessageRow._make(row).to_message() for row in rows]
        if messages and messages[0].agent:
            mail.recipient = contacts.read_heading(database, customer).contact
        return msgspec.structs.replace(mail, mailbox=mailbox, folded=folded, messages=messages)
    return None


@PreparedQuery
def _select_mail(customer: str, seq: int) -> Any:
    table = IncomingMailTable
    query = table.select(
        table.envelope, table.mailbox, table.address, table.folded, table.seq, table.last_seq
    )
    query = query.where(table.customer == customer, table.seq <= seq, table.last_seq >= seq)
    return query.order_by(table.seq.desc()).limit(1)


@PreparedQuery
def _select_range(customer: str, first_seq: int, last_seq: int) -> Any:
    return _select_messages(customer, MessageTable.seq.between(first_seq, last_seq))


def find_answered(database: Database, customer: str, route: ReplyRoute) -> QuoteSource | None:
    return find_mail(database, customer, route.question_seqs[0]) if route.question_seqs else None


def starts_quoted(database: Database, customer: str, route: ReplyRoute) -> bool:
    """Whether an answer quotes its mail if the agent has made no choice."""
    mail = find_answered(database, customer, route)
    return mail is None or not mail.is_foreign


def get_forwarded(database: Database, customer: str, seq: int) -> QuoteSource:
    """Return the received or sent mail that has this message, or raise `Refused`."""
    mail = (
        find_mail(database, customer, seq)
        or _find_sent(database, customer, seq)
        or _find_imported_answer(database, customer, seq)
    )
    if mail is None or not mail.messages:
        raise Refused(ErrorCode.NOT_FOUND, "seq: this message is no e-mail")
    mail.mailbox = imported.resolve_mailbox(database, customer, mail.mailbox)
    if seqs := [one["seq"] for one in mail.repeated_pictures]:
        mail.repeated = read_messages(database, customer, MessageTable.seq.in_(seqs))
        mail.folded_seqs += seqs
    return mail


def _find_sent(database: Database, customer: str, seq: int) -> QuoteSource | None:
    route = routes.find_for_answers(database, customer, [seq]).get(seq)
    for sent in reversed(sent_mails.list_for(database, customer, sent_mails.MAX_RECENT)):
        if seq in sent.attempts:
            return QuoteSource(
                MailAddress(sent.sender),
                threads.to_subject(route) if route else "",
                folded=_read_sent_quote(database, customer, route) if route else "",
                mailbox=sent.mailbox,
                recipient=sent.to,
                messages=read_messages(database, customer, MessageTable.seq.in_([*sent.attempts])),
            )
    return None


def _read_sent_quote(database: Database, customer: str, route: ReplyRoute) -> str:
    if not (route.letter and route.letter.quotes):
        return ""
    answered = find_answered(database, customer, route)
    return textwrap.indent(to_text(answered), "> ") if answered else ""


def _find_imported_answer(database: Database, customer: str, seq: int) -> QuoteSource | None:
    """It has only a route. Its messages have the same time, and no client ids."""
    route = routes.find_for_answers(database, customer, [seq]).get(seq)
    if route is None or not route.channel.startswith(CHANNEL_PREFIX):
        return None
    table = MessageTable
    is_imported = table.client_id.is_null() & (table.author != customer)
    query = table.select(table.create_time).join(ConversationTable)
    query = query.where(ConversationTable.customer == customer, table.seq == seq, is_imported)
    for (at_ms,) in fetch_rows(database, query):
        return QuoteSource(
            MailAddress(route.sender),
            threads.to_subject(route),
            mailbox=route.channel.removeprefix(CHANNEL_PREFIX),
            recipient=route.to,
            messages=read_messages(database, customer, is_imported & (table.create_time == at_ms)),
        )
    return None


def read_messages(database: Database, customer: str, where: Any) -> list[Message]:
    rows = fetch_rows(database, _select_messages(customer, where))
    return [MessageRow._make(row).to_message() for row in rows]


def _select_messages(customer: str, where: Any) -> Any:
    where &= (ConversationTable.customer == customer) & ~MessageTable.is_withdrawn
    return conversations.select_messages(where, MessageTable.seq)


async def read_translator(services: Services, customer: str) -> Translator:
    details = await services.store.read(customer_profile.find, customer)
    return services.outbound.mailer.translator(customer, details.visit)


async def read(services: Services, customer: str, seq: int) -> QuotedText | None:
    """Quote the mail that has this message. Its sign-in links were removed when it arrived."""
    mail = await services.store.read(find_mail, customer, seq)
    return await make_quote(services, customer, mail) if mail else None


async def make_quote(services: Services, customer: str, mail: QuoteSource) -> QuotedText | None:
    if not (text := to_text(mail)):
        return None
    t, date = await read_translator(services, customer), _to_time(services, customer, mail).date()
    name = (mail.sender.name or mail.sender.address).partition("@")[0] if mail.sender else ""
    heading = t("answer_mail.wrote", name=inline(name or "?", t.direction), date=date.isoformat())
    return _clean(services, heading, text)


async def read_forwarded(services: Services, customer: str, mail: QuoteSource) -> QuotedText:
    """Quote a mail below its headers. Its further recipients are not passed on."""
    t, sender = await read_translator(services, customer), mail.sender or MailAddress("")
    mailbox = services.component(MailAccounts).find(mail.mailbox)
    if mailbox and mail.recipient and not sender.address:
        sender = MailAddress(mailbox.address)
    headers = {
        "forward_mail.from": f"{sender.name} <{sender.address}>" if sender.name else sender.address,
        "forward_mail.date": f"{_to_time(services, customer, mail):%Y-%m-%d %H:%M %Z}",
        "forward_mail.subject": mail.subject,
        "forward_mail.to": mail.recipient or (mailbox.address if mailbox else ""),
    }
    lines = (t(key, value=inline(one, t.direction)) + "\n" for key, one in headers.items() if one)
    title = f"----- {t('forward_mail.title')} -----\n"
    return _clean(services, title + "".join(lines), to_text(mail))


def clean_folded(services: Services, mail: QuoteSource) -> str:
    """Return the quotes and the signature that a forward leaves out, without hidden text."""
    return _clean(services, "", split_hidden(mail.folded)[0].strip()).text


def to_text(mail: QuoteSource) -> str:
    placeholders = {one["seq"] for one in mail.refused_files}
    text = "\n".join(
        formatted_text.to_text(one.msg) if one.agent and one.formatted else one.msg
        for one in mail.messages
        if not (one.file or one.seq in placeholders)
    )
    return _REMARK.sub("", split_hidden(text)[0]).strip().removeprefix(f"{mail.subject}\n\n")


def _to_time(services: Services, customer: str, mail: QuoteSource) -> datetime.datetime:
    """Return the mail's own date, unless that is after its arrival."""
    config, arrival = services.config, mail.messages[0].create_time
    zone = zoneinfo.ZoneInfo(site_hours(config, get_hours_site(config, customer)).time_zone)
    return datetime.datetime.fromisoformat(min(mail.sent_time or arrival, arrival)).astimezone(zone)


def _clean(services: Services, *texts: str) -> QuotedText:
    without_secrets = (remove_account_links(reply_keys.remove_keys(one)) for one in texts)
    return QuotedText(*map(services.store.mask, without_secrets))
