"""Alerts about waiting customers: a timed job that stores the decisions of `rules`."""

import collections
from collections.abc import Callable, Iterator, Sequence
from typing import NamedTuple

from zmqchat.config import Config
from zmqchat.features.alerts import decisions, unattended
from zmqchat.features.alerts.decisions import AlertDecision, Destination
from zmqchat.features.alerts.rules import Roster, decide, next_deadline_ms, wrote_while_closed
from zmqchat.protocol.client_events import Role
from zmqchat.settings.live import LiveSettings
from zmqchat.store.accounts import accounts, devices, sso_sessions
from zmqchat.store.cases.wait_rules import unless_ahead
from zmqchat.store.database import Store
from zmqchat.store.db.clock import Pause
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import Viewer, visible
from zmqchat.store.jobs import restore_hold
from zmqchat.store.jobs.timed_worker import TimedJob
from zmqchat.store.notifications import alert_preferences, looking
from zmqchat.store.notifications.notifications import Medium
from zmqchat.store.queue.reader import QueueContext

# Planning reads every waiting case, so it runs less often while many cases are waiting.
# Live chats are planned during these pauses too.
PAUSE_PER_CASE_MS = 2
MAX_PAUSE_MS = 30_000
MANY_CASES = 100  # from this many on, only one node plans
MANY_AGENTS = 25  # likewise, since each plan reads all of them
LONG_QUEUE = 500  # from this many on, a pause is too long for a live chat


class AgentContact(NamedTuple):
    """How an agent can be alerted."""

    user: str
    name: str
    paused_until_ms: int | None
    devices: list[str]  # the ids of the devices with a push subscription
    has_email: bool


class _AlertPlan(NamedTuple):
    decision: AlertDecision
    previous_ms: int  # the time of the previous decision
    devices: dict[str, list[str]]


def list_contacts(database: Database, config: Config, now_ms: int) -> list[AgentContact]:
    """List the enabled agents and admins; in "open" mode there are none."""
    if config.auth.mode == "open":
        return []
    preferences = alert_preferences.read_all(database)
    devices_by_user = collections.defaultdict(list)
    for device in devices.list_subscribed(database, now_ms):
        devices_by_user[device.user].append(device.id)
    contacts = []
    for account in accounts.list_agents(database):
        user = account.name
        device_ids = devices_by_user[user]
        is_in_use = account.password_hash or account.email or device_ids
        if account.role is Role.BOT or (user == config.support.account and not is_in_use):
            continue
        agent_preferences = preferences.get(user, alert_preferences.AlertPreferences())
        has_email = bool(
            config.mail.server
            and agent_preferences.email
            and sso_sessions.alert_address(database, account)
        )
        pause_end = agent_preferences.pause_end(now_ms)
        contacts.append(AgentContact(user, account.display_name, pause_end, device_ids, has_email))
    return contacts


def list_after_hours(database: Database, config: Config, viewer: Viewer, now_ms: int) -> list[str]:
    """List the unattended customers who wrote outside the opening hours, longest wait first."""
    cases = unattended.read(database, now_ms, visible(viewer))
    return [case.customer for case in cases if wrote_while_closed(case, config)]


def _reachable_destinations(
    config: Config, contacts: Sequence[AgentContact]
) -> Iterator[Destination]:
    yield from (Destination(Medium.PUSH, agent.user) for agent in contacts if agent.devices)
    yield from (Destination(Medium.MAIL, agent.user) for agent in contacts if agent.has_email)
    yield from (
        Destination(Medium.GROUP_CHAT, None, group_chat.id)
        for group_chat in config.group_chats
        if group_chat.enabled
    )
    if config.mail.server:
        yield from (Destination(Medium.MAIL, None, team.id) for team in config.teams if team.email)
        if config.alerts.team.email:
            yield Destination(Medium.MAIL)


