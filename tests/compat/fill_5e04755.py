"""Fills a database using the code of release 5e04755; `write_stores` runs it with that source.

It has one of every record that this release can store. The people are fictional.
"""

import asyncio
import itertools
import sys

from zmqchat.protocol.cases import Act, Rating
from zmqchat.protocol.client_events import File, Role, To
from zmqchat.protocol.details import Facts, Visit
from zmqchat.protocol.webhooks import WEBHOOK_KINDS, EventKind
from zmqchat.store import (
    accounts,
    announcements,
    audit_log,
    bots,
    cases,
    details,
    event_queue,
    files,
    nodes,
    privacy,
    replies,
    scheduled,
)
from zmqchat.store.database import Store
from zmqchat.store.events import Receiver
from zmqchat.store.records import AuditEntry, Draft, Side
from zmqchat.store.transactions import open_database

PASSWORD = "correct horse battery"
PICTURE = (b"\x89PNG first half", b"second half\x00\xff")
ANNA = ("anna", "Anna")
RECEIVERS = (
    Receiver("hook", frozenset(map(EventKind, WEBHOOK_KINDS))),
    Receiver("mail", frozenset({EventKind.ANSWER}), delay_ms=60_000),
)


async def fill(url: str) -> None:
    """Write through the store and, as commands do, directly."""
    clock = itertools.count(1_766_000_000_000, 1000)
    store = Store.open(
        url, asyncio.get_running_loop(), clock=lambda: next(clock), receivers=RECEIVERS
    )
    assert set((await store.problems()).values()) == {None}
    write = store.write
    await store.register("n1", http="127.0.0.1:8001", url="http://127.0.0.1:8001", mesh="")
    n2 = await store.register(
        "n2", http="127.0.0.1:8002", url="http://chat.example", mesh="tcp://a:1"
    )
    await write(nodes.leave, n2.number, n2.incarnation)
    await write(nodes.cluster_secret)
    await write(nodes.database_epoch)
    await write(accounts.make_desk, "super_admin", "Support")
    for name, shown in (("mia", "Mia Müller"), ("v-gone", "Gone"), ("v-rude", "Rude")):
        await write(accounts.keep_customer, name, shown)

    def drafted(customer: str, msg: str, agent: str | None = None, **more: object) -> Draft:
        who = (customer, agent or customer, agent is not None)
        ends = ("super_admin", customer) if agent else (customer, "super_admin")
        return Draft(*who, *ends, agent, msg, more.pop("client_id", None), **more)

    def say(*args: str, **more: object) -> asyncio.Future:
        done = asyncio.get_running_loop().create_future()
        assert store.append(drafted(*args, **more), done.set_result)
        return done

    async def upload(name: str, *chunks: bytes) -> str:
        begun = await write(files.begin, "mia", "mia")
        for number, data in enumerate(chunks):
            await store.add_chunk(begun, number, data)
        size = sum(map(len, chunks))
        await write(files.finish, begun, File(begun.id, name, "image/png", size))
        return begun.id

    with open_database(url) as commands:
        accounts.add_user(commands, "anna", role=Role.ADMIN, display_name="Anna", password=PASSWORD)
        accounts.add_user(commands, "ben", role=Role.AGENT, password=PASSWORD)
        accounts.add_user(commands, "carl", role=Role.AGENT, password=None)
        accounts.disable_user(commands, "carl")
        accounts.make_link(commands, "ben")
        bots.renew(commands, "helper", "Helper")
    await write(accounts.set_away, "ben", away=True)
    await say("mia", "Hello 👋, is the lamp “Żółć” in stock?\nIt costs 5 % less\\more 'there'.")
    await say("mia", "你好，有人吗？", client_id="c-2")
    await say("mia", "", file=await upload("lamp 图.png", *PICTURE))
    await say("mia", "Yes, it is.", "anna", client_id="c-4")
    await say("v-rude", "Bah!")
    await say("v-gone", "Forget me.")
    assert (await store.index_some()) >= 0
    # Delivered entries are deleted, and their ids are not reused.
    (first, *_) = await store.read(event_queue.due, "hook", 2**60, [], 9)
    told = await store.read(event_queue.first_of, "hook", first)
    await write(event_queue.settle, "hook", [one.row for one in told], [])
    await write(event_queue.hold, "hook", "n1-1")
    await write(cases.act, "mia", Act.DONE, ANNA)
    await write(cases.rate, "mia", Rating.GOOD, "Quick!")
    await say("mia", "Thank you")
    await write(cases.act, "mia", Act.GIVE, ANNA, to="ben", seen="anna")
    await write(cases.act, "mia", Act.URGENT, ANNA)
    await write(cases.note, "mia", ANNA, "Wants the blue one", "note-1")
    await write(cases.act, "v-rude", Act.BLOCK, ANNA)
    visit = Visit("Lamps", "https://shop.example/lamps", "shop", "de-CH", "Firefox", "Linux")
    said = Facts("mia@shop.example", {"plan": "gold"})
    parts = {"email": "mia@mail.example", "visit": visit, "said": said, "proven": said}
    await write(details.keep, "mia", parts)
    stopped = details.address_key(store.name_hash, "nobody@mail.example")
    await write(details.stop_mail, stopped)
    await write(replies.save, replies.Reply("Hello", "Hello, how can I help?", "您好！"))
    await write(announcements.add, "We close at five.", To.CUSTOMERS, by="anna")
    for later, due_at, is_held in (
        (drafted("mia", "Is it here yet?", client_id="later-1"), 1_766_100_000_000, False),
        (drafted("mia", "We call you.", "anna", client_id="later-2"), 1_766_200_000_000, True),
    ):
        await write(scheduled.add, later, due_at, is_held=is_held, node=1, most=9)
    await upload("unsent.png", b"not sent")
    await store.add_chunk(await write(files.begin, "mia", "mia"), 0, b"not whole")
    for side, seq in ((Side.CUSTOMER, 4), (Side.DESK, 3)):
        done = asyncio.get_running_loop().create_future()
        store.mark_read("mia", side, seq, done.set_result)
        assert await done == seq
    for session in ("s-1", "s-2"):
        await store.log_in("mia", session, continues=False, node=1, incarnation=1)
    await write(accounts.sign_out, "a sign-in that was ended")
    entry = AuditEntry("sign_in", "anna", address="192.0.2.7", detail="by password")
    await write(audit_log.note, entry)
    await store.close()
    with open_database(url) as commands:
        privacy.erase(commands, "v-gone", desk="super_admin")


if __name__ == "__main__":
    asyncio.run(fill(sys.argv[1]))
