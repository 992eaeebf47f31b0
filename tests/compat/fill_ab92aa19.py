"""Fills a database using the code of release ab92aa19; `write_stores` runs it with that source.

Every feature of this release is in use. The people are fictional, and every outside service is
switched off, or at a closed port of this machine.
"""

import asyncio
import itertools
import sys
from typing import Any

import msgspec

from zmqchat.chat.alerts import Alerter
from zmqchat.config import Config
from zmqchat.config.cards import CardId
from zmqchat.protocol.cases import CaseAction, ClosingReason, Rating, Route
from zmqchat.protocol.client_events import File, Recipients, Role
from zmqchat.protocol.customer_profile import CustomerAttributes, Visit
from zmqchat.protocol.webhooks import WEBHOOK_KINDS, EventKind
from zmqchat.settings import editing, push_key
from zmqchat.settings.live import LiveSettings
from zmqchat.settings.merging import read_sources
from zmqchat.store import (
    absence,
    access_checks,
    accounts,
    alert_preferences,
    announcements,
    audit_log,
    bots,
    cases,
    customer_profile,
    deliveries,
    devices,
    edits,
    factors,
    files,
    labels,
    leases,
    looking,
    nodes,
    pictures,
    privacy,
    profiles,
    read_log,
    replies,
    scheduled,
    setup,
    sightings,
    snooze,
    sso_accounts,
    sso_sessions,
    teams,
)
from zmqchat.store.database import Store
from zmqchat.store.events import Receiver
from zmqchat.store.records import AuditEntry, Draft, Side
from zmqchat.store.transactions import Transactions, open_database

PASSWORD = "correct horse battery"
TOTP_SECRET = "JBSWY3DPEHPK3PXPJBSWY3DPEHPK3PXP"
PICTURE = (b"\x89PNG first half", b"second half\x00\xff")
ANNA, BEN = ("anna", "Anna"), ("ben", "ben")
START_MS = 1_798_000_000_000
FUTURE_MS = 4_000_000_000_000
CLOSED = "127.0.0.1:1"
RECEIVERS = (
    Receiver("hook", frozenset(map(EventKind, WEBHOOK_KINDS))),
    Receiver("mail", frozenset({EventKind.ANSWER}), delay_ms=60_000),
)
FILE = {"nodes": [], "mail": {"internal": True}, "sso": {"internal": True}}
CARDS: dict[CardId, dict[str, Any]] = {
    CardId("site", "shop"): {
        "origins": ["https://shop.example"],
        "look.name": "Lamps & Co",
        "look.colour": "#2f6b3a",
        "look.greeting": {"en": "Hello!", "de": "Grüß Gott!"},
    },
    CardId("support"): {
        "hours.time_zone": "Europe/Berlin",
        "hours.wed": "5am-5pm",
        "hours.closed": ["2027-01-01"],
    },
    CardId("team", "sales"): {"name": "Sales", "pages": ["/offers"], "languages": ["de"]},
    CardId("team", "repairs"): {"name": "Repairs", "sso_groups": ["repairs"]},
    CardId("routing"): {"visibility": "teams", "auto_assign": True, "max_open": 7},
    CardId("desk"): {"ask_label": True, "auto_close.enabled": True},
    CardId("retention"): {"conversations_days": 3650},
    CardId("read_log"): {"enabled": True, "days": 3650},
    CardId("mail"): {"server": CLOSED, "sender": "chat@shop.example", "user": "chat"},
    CardId("alerts"): {"team.email": "team@shop.example"},
    CardId("webhook", "crm"): {"url": "https://crm.invalid/hook", "paused": True},
    CardId("channel", "chat"): {"name": "Support room", "enabled": False},
    CardId("sso"): {
        "enabled": True,
        "issuer": f"https://{CLOSED}",
        "client_id": "zmqchat",
        "create_accounts": True,
    },
}
SECRETS = {
    CardId("site", "shop"): "a secret of the site, 32 letters",
    CardId("mail"): "a mail password",
    CardId("webhook", "crm"): "a secret of the webhook, 32 long",
    CardId("channel", "chat"): "https://chat.invalid/hooks/room",
    CardId("sso"): "a client secret",
}


def drafted(customer: str, msg: str, agent: str | None = None, **more: Any) -> Draft:
    who = (customer, agent or customer, agent is not None)
    ends = ("super_admin", customer) if agent else (customer, "super_admin")
    return Draft(*who, *ends, agent, msg, more.pop("client_id", None), **more)


def say(store: Store, *args: str, **more: Any) -> asyncio.Future:
    done = asyncio.get_running_loop().create_future()
    assert store.append(drafted(*args, **more), done.set_result)
    return done


async def upload(store: Store, name: str, *chunks: bytes) -> str:
    begun = await store.write(files.begin_upload, "mia", "mia")
    for number, data in enumerate(chunks):
        await store.add_chunk(begun, number, data)
    file = File(begun.id, name, "image/png", sum(map(len, chunks)))
    await store.write(files.finish_upload, begun, file)
    return begun.id


