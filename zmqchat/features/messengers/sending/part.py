"""What this part adds to a node."""

import functools

from zmqchat.config.site_hours import get_hours_site
from zmqchat.features.messengers.accounts.registry import Messengers
from zmqchat.features.messengers.interface.messenger import Messenger
from zmqchat.features.messengers.sending import template_api
from zmqchat.features.messengers.sending.channel import MessengerChannel
from zmqchat.features.messengers.sending.data import DATA
from zmqchat.features.messengers.sending.late_edits import LateEditReporter
from zmqchat.features.record import Feature
from zmqchat.i18n.translator import ChatTranslator
from zmqchat.outbound.channels.channel import ChannelKind
from zmqchat.protocol.channels import SentAnswers
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import customer_profile
from zmqchat.web.rest.services import Services


class MessengerChannels:
    """Gives each account a channel, which keeps its pace until the account's settings change."""

    def __init__(self, services: Services) -> None:
        self._services = services
        self._outbound = services.outbound
        self._messengers = services.component(Messengers)
        self._channels: dict[Messenger, MessengerChannel] = {}
        self._kinds: set[str] = set()
        self._messengers.on_change(self._register)
        self._messengers.on_tested(self._retry)

    def _register(self) -> None:
        for name, class_ in self._messengers.kinds.items():
            if name not in self._kinds or [*self._channels] != self._list_accounts():
                self._kinds.add(name)
                kind, list_channels = class_.kind, functools.partial(self._list_channels, name)
                self._outbound.channels.add_kind(
                    ChannelKind(name, list_channels, _read_sent, kind.title, kind.icon)
                )

    def _list_accounts(self) -> list[Messenger]:
        return list(self._messengers.configured.values())

    def _list_channels(self, kind: str) -> dict[str, MessengerChannel]:
        context, public_name = self._outbound.sender_context, self._outbound.mailer.public_name
        self._channels = {
            one: self._channels.get(one)
            or MessengerChannel(context, one, public_name, self._read_translator)
            for one in self._list_accounts()
        }
        return {
            one.context.config.channel: channel
            for one, channel in self._channels.items()
            if one.kind.name == kind
        }

    def _read_translator(self, database: Database, customer: str) -> ChatTranslator:
        config, visit = self._services.config, customer_profile.find(database, customer).visit
        fallbacks = config.site_languages(get_hours_site(config, customer))
        return ChatTranslator(visit.used_language, *fallbacks, custom=config.phrases)

    def _retry(self, account_id: str) -> None:
        if messenger := self._messengers.accounts.get(account_id):
            self._outbound.retry(messenger.context.config.channel)


def _read_sent(_database: Database, _customer: str) -> list[SentAnswers]:
    """A messenger's answers have no recipients to list."""
    return []


PART = Feature(
    routes={"Messengers": [template_api]},
    data=DATA,
    components=lambda services: [MessengerChannels(services), LateEditReporter(services)],
    tasks=lambda services: [services.component(LateEditReporter).task],
)
