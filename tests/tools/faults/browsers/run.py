"""One run: people use the pages while faults happen, then everything is repaired and checked.

The seed decides the steps. Which requests the faults hit also depends on timing.
"""

import itertools
import random
import time
from collections import Counter
from collections.abc import Callable, Iterator, Sequence
from contextlib import ExitStack
from pathlib import Path
from typing import Any, NamedTuple

from playwright.sync_api import Browser, BrowserContext, Error
from playwright.sync_api import TimeoutError as BrowserTimeout

from tests.support.browser.contexts import new_context
from tests.support.browser.pages import CustomerPage
from tests.support.browser.staff import Staff
from tests.support.processes import PATIENCE_S
from tests.support.smtp_sink import Sink
from tests.tools.faults.browsers import database, screens
from tests.tools.faults.browsers.actions import ACTIONS, Step, add_reply, chat
from tests.tools.faults.browsers.checker import FinalState, Observation, Violation, check
from tests.tools.faults.browsers.faults import BROWSER_FAULTS, DELAYS_S, FaultyCluster, Journal
from tests.tools.faults.browsers.letter_actions import LETTER_ACTIONS
from tests.tools.faults.browsers.letter_checker import Letter, check_mails, list_vanished
from tests.tools.faults.browsers.post_office import Inbox, read_letter
from tests.tools.faults.browsers.stall_actions import STALL_ACTIONS, switch_device, type_during_send
from tests.tools.faults.browsers.tabs import (
    AGENTS,
    CORRESPONDENTS,
    CUSTOMERS,
    DEVICES,
    SECOND_DEVICE,
    BrowserUser,
    Tab,
)
from tests.tools.faults.links import Network
from zmqchat.outbound.gate import MAX_PAUSE_S
from zmqchat.protocol.client_events import Role

STEP_TIMEOUT_S = 4  # then a person gives up on a control, and does something else
OVERTIME_STEP_TIMEOUT_S = 15
PAUSE_MS = 200
RELOAD_CHANCE = 0.15
KILL_EVERY_STEPS = 20
DEAD_STEPS = range(8, 12)  # of these
OUTAGE_EVERY_STEPS = 35
OUTAGE_STEPS = range(5, 15)  # of these
MAIL_ACTIONS = ("receive-mail", *LETTER_ACTIONS, *STALL_ACTIONS)
REFUSAL_CHANCE = 0.15
# A refused setting rightly differs from a fresh tab, and a stalled Send must arrive in the end.
NEVER_REFUSED = ("edit-setting", *STALL_ACTIONS)
SECONDS_PER_REQUIRED_ROUND = 120
MIN_STORED_SHARE = 1 / 3  # the others may be refused, replaced or cancelled


class BrowserPlan(NamedTuple):
    """The settings of a run. ``prepare`` gets each context before it loads a page."""

    seed: int
    seconds: float
    faults: Sequence[str] = BROWSER_FAULTS
    actions: Sequence[str] = (*ACTIONS, *MAIL_ACTIONS)
    rounds: int = 1  # each action and fault must happen this often, and more often in a long run
    prepare: Callable[[BrowserContext], None] = lambda _context: None


class BrowserOutcome(NamedTuple):
    """The results of a run. Its report includes the steps only after a failure."""

    figures: dict[str, Any]
    violations: list[Violation]
    steps: list[str]

    @property
    def report(self) -> str:
        lines = list(self.steps) if self.violations else []
        lines += [f"{name}: {value}" for name, value in self.figures.items()]
        lines += [f"{kind}: {description}" for kind, description in self.violations]
        return "\n".join(lines)


def run_browsers(plan: BrowserPlan, browser: Browser, folder: Path) -> BrowserOutcome:
    journal = Journal()
    with ExitStack() as stack:
        mail_server = stack.enter_context(Sink())
        network = stack.enter_context(Network())
        cluster = FaultyCluster(folder, network, mail_server, journal, plan.seed)
        stack.enter_context(cluster.processes)
        contexts = {}
        for name in DEVICES:
            context = new_context(browser, locale="en-US", reduced_motion="reduce")
            contexts[name] = stack.enter_context(context)
            plan.prepare(context)
        return BrowserRun(plan, cluster, journal, contexts).outcome()


def _list_tab_kinds(action: str) -> tuple[str, ...]:
    return ("desk",) if action in MAIL_ACTIONS else ACTIONS[action][1]


