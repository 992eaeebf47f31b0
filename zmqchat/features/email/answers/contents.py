"""Collects the text of a mailbox's e-mail: the answers, the signature and the quote."""

from collections.abc import Sequence

from zmqchat.features.email.answers import quotes
from zmqchat.features.email.answers.sent_mails import SentMail
from zmqchat.outbound.mail.answer_mail import AnswerContent, MailedNotices, QuotedText
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.client_events import Message
from zmqchat.store.channels import routes
from zmqchat.store.outbound import notice_addresses
from zmqchat.web.rest.services import Services


async def read(services: Services, route: ReplyRoute, answers: Sequence[Message]) -> AnswerContent:
    """The result has no attachments."""
    signatures = {one.channel: one.signature for one in services.config.mailboxes}
    answers = services.outbound.mailer.with_public_names(answers)
    content = AnswerContent(answers, signature=signatures.get(route.channel) or "")
    if (options := route.letter) is None:
        return content
    forwarded = [one for one in answers if one.client_id in options.forwarded_ids]
    quote = QuotedText("", "\n".join(one.msg for one in forwarded)) if forwarded else None
    if options.quotes and route.question_seqs:
        quote = await quotes.read(services, answers[0].conversation, route.question_seqs[0])
    own = [one for one in answers if one not in forwarded]
    return content._replace(written=own, quote=quote, signs=options.signs)


async def read_sent(
    services: Services, sent: SentMail, answers: Sequence[Message]
) -> AnswerContent:
    """Return a sent e-mail with all paragraphs that it may have had."""
    seq = answers[0].seq
    found = await services.store.read(routes.find_for_answers, sent.customer, [seq])
    content = await read(services, found.get(seq, ReplyRoute()), answers)
    if seqs := [one.seq for one in answers if one.interim]:
        notices = await services.store.read(notice_addresses.list_notices, sent.customer, seqs)
        links = MailedNotices(notices, "https://-", "") if notices else None  # not compared
        content = content._replace(notices=links)
    return content._replace(asks_for_rating=True, reads_replies=True)
