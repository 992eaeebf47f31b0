"""Decides which replies ask for a rating, and makes their link, which can do nothing else."""

from __future__ import annotations

from zmqchat.config import MailboxConfig
from zmqchat.outbound.channels.channel import Handover
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.names import get_customer_site
from zmqchat.protocol.tokens import Purpose
from zmqchat.store.cases import cases
from zmqchat.store.channels import rating_tokens
from zmqchat.web.rest.services import Services


async def make(
    services: Services, mailbox: MailboxConfig, handover: Handover, language: str
) -> str:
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
    page = services.outbound.mailer.page_url(get_customer_site(answer.conversation), language)
    return f"{page}#rate={services.tokens.make(Purpose.RATING, claims)}"


def _answers_one_person(route: ReplyRoute) -> bool:
    if route.copies or (route.letter and route.letter.blind_copies):
        return False
    return bool(route.question_seqs)  # a forward and a new e-mail have none