class BrowserRun:
    """A run on a cluster that has started."""

    def __init__(
        self,
        plan: BrowserPlan,
        cluster: FaultyCluster,
        journal: Journal,
        contexts: dict[str, BrowserContext],
    ) -> None:
        self._plan = plan
        self._cluster = cluster
        self._journal = journal
        self._chance = random.Random(f"steps {plan.seed}")
        self._numbers = itertools.count(1)
        self._observations: list[Observation] = []
        self._users = {
            name: BrowserUser(name, context, self._observations.append)
            for name, context in contexts.items()
        }
        self._tabs: list[Tab] = []
        self._names: dict[str, str] = {}  # of the customers, by account
        self._completed: Counter[str] = Counter()
        self._abandoned: Counter[str] = Counter()
        self._state = FinalState(CUSTOMERS)
        self._correspondents = CORRESPONDENTS if set(plan.actions) & set(MAIL_ACTIONS) else ()

    def outcome(self) -> BrowserOutcome:
        violations: list[Violation] = []
        try:
            self._open_chats()
            self._open_desks()
            # Until now, "empty" was true.
            self._observations[:] = [one for one in self._observations if one.event != "empty"]
            self._play()
            self._repair()
            violations.extend(self._check())
        except Error as error:
            violations.append(Violation("stuck", error.message))
        for name, user in self._users.items():
            stacks = set(user.script_errors)
            violations.extend(Violation("script error", f"{name}: {stack}") for stack in stacks)
        figures = {
            "seed": self._plan.seed,
            "completed": dict(sorted(self._completed.items())),
            "abandoned": dict(self._abandoned),
            "faults": dict(sorted(self._journal.faults.items())),
            "observed": dict(Counter(one.event for one in self._observations)),
            "stored": dict(Counter(text.kind for text in self._state.texts)),
            "case_actions": dict(Counter(action for _, action in self._state.case_actions)),
            "mails": len(self._cluster.mail_server.sent),
            "good": not violations,
        }
        return BrowserOutcome(figures, violations, self._journal.lines)

    def _open(self, device: str, kind: str, url: str) -> Tab:
        tab = Tab(self._users[device], kind, url)
        tab.bring_to_front()
        tab.page.locator("html:not(.starting)").wait_for(state="attached")
        self._tabs.append(tab)
        return tab

    def _open_chats(self) -> None:
        for name, url in zip(CUSTOMERS, self._cluster.processes.urls, strict=True):
            tab = self._open(name, "chat", url)
            customer = CustomerPage(tab.page)
            customer.enter(name)
            chat(Step(tab, next(self._numbers)))
            tab.page.locator(".message.own[data-state=stored]").wait_for()
            self._names[customer.identity["user"]] = name

    def _open_desks(self) -> None:
        staff = Staff(self._cluster.processes)
        accounts = {name: staff.hire(name, role=Role.ADMIN) for name in AGENTS}
        urls = {"Anna": staff.urls[0], "Ben": staff.urls[1], SECOND_DEVICE: staff.urls[1]}
        for device, url in urls.items():
            link = staff.link(accounts[DEVICES[device]])
            request = self._users[device].context.request
            request.post(f"{url}/api/sign-in", data={"link": link}, fail_on_status_code=True)
        self._inbox = Inbox(self._users["Anna"].context.request, staff.urls[0])
        for name in self._correspondents:
            self._inbox.receive(self._cluster.direct_url, name, next(self._numbers))
        for device in ("Anna", *urls):  # she has two tabs there
            self._open(device, "desk", f"{urls[device]}/desk")
        kinds = {kind for name in self._plan.actions for kind in _list_tab_kinds(name)}
        if "settings" in kinds:
            self._open("Ben", "settings", f"{staff.urls[1]}/settings/appearance")
        if "replies" in kinds:
            tab = self._open("Ben", "replies", f"{staff.urls[1]}/settings/replies")
            add_reply(Step(tab, next(self._numbers)))
            tab.page.locator(".reply-status", has_text="Saved.").wait_for()

    def _set_timeout(self, seconds: float) -> None:
        for user in self._users.values():
            user.context.set_default_timeout(seconds * 1000)

    def _list_missing(self) -> list[str]:
        """The actions and faults that have not happened often enough."""
        plan = self._plan
        required = max(plan.rounds, plan.seconds // SECONDS_PER_REQUIRED_ROUND)
        actions = [name for name in plan.actions if self._completed[name] < required]
        # A press proves little: a warning may have stopped it.
        results = {
            "send-letter": len(self._cluster.mail_server.sent),
            "undo-letter": len(
                {one.subject for one in self._observations if one.event == "undone"}
            ),
        }
        actions += [name for name in plan.actions if results.get(name, required) < required]
        return actions + [name for name in plan.faults if self._journal.faults[name] < required]

    def _choose_actions(self) -> Iterator[str]:
        """Shuffle the actions again and again. A slow machine gets overtime for missing ones."""
        actions = self._plan.actions
        end = time.monotonic() + self._plan.seconds
        self._set_timeout(STEP_TIMEOUT_S)
        while time.monotonic() < end:
            shuffled = self._chance.sample(actions, len(actions))
            yield from itertools.takewhile(lambda _: time.monotonic() < end, shuffled)
        self._set_timeout(OVERTIME_STEP_TIMEOUT_S)
        while (missing := self._list_missing()) and time.monotonic() < end + 3 * PATIENCE_S:
            yield self._chance.choice([name for name in missing if name in actions] or actions)

    def _play(self) -> None:
        faults = self._plan.faults
        nodes = itertools.cycle(self._chance.sample(self._cluster.processes.nodes, 2))
        self._cluster.disturb(faults)
        for index, action in enumerate(self._choose_actions()):
            if index % KILL_EVERY_STEPS not in DEAD_STEPS:
                self._cluster.restart()
            elif "kill-node" in faults and self._cluster.dead_node is None:
                self._cluster.kill(next(nodes))
            is_outage = index % OUTAGE_EVERY_STEPS in OUTAGE_STEPS
            self._cluster.set_smtp(is_down=is_outage and "smtp-outage" in faults)
            tab = self._chance.choice(self._list_tabs(action))
            self._act(action, tab)
            tab.page.wait_for_timeout(PAUSE_MS)
            wants_reload = self._chance.random() < RELOAD_CHANCE and "reload" in faults
            if wants_reload and self._cluster.serves(tab.url):
                self._journal.add_fault("reload", tab.name)
                tab.reload()

    def _list_tabs(self, action: str) -> list[Tab]:
        if action == "switch-device":
            return [one for one in self._tabs if one.user.name == DEVICES[SECOND_DEVICE]]
        return [one for one in self._tabs if one.kind in _list_tab_kinds(action)]

    def _should_refuse(self, action: str) -> bool:
        if "refuse-request" not in self._plan.faults or action in NEVER_REFUSED:
            return False
        is_overdue = self._list_missing() == ["refuse-request"]
        return self._chance.random() < REFUSAL_CHANCE or is_overdue

    def _act(self, action: str, tab: Tab) -> None:
        step = Step(tab, next(self._numbers))
        customers = CORRESPONDENTS if action in MAIL_ACTIONS else CUSTOMERS
        customer = self._chance.choice(customers) if tab.kind == "desk" else ""
        self._journal.add(f"{tab.name}: {action} {step.mark} {customer}")
        if self._should_refuse(action):
            self._cluster.refused_marks.update((step.mark, step.file_mark))
        tab.bring_to_front()
        try:
            if customer:
                tab.leave_panel()
                tab.open_conversation(customer)
            self._perform(action, step, customer)
        except BrowserTimeout as error:
            self._abandoned[action] += 1
            self._journal.add(f"    abandoned: {' '.join(error.message.split())[:160]}")
        else:
            self._completed[action] += 1

    def _perform(self, action: str, step: Step, customer: str) -> None:
        if action in ACTIONS:
            ACTIONS[action][0](step)
        elif action in LETTER_ACTIONS:
            LETTER_ACTIONS[action](step)
        elif action == "type-during-send":
            type_during_send(step, self._cluster)
        elif action == "switch-device":
            other = next(one for one in self._list_tabs(action) if one.user is not step.tab.user)
            switch_device(step, Step(other, next(self._numbers)), customer, self._cluster)
        else:
            self._inbox.receive(self._cluster.direct_url, customer, step.number)

    def _repair(self) -> None:
        self._journal.add("the faults stop")
        self._cluster.disturb(())
        self._cluster.restart()
        self._cluster.set_smtp(is_down=False)
        self._set_timeout(screens.RECOVERY_S)
        self._tabs[0].page.wait_for_timeout(max(DELAYS_S) * 1000)  # delayed requests still arrive

    def _list_mails(self) -> list[Letter]:
        return [read_letter(one) for one in self._cluster.mail_server.sent]

    def _read_refused_drafts(self) -> set[tuple[str, str]]:
        """Return each mark with its author. No node can get these, so a browser must have them."""
        call = f"listStoredWith({sorted(self._cluster.refused_marks)})"
        return {(tab.user.name, mark) for tab in self._tabs for mark in tab.ask(call)}

    def _wait_for_letters(self) -> list[Violation]:
        """Wait until each text has left as a mail, or is a draft on the node."""
        deadline = time.monotonic() + MAX_PAUSE_S + PATIENCE_S
        while True:
            kept = database.read_kept_letters(self._cluster.processes.database)
            kept |= self._read_refused_drafts()
            missing = list_vanished(self._observations, self._list_mails(), kept)
            if not missing or time.monotonic() > deadline:
                return [Violation("vanished", one) for one in missing]
            self._tabs[0].page.wait_for_timeout(screens.POLL_MS)

    def _has_other_device(self, tab: Tab) -> bool:
        users = (one.user for one in self._tabs)
        return any(user is not tab.user and user.name == tab.user.name for user in users)

    def _check(self) -> Iterator[Violation]:
        customers = (*CUSTOMERS, *self._correspondents)
        for tab in self._tabs:
            yield from screens.wait_for_recovery(tab)
        yield from self._wait_for_letters()
        for tab in self._tabs:
            if self._has_other_device(tab):
                tab.take_up_device()
            yield from screens.compare_with_fresh(tab, customers)
        # Texts move from the screen to the database, so read them in this order.
        for tab in self._tabs:
            screens.collect_drafts(tab, customers, self._state)
        file = self._cluster.processes.database
        self._state.texts = database.read_texts(file, self._names)
        self._state.case_actions = database.read_case_actions(file)
        yield from check(self._observations, self._state)
        yield from check_mails(self._observations, self._list_mails())
        for name in self._list_missing():
            yield Violation("too little", f"{name} happened too seldom")
        submitted = {one.subject for one in self._observations if one.event == "submitted"}
        if len(self._state.texts) < len(submitted) * MIN_STORED_SHARE:
            yield Violation("too little", "most submitted texts were not stored")
