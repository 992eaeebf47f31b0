"""What this part of the feature adds to a node."""

import functools

from msgspec.structs import replace

from zmqchat.features.email.answers import api, defaults_api, origin, sent_mails
from zmqchat.features.email.answers.channel import MailboxChannel
from zmqchat.features.email.answers.data import DATA
from zmqchat.features.record import Feature
from zmqchat.outbound.channels.channel import Channel, ChannelKind
from zmqchat.protocol.channels import SentAnswers
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.store.channels import routes
from zmqchat.store.db.dialects.base import Database
from zmqchat.web.rest.services import Services

MAX_LISTED_MAILS = 200


def _list_sent(database: Database, customer: str) -> list[SentAnswers]:
    mails = [one.describe() for one in sent_mails.list_for(database, customer, MAX_LISTED_MAILS)]
    by_seq = {one.seqs[0]: index for index, one in enumerate(mails) if one.is_reply and one.seqs}
    routed = routes.find_for_answers(database, customer, by_seq)
    for seq, route in routed.items():
        if route.letter and route.letter.subject:
            mails[by_seq[seq]] = replace(mails[by_seq[seq]], subject=route.letter.subject)
    return mails


def _register(services: Services) -> list[object]:
    """Register the channels before the node stores an answer, such as a scheduled one."""

    def list_channels() -> dict[str, Channel]:
        accounts = services.settings.merged.mail_accounts.values()
        mailboxes = (one.config for one in accounts if one.is_active or one.is_paused)
        return {one.channel: MailboxChannel(services, one) for one in mailboxes}

    services.outbound.channels.add_kind(ChannelKind(EMAIL_CHANNEL, list_channels, _list_sent))
    services.outbound.mailer.add_origin_finder(
        functools.partial(origin.find_for_chat_mail, services)
    )
    return []


PART = Feature(routes={"E-mail": [api, defaults_api]}, data=DATA, components=_register)
