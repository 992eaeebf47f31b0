"""The settings that the store applies, as one immutable record."""

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field

from zmqchat.config import Config
from zmqchat.config.sections.data import Masking
from zmqchat.config.targets import DeadlineRules
from zmqchat.protocol.channels import Capabilities
from zmqchat.store.db.events import Receiver
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.writer.routing import Router


@dataclass(frozen=True, slots=True, kw_only=True)
class StoreRules:
    """The value of `Store.rules`. The defaults switch every optional step off."""

    # `Chat` derives these from the settings.
    masking: Masking = field(default_factory=Masking)
    deadlines: DeadlineRules = field(default_factory=lambda: DeadlineRules(Config(nodes=[])))
    router: Router | None = None  # None without teams and automatic assignment
    viewers: Mapping[str, Viewer] = field(default_factory=dict)  # of the staff, by account
    bots_answer_until_ms: float = 0  # when the last token of a bot that can answer expires
    keep_done_on_thanks: bool = False
    site_names: Collection[str] | None = None  # None in open mode, where any name can connect
    per_sender_channels: Collection[str] = ()  # of the mailboxes without threads

    # `Outbound` derives these from its senders.
    receivers: Sequence[Receiver] = ()  # of events: webhooks, the mailer and the channels
    has_mailboxes: bool = False
    messengers: Mapping[str, Capabilities] = field(default_factory=dict)  # by channel id
