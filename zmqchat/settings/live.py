"""The current settings of a running node."""

import asyncio
import contextlib
import logging
from collections.abc import Callable

from zmqchat.config import Config, Webhook
from zmqchat.config.cards import CardId
from zmqchat.config.targets import DeadlineRules
from zmqchat.errors import StoreUnavailable
from zmqchat.settings import rotation
from zmqchat.settings.mail_accounts import MailAccount
from zmqchat.settings.merging import MergedSettings, SettingsSources, decode_values
from zmqchat.settings.teams import TeamDirectory
from zmqchat.store.accounts import teams
from zmqchat.store.accounts.staff_cache import StaffCache
from zmqchat.store.database import Store
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.read_order import Urgency, reading_as
from zmqchat.store.db.records import AccountRecord
from zmqchat.store.settings import past_rules, stored_settings
from zmqchat.store.settings.stored_settings import StoredSettings
from zmqchat.tasks import PeriodicTask

log = logging.getLogger(__name__)

RELOAD_JOB = "reload the settings"
POLL_INTERVAL_S = 3.0  # polling picks up CLI changes and changes whose mesh frame was lost
RULES_CHECK_JOB = "check the recorded targets"
RULES_CHECK_INTERVAL_S = 60.0


class LiveSettings:
    """The configuration and secrets in effect.

    The ``announce`` callback asks the other nodes to reload their settings.
    """

    def __init__(
        self, sources: SettingsSources, store: Store, announce: Callable[[], object]
    ) -> None:
        self.sources = sources
        self.file_config = sources.file_config
        self._store = store
        self._announce = announce
        self._stored = StoredSettings({}, {})
        self._staff = StaffCache()
        self._callbacks: list[Callable[[], object]] = []
        self._reload_lock = asyncio.Lock()  # an older read must not replace a newer one
        self._record_lock = asyncio.Lock()  # separate, since connecting agents wait for the other
        self._recorded_rules: object = None
        self._started_reads = 0
        self._applied_read = 0  # the number of the last read that succeeded
        self._teams_in_use: frozenset[str] = frozenset()
        self.merged = MergedSettings(sources, self._stored)
        self.teams = TeamDirectory()
        self.reload_task = PeriodicTask(RELOAD_JOB, self.refresh, lambda: POLL_INTERVAL_S)

    @property
    def config(self) -> Config:
        return self.merged.config

    @property
    def stored_cards(self) -> dict[CardId, stored_settings.CardRow]:
        return self._stored.cards

    @property
    def site_secrets(self) -> dict[str, bytes]:
        """Site secrets, keyed by site name."""
        return self.merged.site_secrets

    @property
    def webhooks(self) -> dict[str, Webhook]:
        """Webhooks keyed by their id in the settings, including those that have no secret yet."""
        return self.merged.webhooks

    @property
    def webhook_secrets(self) -> dict[str, bytes]:
        """Webhook secrets, keyed by URL."""
        return self.merged.webhook_secrets

    @property
    def mail_password(self) -> str | None:
        return self.merged.mail_password

    def webhook(self, item_id: str) -> Webhook | None:
        return self.webhooks.get(item_id)

    def is_locked(self, section: str, item_id: str, path: str) -> bool:
        """Whether nodes.yaml sets this value."""
        card = self.merged.cards.get(CardId(section, item_id))
        return card is not None and path in card.locked

    @property
    def team_names(self) -> dict[str, str]:
        """The names by id, including those of teams that an admin has deleted."""
        deleted = {
            card.item_id: str((decode_values(row) or {}).get("name", card.item_id))
            for card, row in self._stored.cards.items()
            if card.section == stored_settings.DELETED_TEAM
        }
        return deleted | {team.id: team.name for team in self.config.teams}

    def on_change(self, callback: Callable[[], object]) -> None:
        """Call a function after each change, in the event loop."""
        self._callbacks.append(callback)

    async def propagate_change(self) -> None:
        """Apply a committed change on this node, and notify the other nodes."""
        self._announce()
        await self.refresh()

    async def refresh(self) -> None:
        """Reload, and record new targets and opening hours for the statistics."""
        await self.reload()
        async with self._record_lock:
            inputs = DeadlineRules(self.config).inputs
            if inputs != self._recorded_rules:
                with contextlib.suppress(StoreUnavailable):  # the next poll tries again
                    await self._store.write(past_rules.record, self.config)
                    self._recorded_rules = inputs

    def rules_check_task(self, is_responsible: Callable[[], bool]) -> PeriodicTask:
        """Return the task that ends the recorded rules of a node with another nodes.yaml.

        Only one node may be responsible; otherwise nodes that disagree would add rows forever.
        """

        async def check() -> None:
            if is_responsible() and not await self._store.read(past_rules.is_newest, self.config):
                self._recorded_rules = None
                await self.refresh()

        return PeriodicTask(RULES_CHECK_JOB, check, lambda: RULES_CHECK_INTERVAL_S)

    async def store_refresh_token(self, account: MailAccount, token: str) -> None:
        """Store a rotated token. Nodes load it with their next poll, without `on_change`."""
        await self._store.write(rotation.store_refresh_token, self.sources, account, token)

    async def reload(self, *, is_staff_stale: bool = False) -> None:
        """Apply all changes that were committed before this call. Waiting calls share a read."""
        if self.file_config.auth.mode == "open":
            return
        needed_read = self._started_reads + 1  # a running read may have missed a change
        async with self._reload_lock:
            if self._applied_read >= needed_read and not is_staff_stale:
                return
            self._started_reads += 1
            with reading_as(Urgency.CHAT):  # agents who connect wait for this lock
                teams_in_use, stored, staff = await self._store.read(
                    self._read_snapshot, is_staff_stale=is_staff_stale
                )
            is_changed = stored != self._stored and self._apply(stored)
            # The cache returns the same object only while accounts and settings are unchanged.
            if staff is not self.teams.staff or teams_in_use != self._teams_in_use:
                self.teams.update(self.config, staff, teams_in_use)
            self._teams_in_use = teams_in_use
            self._applied_read = self._started_reads
            if is_changed:
                self._run_callbacks()

    async def reload_if_stale(self, account: AccountRecord) -> None:
        """Reload if the agent's account has changed, so that requests use current permissions."""
        cached = self.teams.staff.get(account.name)
        if cached is None or cached.changed_at_ms != account.changed_at_ms:
            await self.reload(is_staff_stale=True)

    def _read_snapshot(
        self, database: Database, *, is_staff_stale: bool
    ) -> tuple[frozenset[str], StoredSettings, dict[str, teams.StaffMember]]:
        # Read the teams in use first; otherwise a concurrently created team could appear deleted.
        teams_in_use, stored = teams.read_teams_in_use(database), stored_settings.read(database)
        is_stale = is_staff_stale or stored != self._stored  # deleting a team changes no account
        staff = self._staff.read(database, self._store.clock, is_stale=is_stale)
        return teams_in_use, stored, staff

    def _apply(self, stored: StoredSettings) -> bool:
        """Return whether anything other than a rotated refresh token has changed."""
        known_problems, before = self.merged.problems, self._without_refresh_tokens()
        self._stored, self.merged = stored, MergedSettings(self.sources, stored)
        for problem in self.merged.problems:
            if problem not in known_problems:
                log.warning("cannot use a stored setting: %s", problem)
        return before != self._without_refresh_tokens()

    def _without_refresh_tokens(self) -> object:
        return self._stored.cards, self._stored.secrets | {
            str(card.id): card.section.secret_id(card)
            for card in self.merged.cards.values()
            if card.section.secret_id
        }

    def _run_callbacks(self) -> None:
        for callback in self._callbacks:
            try:
                callback()
            except Exception:  # the other components must still get the change
                log.exception("cannot apply the changed settings")