def add_team(commands: Transactions) -> None:
    accounts.add_user(commands, "anna", role=Role.ADMIN, display_name="Anna", password=PASSWORD)
    accounts.add_user(commands, "ben", role=Role.AGENT, password=PASSWORD, email="b@shop.example")
    accounts.add_user(commands, "carl", role=Role.AGENT, password=None)
    accounts.add_user(commands, "otto", role=Role.AGENT, password=PASSWORD, auditor=True)
    accounts.disable_user(commands, "carl")
    accounts.create_link(commands, "ben")
    bots.renew(commands, "helper", "Helper")


def sign_out(transactions: Transactions, sign_in: str) -> None:
    with transactions.write() as now_ms:
        access_checks.revoke(transactions.database, now_ms, sign_in)


async def fill_as_before(store: Store) -> None:
    """Store the same records as the earlier releases."""
    write = store.write
    for name, shown in (("mia", "Mia Müller"), ("v-gone", "Gone"), ("v-rude", "Rude")):
        await write(accounts.save_customer, name, shown)
    await write(absence.set_away, "ben", away=True)
    hello = "Hello 👋, is the lamp “Żółć” in stock?\nIt costs 5 % less\\more 'there'."
    await say(store, "mia", hello)
    await say(store, "mia", "你好，有人吗？", client_id="c-2")
    await say(store, "mia", "", file=await upload(store, "lamp 图.png", *PICTURE))
    await say(store, "mia", "Yes, it is.", "anna", client_id="c-4")
    await say(store, "v-rude", "Bah!")
    await say(store, "v-gone", "Forget me.")
    await write(leases.acquire, f"{leases.RECEIVER_PREFIX}hook", "n1-1")
    await write(cases.act, "mia", CaseAction.DONE, ANNA)
    await write(cases.rate, "mia", Rating.GOOD, "Quick!")
    await say(store, "mia", "Thank you")
    await write(cases.act, "mia", CaseAction.ASSIGN, ANNA, to="ben", seen="anna")
    await write(cases.act, "mia", CaseAction.URGENT, ANNA)
    await write(cases.add_note, "mia", ANNA, "Wants the blue one", "note-1")
    await write(cases.act, "v-rude", CaseAction.BLOCK, ANNA)
    visit = Visit("Lamps", "https://shop.example/lamps", "shop", "de-CH", "Firefox", "Linux")
    said = CustomerAttributes("mia@shop.example", {"plan": "gold"})
    parts = {"email": "mia@mail.example", "visit": visit, "said": said, "proven": said}
    await write(customer_profile.update, "mia", parts)
    stopped = customer_profile.address_key(store.name_hash, "nobody@mail.example")
    await write(customer_profile.unsubscribe, stopped)
    await write(replies.save, "Hello", {"en": "Hello, how can I help?", "zh": "您好！"})
    await write(announcements.add, "We close at five.", Recipients.CUSTOMERS, by="anna")
    for later, is_held in (
        (drafted("mia", "Is it here yet?", client_id="later-1"), False),
        (drafted("mia", "We call you.", "anna", client_id="later-2"), True),
    ):
        await write(scheduled.add, later, FUTURE_MS, is_held=is_held, node=1, max_scheduled=9)
    await upload(store, "unsent.png", b"not sent")
    await store.add_chunk(await write(files.begin_upload, "mia", "mia"), 0, b"not complete")
    for side, seq in ((Side.CUSTOMER, 4), (Side.DESK, 3)):
        done = asyncio.get_running_loop().create_future()
        store.mark_read("mia", side, seq, done.set_result)
        assert await done == seq
    for session in ("s-1", "s-2"):
        await store.log_in("mia", session, continues=False, node=1, incarnation=1)
    await write(sign_out, "a sign-in that was ended")
    await write(audit_log.record, AuditEntry("sign_in", "anna", address="192.0.2.7"))


async def fill_settings(store: Store) -> LiveSettings:
    write = store.write
    sources = await write(read_sources, msgspec.convert(FILE, Config))
    editor = editing.Editor(sources, "anna")
    assert await write(editing.change_all, editor, CARDS) == []
    for card, secret in SECRETS.items():
        await write(editing.set_secret, editor, card, secret)
    await write(push_key.get_or_create, sources.cipher)
    await write(sightings.record, "shop", "https://shop.example", ["https://shop.example"])
    await write(setup.mark_finished)
    settings = LiveSettings(sources, store, lambda: None)
    await settings.reload()
    store.set_routing(settings.config.teams, settings.config.routing)
    store.set_keep_done_on_thanks(enabled=True)
    return settings


