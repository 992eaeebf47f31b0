"""Reads the texts that a reply may quote or repeat."""

import asyncio
from collections.abc import Sequence
from typing import Any

from msgspec.structs import replace

from zmqchat.features.email.answers import contents, sent_mails
from zmqchat.features.email.answers.sent_mails import SentMail
from zmqchat.features.email.intake.placement import Placement
from zmqchat.features.email.intake.queries import decode_envelope
from zmqchat.features.email.reading import limits
from zmqchat.features.email.reading.mail import ReplyContext
from zmqchat.features.email.reading.sign_in_links import REMOVED
from zmqchat.features.email.text.sent_texts import letters_of
from zmqchat.i18n.catalogues import CustomPhrases, languages
from zmqchat.i18n.translator import Translator
from zmqchat.outbound.mail.answer_mail import ChatLinks, build_answer_email
from zmqchat.protocol.client_events import Message
from zmqchat.protocol.names import get_customer_site
from zmqchat.store.accounts import accounts
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import conversations, customer_profile
from zmqchat.store.models import ConversationTable, MessageTable, fetch_rows
from zmqchat.store.models.incoming_mail import IncomingMailTable
from zmqchat.web.rest.services import Services

_LINKS = ChatLinks("https://-", "https://-", "")  # links are not compared
# Replies still quote mails with the labels that these had before.
_FORMER_THUMBS = {"👎 没帮助": "不太有", "👎 沒幫助": "不太有"}


async def read_context(
    services: Services, placement: Placement, customer: str | None, body: str
) -> ReplyContext | None:
    """``customer`` is the conversation that the mail replies to, or else the writer's, if any."""
    store, sent, writer = services.store, placement.sent, placement.contact
    bodies = await store.read(_list_bodies, writer.address) if writer.address else []
    names = f"{writer.display_name} {writer.address.partition('@')[0]}"
    if customer is None:
        return ReplyContext(bodies=bodies, names=names) if bodies else None
    messages = await store.read(_list_messages, customer)
    agents = sorted({one.agent for one in messages if one.agent})
    signers = list(filter(None, map(services.outbound.mailer.public_name, agents)))
    known_as = await store.read(accounts.find, customer)
    seqs = sent.attempts if sent else {}
    context = ReplyContext(
        earlier=[*signers, *(_shorten(one.msg) for one in messages if one.seq not in seqs)],
        bodies=bodies,
        names=names,
        other_names=" ".join([*agents, *signers, known_as.display_name if known_as else ""]),
    )
    if sent is not None:
        texts = await store.read(sent_mails.read_texts, sent)
        sent_body = await _rebuild(services, sent, messages, body)
        return replace(context, sent=texts, sent_body=sent_body)
    latest = await store.read(sent_mails.list_for, customer, 1)
    sent_bodies = [await _rebuild(services, one, messages, body) for one in latest]
    return replace(context, earlier=[*sent_bodies, *context.earlier])


async def _rebuild(
    services: Services, sent: SentMail, recent: Sequence[Message], reply: str
) -> str:
    """Return the text of a mail that we sent, with all paragraphs that it may have had."""
    store, mailer = services.store, services.outbound.mailer
    answers = await store.read(_list_messages, sent.customer, list(sent.attempts))
    if not answers:
        return ""
    details = await store.read(customer_profile.find, sent.customer)
    t = mailer.translator(sent.customer, details.visit)
    content = await contents.read_sent(services, sent, answers[::-1])
    # Thumbs that the mail did not have would hide a "Yes" that is typed into its quote.
    custom = services.config.phrases
    if sent.is_reply and (thumbs := await asyncio.to_thread(_find_thumbs, reply, t, custom)):
        content = content._replace(rating_link=_LINKS.open, rating_translator=thumbs)
    mail = await asyncio.to_thread(
        build_answer_email,
        content,
        sender="-",
        to="-",
        t=t,
        branding=mailer.branding(get_customer_site(sent.customer)),
        links=None if sent.is_reply else _LINKS,
        message_id="",
    )
    texts = [next(one for one in mail.walk() if not one.is_multipart()).get_content()]
    for thumb, label in _FORMER_THUMBS.items():
        if label in reply:
            texts[0] = texts[0].replace(thumb, f"👎 {label}")
    if not sent.is_reply:
        asked = (one for one in reversed(recent) if not one.agent and one.seq < answers[0].seq)
        # For a verified address, the link to unsubscribe is a line of its own.
        texts += [t("mail.stop"), t("answer_mail.question"), *(_shorten(one.msg) for one in asked)]
    return "\n".join(texts)


def _find_thumbs(reply: str, default: Translator, custom: CustomPhrases) -> Translator | None:
    """Return the language of the first thumbs that a reply quotes, if any."""
    letters = letters_of(reply)
    codes = languages("mail") if "👍" in reply or REMOVED in reply else ()
    candidates = [default, *(Translator(code, custom=custom) for code in codes)]

    def find(t: Translator, key: str) -> int:
        return letters.find(letters_of(t(key)))

    def rank(t: Translator) -> tuple[int, int]:  # related languages share some of the texts
        missing = sum(find(t, key) < 0 for key in ("answer_mail.good", "answer_mail.bad"))
        return missing, find(t, "answer_mail.rate")

    return min((t for t in candidates if find(t, "answer_mail.rate") >= 0), key=rank, default=None)


def _list_messages(database: Database, customer: str, seqs: Sequence[int] = ()) -> list[Message]:
    """Return a conversation's newest messages, or those with these seqs; the newest first."""
    where = (ConversationTable.customer == customer) & ~MessageTable.is_withdrawn
    if seqs:
        where &= MessageTable.seq.in_(seqs)
    limit = len(seqs) or limits.MAX_COMPARED_MESSAGES
    rows = conversations.message_rows(database, where, MessageTable.seq.desc(), limit)
    return [row.to_message() for row in rows]


def list_picture_hashes(database: Database, address: str) -> set[str]:
    """Return the hashes of the pictures in a writer's latest mails, in any conversation."""
    envelopes = _list_latest(database, address, IncomingMailTable.envelope)
    return {digest for one in envelopes for digest in decode_envelope(one).logo_hashes}


def _list_bodies(database: Database, address: str) -> list[str]:
    return [_shorten(body) for body in _list_latest(database, address, IncomingMailTable.body)]


def _list_latest(database: Database, address: str, column: Any) -> list[str]:
    table = IncomingMailTable
    query = table.select(column).where(table.address == address, table.seq.is_null(False))
    newest = query.order_by(table.id.desc()).limit(limits.MAX_COMPARED_MAILS)
    return [value for (value,) in fetch_rows(database, newest)]


def _shorten(text: str) -> str:
    return text[: limits.MAX_COMPARED_CHARS]