class Alerter:
    """Escalates alerts. It writes to the database only if there is a destination to notify."""

    def __init__(
        self,
        settings: LiveSettings,
        store: Store,
        queue_context: Callable[[], QueueContext],
        wake_senders: Callable[[], object],
    ) -> None:
        self.job = TimedJob("alerts", self._is_due, self._commit, self._is_costly, self._may_be_due)
        self._settings = settings
        self._store = store
        self._queue_context = queue_context
        self._wake_senders = wake_senders
        self._pending_plan: _AlertPlan | None = None
        self._case_count = 0  # at the last plan
        self._pause = Pause()
        # The last input for which nothing was due, and the period in which that remains true.
        self._idle_input: object = None
        self._idle = Pause()

    def _is_costly(self) -> bool:
        return self._case_count >= MANY_CASES or len(self._settings.teams.staff) >= MANY_AGENTS

    def _may_be_due(self, database: Database) -> bool:
        config, now_ms = self._settings.config, self._store.time.now_ms()
        if self._case_count > 0:
            return True
        if config.mail.server or any(group_chat.enabled for group_chat in config.group_chats):
            return unattended.has_waiting_cases(database, now_ms)
        return unattended.has_waiting_cases_and_devices(database, now_ms)

    async def _is_due(self) -> bool:
        context = self._queue_context()
        only_live = self._pause.is_active(context.now_ms)
        if only_live and not (context.here and self._case_count >= LONG_QUEUE):
            return False
        self._pending_plan = await self._store.read(self._plan, context, only_live=only_live)
        return self._pending_plan is not None

    async def _commit(self) -> None:
        if self._pending_plan is not None:
            await self._store.write(decisions.commit, *self._pending_plan)
            self._wake_senders()

    def _plan(
        self, database: Database, context: QueueContext, *, only_live: bool
    ) -> _AlertPlan | None:
        config, now_ms = self._settings.config, context.now_ms
        if not unattended.has_waiting_cases(database, now_ms):
            self._case_count = 0
            return None
        contacts = list_contacts(database, config, now_ms)
        reachable = set(_reachable_destinations(config, contacts))
        if not reachable or restore_hold.is_held(database):
            self._case_count = 0
            return None
        # Read this before reading the cases, so that the commit can detect a concurrent decision.
        previous_ms = decisions.last_decision_ms(database)
        viewing_desk = looking.list_agents(database, now_ms)
        roster = self._build_roster(contacts, reachable, viewing_desk)
        if only_live:
            cases = unattended.read_queued(database, context, context.here)
        else:
            current_input = (previous_ms, unattended.fingerprint(database, now_ms), roster, config)
            if self._idle.is_active(now_ms) and current_input == self._idle_input:
                return None
            cases = unattended.read_queued(database, context)
            self._case_count = len(cases)
            self._pause.start(now_ms, min(MAX_PAUSE_MS, PAUSE_PER_CASE_MS * len(cases)))
        last_alerts = decisions.last_alerts(database)
        # The decision's timestamp must not be earlier than any message that it covers.
        after_ms = unless_ahead(previous_ms, now_ms, 0) + 1
        at_ms = max(now_ms, after_ms, *(case.last_message_ms for case in cases))
        decision = decide(cases, roster, last_alerts, config, at_ms, only_live=only_live)
        if decision.steps or decision.notifications:
            return _AlertPlan(
                decision, previous_ms, {agent.user: agent.devices for agent in contacts}
            )
        if only_live:
            return None
        self._idle_input = current_input
        self._idle.start(now_ms, next_deadline_ms(cases, last_alerts, config, at_ms) - now_ms)
        return None

    def _build_roster(
        self,
        contacts: Sequence[AgentContact],
        reachable: set[Destination],
        viewing_desk: set[str],
    ) -> Roster:
        teams = self._settings.teams
        return Roster(
            agents={agent.user for agent in contacts},
            paused={agent.user for agent in contacts if agent.paused_until_ms},
            viewing_desk=viewing_desk,
            reachable=reachable,
            members={team: teams.members(team) for team in teams.by_id},
            substitutes=teams.substitutes,
        )
