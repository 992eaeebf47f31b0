"""Faults of the mail servers, and of the nodes that use them.

Most wait for a moment at which a mail is being read or sent, which a random time rarely hits.
"""

import asyncio
import itertools
import re
from collections.abc import Awaitable, Callable, Sequence
from contextlib import AbstractContextManager, suppress
from functools import partial
from typing import NamedTuple

from tests.support.mail_servers import Account, MailServers
from tests.support.mail_servers.daemon import Daemon
from tests.tools.faults.faults import FAULTS
from tests.tools.faults.mail.observer import try_query
from tests.tools.faults.scene import Fault, Scene, frozen
from tests.tools.faults.site import Taken
from zmqchat.store.jobs.leases import LEASE_MS

SELECT_POSITION = "SELECT position FROM channel_position WHERE channel = 'mailbox-support'"
TRIGGER_S = 3.0  # without any mail in this time, the fault happens anyway
LEASE_S = LEASE_MS / 1000
READER_LEASES = ("reads_mailbox-support",)
SENDER_LEASES = ("delivers_mailbox-support", "delivers_mail")  # for replies, and for letters

GENERAL_FAULTS = ("kill-node", "freeze-node", "lock-database", "kill-database", "cut-database")
MAIL_FAULTS = (
    *(f"{act}-{one}" for act in ("kill", "freeze") for one in ("reader", "sender", "imap", "smtp")),
    *("kill-filer", "freeze-filer", "kick", "renumber", *GENERAL_FAULTS),
)


class Direction(NamedTuple):
    """Receiving or sending."""

    server: Daemon
    protocol: str
    leases: Sequence[str]
    progress: Callable[[Scene], Awaitable[object]]  # its result changes with each mail


def make_faults(servers: MailServers, mailbox: Account, sent: Account) -> dict[str, Fault]:
    """Return the faults named in `MAIL_FAULTS`."""

    async def position(scene: Scene) -> object:
        return await try_query(scene.site.database, SELECT_POSITION)

    async def submissions(_: Scene) -> int:
        return servers.postfix.log.count("sasl_username")  # logged just before DATA

    async def filed(_: Scene) -> int:
        return sum(1 for _ in (sent.maildir / "cur").iterdir())

    faults = {name: FAULTS[name] for name in GENERAL_FAULTS}
    filing = Direction(servers.dovecot, "imap", READER_LEASES, filed)
    faults["kill-filer"] = partial(kill_holder, filing)
    faults["freeze-filer"] = partial(freeze_holder, filing)
    for role, direction in {
        "reader": Direction(servers.dovecot, "imap", READER_LEASES, position),
        "sender": Direction(servers.postfix, "smtp", SENDER_LEASES, submissions),
    }.items():
        faults[f"kill-{role}"] = partial(kill_holder, direction)
        faults[f"freeze-{role}"] = partial(freeze_holder, direction)
        faults[f"kill-{direction.protocol}"] = partial(kill_server, direction)
        faults[f"freeze-{direction.protocol}"] = partial(freeze_server, direction)
    return faults | {"kick": partial(kick, mailbox), "renumber": make_renumber(mailbox)}


async def kill_holder(direction: Direction, scene: Scene) -> str:
    """Kill the node that reads mail, sends it, or files it in the Sent folder."""
    with await _claim_holder(direction, scene) as name:
        await _await_activity(direction, scene)
        scene.site.cluster.kill(name)
        await scene.pause(0.5, 3.0)
        await scene.site.revive(name)
        return name


async def freeze_holder(direction: Direction, scene: Scene) -> str:
    """Freeze a node for longer than its lease, so that it wakes up beside its successor."""
    with await _claim_holder(direction, scene) as name:
        await _await_activity(direction, scene)
        with frozen(partial(scene.site.cluster.send, name)):
            await scene.pause(LEASE_S, LEASE_S + 4)
        return name


async def kill_server(direction: Direction, scene: Scene) -> str:
    with scene.claim(direction.protocol) as name:
        await _await_activity(direction, scene)
        direction.server.kill()
        await scene.pause(0.5, 3.0)
        direction.server.start()
        return name


async def freeze_server(direction: Direction, scene: Scene) -> str:
    """Freeze Dovecot or Postfix, too briefly for a timeout."""
    with scene.claim(direction.protocol) as name:
        await _await_activity(direction, scene)
        direction.server.freeze()
        try:
            await scene.pause(1.0, 8.0)
        finally:
            direction.server.thaw()
        return name


async def kick(mailbox: Account, scene: Scene) -> str:
    """Make Dovecot end the mailbox's sessions."""
    with scene.claim("imap") as name:
        await asyncio.to_thread(mailbox.kick)
        return name


def make_renumber(mailbox: Account) -> Fault:
    """The UIDs go up and down in turn, with and without new arrival dates and UIDVALIDITY."""
    variants = itertools.cycle(
        [
            {"first_uid": 100_000, "reset_dates": True},
            {"first_uid": 1},
            {"first_uid": 100_000},
            {"first_uid": 1, "same_validity": True},
        ]
    )

    async def renumber(scene: Scene) -> str:
        with scene.claim("imap"):
            mailbox.renumber(**(variant := next(variants)))
            return str(variant)

    return renumber


async def _claim_holder(direction: Direction, scene: Scene) -> AbstractContextManager[str]:
    key = scene.rng.choice(direction.leases)
    sql = f"SELECT value FROM setting WHERE `key` = '{key}'"
    for (lease,) in await try_query(scene.site.database, sql):
        if holder := re.match(r"n\d+", lease):
            with scene.some_node():  # raises if only one node is left
                return scene.claim(holder[0])
    raise Taken(key)


async def _await_activity(direction: Direction, scene: Scene) -> None:
    with suppress(TimeoutError):
        async with asyncio.timeout(TRIGGER_S):
            before = await direction.progress(scene)
            while await direction.progress(scene) == before:  # noqa: ASYNC110
                await asyncio.sleep(0.004)
    await scene.pause(0, 0.01)
