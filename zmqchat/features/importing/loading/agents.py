"""Finds or creates the account of each outside agent. A new one is disabled and has no rights."""

import itertools
import re
from typing import NamedTuple

from zmqchat.features.importing.format.records import Account
from zmqchat.features.importing.format.report import Caution, Skip
from zmqchat.features.importing.loading import keys
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.importing.loading.profiles import display_name, valid_email
from zmqchat.features.importing.loading.targets import find_origin, select_cases
from zmqchat.protocol.client_events import Role
from zmqchat.protocol.names import MAX_NAME_CHARS, VISITOR_PREFIX, clean_name, name_key
from zmqchat.store.accounts import accounts
from zmqchat.store.cases.case_state import SYSTEM_AUTHOR
from zmqchat.store.db.erased_names import PSEUDONYM_CHARS
from zmqchat.store.models import UserTable
from zmqchat.store.models.imports import ImportOriginTable

MAX_AGENTS = 2000  # the texts of further ones count as the desk's
_PSEUDONYM = re.compile(f"erased-[0-9a-f]{{{PSEUDONYM_CHARS}}}")
_SUFFIX_CHARS = 6


class Agent(NamedTuple):
    """The author of answers and notes."""

    name: str
    display_name: str | None = None
    is_erased: bool = False


class Agents:
    """The team of the source, by outside name."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._desk = Agent(context.desk)
        self._found: dict[str, Agent] = {}
        self.refresh()

    def refresh(self) -> None:
        """Forget what was read, since a member may have been erased."""
        context = self._context
        staff = accounts.list_agents(context.database, disabled=True)
        self._emails = {user.name: user.email.lower() for user in staff}
        self._enabled = [user.name for user in staff if not user.disabled]
        self._taken = set(map(name_key, (context.desk, *self._emails)))
        self._found = {
            name: agent for name, agent in self._found.items() if agent.name in self._emails
        }
        self._found[""] = Agent(SYSTEM_AUTHOR.account) if context.source.is_archive else self._desk
        if context.source.keeps_names:
            self._found[context.desk] = self._desk

    def get(self, name: str, shown_as: str | None = None) -> Agent:
        return self._found.get(name) or self.add(Account(name=name, display_name=shown_as))

    def add(self, account: Account) -> Agent:
        if account.name not in self._found:
            if len(self._found) > MAX_AGENTS:
                self._context.report.skip(Skip.LIMIT, "agents")
                return self._desk
            self._found[account.name] = self._resolve(account)
        return self._found[account.name]

    def _resolve(self, account: Account) -> Agent:
        context, email = self._context, valid_email(account.email)
        if _PSEUDONYM.fullmatch(account.name):
            return Agent(account.name, is_erased=True)
        shown_as = display_name(context, account.display_name) or None
        origin_hash = context.keys.hex(f"agent {account.name}")
        if origin := find_origin(context.database, origin_hash):
            if origin.is_erased or context.is_erased(origin.name):
                return self._as_erased(origin.name)
            return Agent(origin.name, shown_as)
        existing = self._find_member(account.name, email.lower())
        if existing is None and self._was_erased(account.name, email):
            return self._as_erased(account.name)
        agent = Agent(existing or self._choose_name(account.name), shown_as)
        if not context.report.dry_run:
            self._store(agent, origin_hash, None if existing else account)
        if existing is None:
            context.report.added.agents += 1
            self._emails[agent.name] = email.lower()
            self._taken.add(name_key(agent.name))
        return agent

    def _as_erased(self, name: str) -> Agent:
        pseudonym = self._context.transactions.erased_names.pseudonym(name)
        return Agent(name if _PSEUDONYM.fullmatch(name) else pseudonym, is_erased=True)

    def _find_member(self, name: str, email: str) -> str | None:
        """Match by address; or by name, if the source has ours and the addresses don't differ."""
        own = self._emails.get(name) if self._context.source.keeps_names else None
        if own is not None and (own == email or not (own and email)):
            return name
        # In an archive, several agents may share an address.
        names = self._enabled if self._context.source.is_archive else self._emails
        return next((one for one in names if email and self._emails[one] == email), None)

    def _was_erased(self, name: str, email: str) -> bool:
        context = self._context
        if context.source.keeps_names and context.is_erased(name):
            return True
        return keys.find_erasure(context.transactions, email) is not None

    def _choose_name(self, wanted: str) -> str:
        # A site's token or a visitor could claim a name in the form of a customer's.
        base = clean_name(wanted.replace(":", "-")) or "agent"
        base = clean_name(f"agent-{base}") if base.startswith(VISITOR_PREFIX) else base
        stem = base[: MAX_NAME_CHARS - _SUFFIX_CHARS]
        numbered = (f"{stem}-{number}" for number in itertools.count(2))
        name = next(filter(self._is_free, itertools.chain([base], numbered)))
        if name != wanted and self._context.source.keeps_names:
            self._context.report.warn(Caution.RENAMED)
        return name

    def _is_free(self, name: str) -> bool:
        context = self._context
        return not (
            name_key(name) in self._taken
            or name in context.pending_names
            or accounts.find(context.database, name)
            or select_cases(context.database, [name])
            or context.is_erased(name)
        )

    def _store(self, agent: Agent, origin_hash: str, new: Account | None) -> None:
        context, database = self._context, self._context.database
        with context.turn(), context.transactions.serialized() as now_ms:
            ImportOriginTable.insert(
                origin_hash=origin_hash, name=agent.name, is_erased=False, case_version=0
            ).execute(database)
            if new is not None:
                UserTable.insert(
                    name=agent.name,
                    role=str(Role.AGENT),
                    display_name=agent.display_name or agent.name,
                    email=valid_email(new.email) or None,
                    is_bot=new.bot,
                    created_at=now_ms,
                    changed_at=now_ms,
                    disabled_at=now_ms,  # equal to ``created_at``: it was never enabled
                ).execute(database)
