"""Fills a database using the code of release 819469a; `write_stores` runs it with that source.

It has one of every record that this release can store. The people are fictional.
"""

import asyncio
import itertools
import sys

from zmqchat.core.rights import Role
from zmqchat.store import accounts, erasing, people
from zmqchat.store.blocking import opened
from zmqchat.store.database import Store
from zmqchat.store.ports import AuditEntry, Draft, Side
from zmqchat.wire.client import File

PASSWORD = "correct horse battery"
PICTURE = (b"\x89PNG first half", b"second half\x00\xff")


async def fill(url: str) -> None:
    """Write through the store and, as commands do, directly."""
    clock = itertools.count(1_766_000_000_000, 1000)
    store = Store.open(url, asyncio.get_running_loop(), clock=lambda: next(clock))
    await store.register("n1", http="127.0.0.1:8001", url="http://127.0.0.1:8001", mesh="")
    n2 = await store.register(
        "n2", http="127.0.0.1:8002", url="http://chat.example", mesh="tcp://a:1"
    )
    await store.leave(n2.number, n2.incarnation)
    await store.cluster_secret()
    await store.database_epoch()
    await store.make_desk("super_admin", "Support")
    for name, shown in (("mia", "Mia Müller"), ("v-gone", "Gone"), ("v-rude", "Rude")):
        await store.keep_customer(name, shown)

    def say(customer: str, msg: str, agent: str | None = None, **more: object) -> asyncio.Future:
        who = (customer, agent or customer, agent is not None)
        ends = ("super_admin", customer) if agent else (customer, "super_admin")
        draft = Draft(*who, *ends, agent, msg, more.pop("client_id", None), **more)
        done = asyncio.get_running_loop().create_future()
        assert store.append(draft, done.set_result)
        return done

    async def upload(name: str, *chunks: bytes) -> str:
        begun = await store.begin_file("mia", "mia")
        for number, data in enumerate(chunks):
            await store.add_chunk(begun, number, data)
        size = sum(map(len, chunks))
        await store.finish_file(begun, File(begun.id, name, "image/png", size))
        return begun.id

    with opened(url) as commands:
        people.add_user(commands, "anna", role=Role.ADMIN, display_name="Anna", password=PASSWORD)
        people.add_user(commands, "ben", role=Role.AGENT, password=PASSWORD)
        people.add_user(commands, "carl", role=Role.AGENT, password=None)
        people.disable_user(commands, "carl")
        people.make_link(commands, "ben")
    await say("mia", "Hello 👋, is the lamp “Żółć” in stock?\nIt costs 5 % less\\more 'there'.")
    await say("mia", "你好，有人吗？", client_id="c-2")
    await say("mia", "", file=await upload("lamp 图.png", *PICTURE))
    await say("mia", "Yes, it is.", "anna", client_id="c-4")
    await say("v-rude", "Bah!")
    await say("v-gone", "Forget me.")
    assert (await store.index_some()) >= 0
    await say("mia", "Thank you")
    await upload("unsent.png", b"not sent")
    await store.add_chunk(await store.begin_file("mia", "mia"), 0, b"not whole")
    for side, seq in ((Side.CUSTOMER, 4), (Side.DESK, 3)):
        done = asyncio.get_running_loop().create_future()
        store.mark_read("mia", side, seq, done.set_result)
        assert await done == seq
    for session in ("s-1", "s-2"):
        await store.log_in("mia", session, continues=False, node=1, incarnation=1)
    await store.sign_out("a sign-in that was ended")
    await store.note(AuditEntry("sign_in", "anna", address="192.0.2.7", detail="by password"))
    await store.close()
    with opened(url) as commands:
        people.disable_user(commands, "v-rude")
        erasing.erase(commands, "v-gone", desk="super_admin")
        assert accounts.find(commands.database, "v-gone") is None


if __name__ == "__main__":
    asyncio.run(fill(sys.argv[1]))
