"""One run: customers write by e-mail and in the chat while faults happen; then all is checked."""

import asyncio
import email.utils
import json
import random
import time
from collections import Counter
from collections.abc import Coroutine, Iterator, Sequence
from contextlib import suppress
from pathlib import Path
from typing import Any, NamedTuple

from tests.support.client import until
from tests.support.mail_servers import Account, MailServers
from tests.support.mail_servers.folders import add_folder
from tests.support.mail_servers.shop import MailShop, shop_settings
from tests.support.processes import PATIENCE_S
from tests.tools.faults.databases import Database
from tests.tools.faults.faults import possible
from tests.tools.faults.history import History
from tests.tools.faults.mail.checker import Found, Violation, Written, check
from tests.tools.faults.mail.faults import MAIL_FAULTS, SELECT_POSITION, make_faults
from tests.tools.faults.mail.observer import Observer
from tests.tools.faults.mail.people import MailCustomer, Stage
from tests.tools.faults.scene import Scene
from tests.tools.faults.site import Site, Taken

MAILS_PER_CUSTOMER = 20
MAILS_PER_GROUP = 100  # a group is a verified visitor, an unverified one, and a bounce
OLD_MAILS = 20
OLD_S = 30 * 86_400
STALLED_S = 60 + PATIENCE_S  # a node pauses for up to a minute after failures


class MailPlan(NamedTuple):
    """The settings of a run."""

    seed: int
    mails: int
    seconds: float
    every_s: float = 5.0
    faults: Sequence[str] = MAIL_FAULTS
    nodes: int = 3
    forwarders: int = 2
    conversation_per: str = "thread"
    letters: bool = True  # with Undo and the Sent folder, whose delays add about a minute


class MailOutcome(NamedTuple):
    """The results of a run."""

    figures: dict[str, Any]
    violations: list[Violation]


async def run_mail(
    plan: MailPlan, servers: MailServers, database: Database, folder: Path
) -> MailOutcome:
    mailbox = servers.account("support")
    date = email.utils.formatdate(time.time() - OLD_S)
    for number in range(OLD_MAILS):
        old = mailbox.compose(mailbox.address, f"mark-old-{number}", date=date, from_="a@b.example")
        mailbox.put(old, age_s=OLD_S)
    settings = shop_settings(mailbox)
    settings["mailboxes"][0]["conversation_per"] = plan.conversation_per
    settings["mailboxes"][0]["sent_folder"] = plan.letters
    with Site(folder, database, nodes=plan.nodes, forwarders=plan.forwarders, **settings) as site:
        return await MailRun(plan, site, servers, mailbox).outcome()


