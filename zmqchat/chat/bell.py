"""Sends a NOTIFICATION event to agents whose unread notifications have changed."""

from collections.abc import Callable, Collection, Mapping

from zmqchat.chat.polls import DatabasePolls
from zmqchat.chat.sessions.hub import Session
from zmqchat.protocol.cases import Case, Entry
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.client_frames import notification_frame
from zmqchat.protocol.mentions import MentionReport, Mentions, has_mentions, parse_mentions
from zmqchat.settings.live import LiveSettings
from zmqchat.store.accounts import accounts
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import Viewer, may_see
from zmqchat.store.notifications import bell, service_notifications


class Bell:
    """Updates the notification bell of agents. Disabled in "open" mode, which has no accounts."""

    def __init__(self, settings: LiveSettings, store: Store, polls: DatabasePolls) -> None:
        self.recheck = polls.add("check for notifications", self._send_changes)
        self._callbacks: list[Callable[[], object]] = []
        self._is_enabled = settings.file_config.auth.mode != "open"
        self._teams = settings.teams
        self._store = store
        self._polls = polls
        self._sent_states: dict[Session, bell.UnreadState] = {}

    def on_notification(self, callback: Callable[[], object]) -> None:
        """Call a function after this node has committed an entry that may notify an agent."""
        self._callbacks.append(callback)

    def open(self, session: Session) -> None:
        if self._is_enabled and session.v1 and session.identity.role is not Role.BOT:
            self._sent_states[session] = frozenset()
            self.recheck.run_soon()

    def close(self, session: Session) -> None:
        self._sent_states.pop(session, None)

    def on_entry(self, entry: Entry) -> None:
        """Deliver notifications after this node has committed an agent's action or note."""
        is_quiet = entry in self._store.transactions.quiet_entries
        if self._is_enabled and entry.kind in bell.TRIGGER_KINDS and not is_quiet:
            self._polls.run_on_all_nodes(self.recheck)
            for callback in self._callbacks:
                callback()

    async def mark_read(self, agent: str, entries: Collection[int]) -> None:
        await self._store.write(bell.mark_read, agent, entries)
        await self._store.write(service_notifications.mark_read, agent, entries)
        self._polls.run_on_all_nodes(self.recheck)

    async def find_mentions(self, author: str, note: str) -> Mentions:
        if not (self._is_enabled and has_mentions(note)):
            return Mentions({}, [])
        people = {
            account.name: account.display_name
            for account in await self._store.read(accounts.list_agents)
            if account.name != author and account.role is not Role.BOT
        }
        teams = [
            (team.name, self._teams.members(team.id).intersection(people))
            for team in self._teams.by_id.values()
        ]
        return parse_mentions(note, people, teams)

    def build_mention_report(self, mentions: Mentions, case: Case) -> MentionReport | None:
        """Report which mentioned agents can see the conversation; None if there are no mentions."""
        report = MentionReport([], [], mentions.unresolved)
        for user in sorted(mentions.recipients):
            has_access = may_see(self._teams.viewer_for(user), case.team, case.assignee)
            (report.notified if has_access else report.no_access).append(user)
        return report if mentions.recipients or mentions.unresolved else None

    async def _send_changes(self) -> None:
        if not (sessions := list(self._sent_states)):
            return
        viewers = {session.user: session.viewer for session in sessions}
        states = await self._store.poll(_read_unread_states, viewers)
        for session in sessions:
            state = states[session.user]
            if session in self._sent_states and self._sent_states[session] != state:
                self._sent_states[session] = state
                session.push(notification_frame(len(state)))


def _read_unread_states(
    database: Database, viewers: Mapping[str, Viewer]
) -> dict[str, bell.UnreadState]:
    about_services = service_notifications.get_unread_states(database)
    return {
        user: state.union(about_services.get(user, ()))
        for user, state in bell.get_unread_states(database, viewers).items()
    }
