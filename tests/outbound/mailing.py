"""A mailer with a controlled clock, and queued answers for it to send."""

from tests.outbound.smtp_server import PASSWORD, USER
from tests.store.stores import change_rules, draft, store_draft
from zmqchat.config import Config
from zmqchat.config.sections.outbound import Mail
from zmqchat.outbound.event_sender import Backlog, EventReader
from zmqchat.outbound.mail.mailer import RECEIVER, Mailer
from zmqchat.protocol.webhooks import EventKind
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.merging import MAIL, SettingsSources
from zmqchat.store.db.events import Receiver
from zmqchat.store.outbound import event_queue

AFTER_MS = 600_000


def mail_settings(server, **more):
    return Mail(server=server.address, user=USER, sender="chat@shop.example", **more)


def mailer(node, now_ms, mail=None):
    """Create a mailer whose clock is ``now_ms[0]``. The node itself must have no mail server."""
    parts, config = node.services, Config(nodes=[], mail=mail or Mail())
    sources = SettingsSources(config, {MAIL: PASSWORD.encode()}, parts.settings.sources.cipher)
    settings = LiveSettings(sources, parts.store, announce=lambda: None)
    return Mailer(settings, parts.store, parts.cluster, parts.tokens, lambda: now_ms[0])


async def answers(node, *times, customer="zoe", text="hi"):
    """Store an answer for each of these times, and return the customer's backlog."""
    change_rules(node.services.store, receivers=[Receiver(RECEIVER, frozenset({EventKind.ANSWER}))])
    for _ in times:
        await store_draft(node.services.store, draft(customer, text, agent="anna"))
    backlog = await read_backlog(node, customer)
    timed = [event._replace(at_ms=at) for event, at in zip(backlog.events, times, strict=True)]
    return backlog._replace(events=timed)


async def read_backlog(node, customer="zoe"):
    """Return a customer's queued answers, as if they had been queued at time 0."""
    store = node.services.store
    for events in (await store.read(event_queue.read_due, RECEIVER, 2**60, [], 99)).values():
        if events[0].event.conversation == customer:
            return Backlog(
                EventReader(store), [event._replace(at_ms=0) for event in events], lambda: True
            )
    raise LookupError(customer)