class MailRun:
    """A run on a site that has started."""

    def __init__(self, plan: MailPlan, site: Site, servers: MailServers, mailbox: Account) -> None:
        self._plan = plan
        self._site = site
        shop = MailShop(lambda: site.urls().values())
        observer = Observer(shop, site.database, mailbox, add_folder(mailbox))
        has_threads = plan.conversation_per == "thread"
        self._stage = Stage(
            servers,
            mailbox,
            shop,
            observer,
            Written(),
            plan.seed,
            plan.seconds,
            has_threads,
            plan.letters,
        )
        self._scene = Scene(site, History(), (), 0, random.Random(f"faults {plan.seed}"))
        self._faults = make_faults(servers, mailbox, observer.sent)
        self._counts = dict.fromkeys(possible(site, plan.faults), 0)
        self._groups = max(1, plan.mails // MAILS_PER_GROUP)

    async def outcome(self) -> MailOutcome:
        stage, database = self._stage, self._site.database
        await stage.shop.sign_in(database.url)
        await until("the mailbox is open", lambda: bool(database.query(SELECT_POSITION)), str)
        async with asyncio.TaskGroup() as group:
            following = group.create_task(stage.observer.follow())
            stories = [group.create_task(story) for story in self._stories()]
            await self._inject_faults()
            repaired, stored_early = time.monotonic(), set(stage.observer.states)
            ending = group.create_task(self._finish(stories))
            unfinished = await self._wait_while_progressing([*stories, ending])
            caught_up_s = time.monotonic() - repaired
            for task in (following, *unfinished):
                task.cancel()
        found = await stage.observer.read_all()
        violations = check(stage.written, found)
        if unfinished:
            violations.append(("stalled", f"nothing was read or sent for {STALLED_S:g} s"))
        figures = self._figures(found, violations, caught_up_s)
        figures["mails_stored_during_faults"] = len(stored_early & set(found.mailbox))
        return MailOutcome(figures, violations)

    def _stories(self) -> Iterator[Coroutine[None, None, None]]:
        stage, mails = self._stage, self._plan.mails
        for number, left in enumerate(range(mails, 0, -MAILS_PER_CUSTOMER)):
            yield MailCustomer(stage, f"writer{number}").write_mails(min(left, MAILS_PER_CUSTOMER))
            if stage.letters:
                yield MailCustomer(stage, f"phone{number}").get_answer_from_phone()
        for number in range(self._groups):
            yield MailCustomer(stage, f"verified{number}").chat_and_leave(verifies=True)
            yield MailCustomer(stage, f"unverified{number}").chat_and_leave(verifies=False)
            yield MailCustomer(stage, f"bounce{number}").write_from_unknown_address()

    async def _finish(self, stories: Sequence[asyncio.Task[None]]) -> None:
        """Wait for the stories, and for a last mail, which is read after all others."""
        await asyncio.wait(stories)
        await asyncio.to_thread(self._stage.servers.await_delivered)
        await MailCustomer(self._stage._replace(seconds=0), "last").write_mails(1)
        await self._stage.observer.await_filed()

    async def _wait_while_progressing(
        self, tasks: Sequence[asyncio.Task[None]]
    ) -> set[asyncio.Task[None]]:
        """Return the tasks that are stuck. A slow machine may take any time to catch up."""
        seen = []
        while True:
            ((position,),) = self._site.database.query(SELECT_POSITION)
            progress = (json.loads(position)["uid"], dict(self._stage.observer.states))
            if progress in seen or all(task.done() for task in tasks):
                return {task for task in tasks if not task.done()}
            seen.append(progress)
            await asyncio.wait(tasks, timeout=STALLED_S)

    async def _inject_faults(self) -> None:
        async with asyncio.TaskGroup() as group:
            for _ in range(round(self._plan.seconds / self._plan.every_s)):
                await asyncio.sleep(self._plan.every_s)
                group.create_task(self._inject_fault())

    async def _inject_fault(self) -> None:
        """Inject one of the faults that have happened least often, and whose target is free."""
        counts = self._counts
        for name in sorted(counts, key=lambda name: counts[name] + self._scene.rng.random()):
            counts[name] += 1
            with suppress(Taken):
                await self._faults[name](self._scene)
                return
            counts[name] -= 1

    def _figures(self, found: Found, wrong: list[Violation], caught_up_s: float) -> dict[str, Any]:
        answers = self._stage.written.recipients
        copies = {mark: len(found.copies.get(mark, ())) for mark in answers}
        outcomes = (f"{found.states.get(mark)}, arrived {copies[mark]}x" for mark in answers)
        return {
            "seed": self._plan.seed,
            "mails": sum(mark.startswith("mark") for mark in set(found.mailbox)) - OLD_MAILS,
            "conversations": len(found.conversations),
            "files": sum(mark.startswith("file") for mark in set(found.mailbox)),
            "visitors": 2 * self._groups,
            "bounces": self._groups,
            "answers": dict(Counter(outcomes)),
            "undone": len(self._stage.written.undone),
            "filed_by": dict(Counter(self._stage.written.filed.values())),
            "faults": self._counts,
            "violations": dict(Counter(kind for kind, _ in wrong)),
            "caught_up_after_s": round(caught_up_s, 1),
            "good": not wrong,
        }