async def fill_accounts(store: Store, settings: LiveSettings) -> None:
    write, cipher = store.write, settings.sources.cipher
    await write(teams.set_member, "sales", "ben", lead=True)
    url = await write(pictures.add, pictures.Picture("image/png", b"".join(PICTURE)), "ben")
    await write(profiles.update, "ben", by="ben", picture_url=url, is_public=True)
    secret = cipher.encrypt(TOTP_SECRET, factors.secret_purpose("otto"))
    for factor in (
        factors.Factor("otto", factors.FactorKind.TOTP, "otto's app", secret),
        factors.Factor("otto", factors.FactorKind.PASSKEY, "a-credential", "a-key", 3, "Phone"),
    ):
        await write(factors.add, factor, f"challenge for {factor.kind}", "otto's sign-in")
    ben = await store.read(accounts.get, "ben")
    subscription = devices.PushSubscription(f"https://{CLOSED}/push", "key", "auth")
    phone = devices.DeviceUpdate("Firefox on Android", True, "de", subscription)
    await write(devices.record_use, "ben", "ben's sign-in", ben.password_version, phone)
    night = alert_preferences.QuietHours("01:00", "02:00", "Europe/Berlin")
    await write(alert_preferences.update, "ben", quiet_hours=night, language="de")
    groups = frozenset({"repairs"})
    user = sso_accounts.ProviderUser(f"https://{CLOSED}", "s1", "sam", "Sam", "s@a.example", groups)
    session = sso_sessions.NewSsoSession("sam's sign-in", "sid-1", "")
    await write(sso_accounts.sign_in, settings.config, user, session, None)
    await write(sso_sessions.consume_state, "a used state", FUTURE_MS)
    await write(looking.replace, 1, ["anna"])
    await write(read_log.record, read_log.ReadAccess("otto", read_log.ReadKind.OPENED, "mia"))


async def fill_conversations(store: Store) -> None:
    """Zoé is done, Yan is snoozed, Xia waits, and Wim has a scheduled answer."""
    write = store.write
    for name, shown in (("zoe", "Zoé"), ("yan", "Yan"), ("xia", "夏"), ("wim", "Wim")):
        await write(accounts.save_customer, name, shown)
    await say(store, "zoe", "Was kostet die Leuchet?", route=Route(language="de"))
    await write(edits.change, "zoe", 1, "zoe", "Was kostet die Leuchte?")
    await say(store, "zoe", "Wrong customer, sorry", "ben")
    await say(store, "zoe", "40 Euro.", "ben", reply_to=1)
    await write(edits.change, "zoe", 2, "ben", None)
    await write(labels.delete, (await write(labels.create, "Mistake")).id)
    await write(labels.apply, "zoe", [(await write(labels.create, "Prices", 3)).id])
    await write(cases.act, "zoe", CaseAction.DONE, BEN, reason=ClosingReason.THANKS)
    await write(cases.rate, "zoe", Rating.BAD, "Zu teuer")
    await say(store, "zoe", "Danke!")
    await say(store, "yan", "Where is my parcel?")
    await write(cases.add_note, "yan", ANNA, "@ben please check", "note-2", mentioned={"ben": ""})
    await write(snooze.start, "yan", ANNA, START_MS + 360 * 86_400_000, "Ask the carrier")
    await say(store, "xia", "Can I pay by invoice?")
    await write(cases.act, "xia", CaseAction.ASSIGN, ANNA, team="repairs")
    await say(store, "wim", "Are you open on Monday?")
    answer = drafted("wim", "We are.", "ben", client_id="later-3")
    await write(scheduled.add, answer, FUTURE_MS, is_held=False, node=1, max_scheduled=9)
    await write(cases.act, "wim", CaseAction.DONE, BEN)
    await write(replies.save, "Bye", {"en": "Goodbye, {name}!", "de": "Tschüss, {name}!"})
    attempt = deliveries.WebhookDelivery(START_MS, "message", False, 503, "busy", 12)
    await write(deliveries.add, "hook", [attempt])


async def fill(url: str) -> None:
    """Write through the store and, as commands do, directly."""
    clock = itertools.count(START_MS, 1000)
    store = Store.open(
        url, asyncio.get_running_loop(), clock=lambda: next(clock), receivers=RECEIVERS
    )
    assert set((await store.problems()).values()) == {None}
    write = store.write
    await store.register("n1", http="127.0.0.1:8001", url="http://127.0.0.1:8001", mesh="")
    n2 = await store.register("n2", http="127.0.0.1:8002", url="http://127.0.0.1:8002", mesh="")
    await write(nodes.mark_stopped, n2.number, n2.incarnation)
    await write(nodes.cluster_secret)
    await write(nodes.database_epoch)
    await write(accounts.ensure_desk_account, "super_admin", "Support")
    with open_database(url) as commands:
        add_team(commands)
    await fill_as_before(store)
    settings = await fill_settings(store)
    await fill_accounts(store, settings)
    await fill_conversations(store)
    alerts = Alerter(settings, store, lambda: next(clock) + 900_000, lambda: None).job
    assert await alerts.is_due()
    await alerts.step()
    for _ in range(3):
        await store.index_batch()
    await store.close()
    with open_database(url) as commands:
        privacy.erase(commands, "v-gone", desk="super_admin")


if __name__ == "__main__":
    asyncio.run(fill(sys.argv[1]))
