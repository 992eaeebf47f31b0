"""Decides which replies ask for a rating, and makes their link, which can do nothing else."""

import asyncio

from zmqchat.config import MailboxConfig
from zmqchat.features.email.answers import quotes
from zmqchat.features.email.answers.written_language import guess_language
from zmqchat.i18n.translator import Translator
from zmqchat.outbound.channels.channel import Handover
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.names import get_customer_site
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.cases import cases
from zmqchat.store.channels import rating_tokens
from zmqchat.store.messages import customer_profile
from zmqchat.web.rest.services import Services


async def make(services: Services, mailbox: MailboxConfig, handover: Handover) -> str:
    """Return the rating link of a reply, or "" if it gets none."""
    if not mailbox.ask_for_rating or services.config.auth.mode != "accounts":
        return ""
    route = handover.answers[0].route
    if any(one.is_automatic for one in handover.answers) or not _answers_one_person(route):
        return ""
    answer = handover.answers[-1].message
    if not await services.store.read(cases.awaits_rating, answer.conversation, answer.seq):
        return ""
    claims = rating_tokens.make_claims(answer, services.clock.now_ms())
    # The link names no language, so that the page uses that of the browser.
    page = services.outbound.mailer.page_url(get_customer_site(answer.conversation), "")
    return f"{page}#rate={services.tokens.make(Purpose.RATING, claims)}"


async def choose_translator(services: Services, handover: Handover) -> Translator:
    """Return the language of the thumbs: the customer's chat, her mail, the answer, the website."""
    first = handover.answers[0]
    customer = first.message.conversation
    visit = (await services.store.read(customer_profile.find, customer)).visit
    default = services.outbound.mailer.translator(customer, visit)
    if visit.used_language:
        return default
    mail = await services.store.read(quotes.find_answered, customer, first.route)
    for text in (quotes.to_text(mail) if mail else "", first.message.msg):
        language = await asyncio.to_thread(guess_language, text, default.language)
        if language == default.language:
            break
        if language:
            return Translator(language, custom=services.config.phrases)
    return default


def _answers_one_person(route: ReplyRoute) -> bool:
    if route.copies or (route.letter and route.letter.blind_copies):
        return False
    return bool(route.question_seqs)  # a forward and a new e-mail have none
