"""A shop with three agents: the real store, alert job and senders, in simulated time."""

import asyncio
import contextlib
import datetime

import msgspec

from tests.store.stores import draft, opened, send
from tests.support.accounts import set_confirmed_email
from tests.support.cases import action
from zmqchat.chat.chat import pass_staff
from zmqchat.config import Config
from zmqchat.config.cards import GROUP_CHAT_SECTION, CardId
from zmqchat.config.targets import DeadlineRules
from zmqchat.features.alerts.content import AlertContext
from zmqchat.features.alerts.job import Alerter
from zmqchat.features.alerts.sender import AlertSender
from zmqchat.outbound.results import SendResult
from zmqchat.outbound.sender import SenderContext
from zmqchat.protocol.client_events import Role
from zmqchat.settings.encryption import SecretCipher
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.merging import SettingsSources
from zmqchat.store.accounts import accounts, devices
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_state import Author
from zmqchat.store.notifications.notifications import Medium
from zmqchat.store.queue.reader import QueueContext

AGENTS = ("anna", "ben", "cleo")
START_MS = int(datetime.datetime.fromisoformat("2027-03-27T00:00Z").timestamp() * 1000)  # Saturday
DEFAULTS = {
    "nodes": [],
    "auth": {"mode": "accounts"},
    "mail": {"server": "mail.example:587", "sender": "chat@shop.example"},
    "alerts": {"team": {"email": "team@shop.example"}},
    "group_chats": [{"id": "chat", "secret_file": "unused"}],
}


class _Transport:
    def __init__(self, shop, medium):
        self.shop, self.medium = shop, medium

    async def send(self, alert, target, _reload):
        ok = self.shop.deliver(f"{self.medium} {alert.agent or target or 'team'}", alert)
        return SendResult(ok=ok, status=None, response="")


class AlertShop:
    """Replace ``deliver`` to make deliveries fail."""

    def __init__(self):
        self.now_ms = START_MS
        self.arrived = []  # pairs such as ("push anna", alert)
        self.deliver = self.accept
        self.here = set()
        self._starts = 0

    def clock(self):
        return self.now_ms

    def queue_context(self):
        return QueueContext(
            DeadlineRules(self.settings.config), {}, frozenset(self.here), self.now_ms
        )

    def alert_context(self):
        return AlertContext(self.settings.teams.viewer_for, self.queue_context(), {})

    def accept(self, destination, alert):
        self.arrived.append((destination, alert))
        return True

    async def open(self, store, config):
        self.store = store
        for name in AGENTS:
            account = await store.write(accounts.add_user, name, role=Role.AGENT, password=None)
            await store.write(set_confirmed_email, name, f"{name}@a.example")
            phone = devices.DeviceUpdate(subscription=devices.PushSubscription(name, "key", "auth"))
            await store.write(devices.record_use, name, name, account.password_version, phone)
        secrets = {
            CardId(GROUP_CHAT_SECTION, one.id): b"https://chat.example/"
            for one in config.group_chats
        }
        sources = SettingsSources(config, secrets, SecretCipher(b"s" * 32))
        self.settings = LiveSettings(sources, store, lambda: None)
        self.settings.teams.on_change(lambda: pass_staff(store, self.settings))
        await self.settings.reload()
        self.replace_node()

    def replace_node(self):
        """Continue on a node that knows only what is in the database."""
        self._starts += 1
        self.job = Alerter(self.settings, self.store, self.queue_context, lambda: None).job
        context = SenderContext(self.store, f"n{self._starts}", self.clock)
        self._senders = [
            AlertSender(context, medium, _Transport(self, medium), self.alert_context)
            for medium in Medium
        ]

    async def write(self, *customers, text="hello", agent=None):
        await asyncio.gather(*(send(self.store, draft(c, text, agent=agent)) for c in customers))

    async def act(self, customer, act, agent, **options):
        await self.store.write(cases.act, customer, action(act, Author(agent, agent), **options))

    async def decide(self):
        if await self.job.is_due():
            await self.job.step()

    async def after(self, seconds):
        """Let time pass; return the customer, or the kind and size of a list, by destination."""
        self.now_ms += seconds * 1000
        before = len(self.arrived)
        await self.decide()
        for sender in self._senders:
            await sender.poll()
            await sender.flush()
        received = {}
        for to, alert in self.arrived[before:]:
            received.setdefault(to, []).append(summarize(alert))
        return {to: ", ".join(sorted(alerts)) for to, alerts in received.items()}


def summarize(alert):
    if alert.bell_item is not None:
        return f"{alert.kind} {alert.bell_item.conversation}"
    return alert.customers[0].account if alert.kind == "waiting" else f"{alert.kind} {alert.total}"


def to_agents(medium, content, agents=AGENTS):
    return {f"{medium} {agent}": content for agent in agents}


def to_team(content):
    return {"mail team": content, "channel chat": content}


@contextlib.asynccontextmanager
async def alert_shop(db, **sections):
    asyncio.get_running_loop().set_debug(False)  # too slow for this many queries
    shop = AlertShop()
    async with opened(db, clock=shop.clock) as store:
        await shop.open(store, msgspec.convert(DEFAULTS | sections, Config))
        yield shop
