"""Remembers which targets and opening hours were in force when, so that past figures stay.

Each node records the values that it applies, wherever they came from. The time at which a wait
ended selects its version, and the team that is stored with it selects the targets in that.

The version at time 0 covers everything before the first record. It follows the settings until a
wait has ended in that time, so the first imported history gets the values at its import.
"""

import bisect
import functools
from collections.abc import Callable

import msgspec

from zmqchat.config.schema import Config
from zmqchat.config.sections.auth import Auth
from zmqchat.config.sections.desk import AnswerTargets, DeskConfig, TeamTargets
from zmqchat.config.sections.sites import Site
from zmqchat.config.sections.support import Hours, Support
from zmqchat.config.sections.teams import TeamConfig
from zmqchat.config.targets import DeadlineRules, list_team_targets
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.models import EndedWaitTable, fetch_rows
from zmqchat.store.models.settings import PastRulesTable

RulesAt = Callable[[int], DeadlineRules]


class _Version(msgspec.Struct, omit_defaults=True):
    """All settings that `DeadlineRules` reads. This is stored, so a new field needs a default."""

    targets: AnswerTargets
    hours: Hours
    site_hours: dict[str, Hours]
    team_targets: dict[str, TeamTargets] = {}


def _encode(config: Config) -> str:
    sites = {site.name: site.hours for site in config.auth.sites}
    version = _Version(config.desk.targets, config.support.hours, sites, list_team_targets(config))
    return msgspec.json.encode(version, order="deterministic").decode()


def _decode(value: str) -> DeadlineRules:
    version = msgspec.json.decode(value, type=_Version)
    sites = [Site(name=name, hours=hours) for name, hours in version.site_hours.items()]
    desk, support = DeskConfig(targets=version.targets), Support(hours=version.hours)
    teams = [TeamConfig(team, team, targets=own) for team, own in version.team_targets.items()]
    config = Config(nodes=[], desk=desk, support=support, auth=Auth(sites=sites), teams=teams)
    return DeadlineRules(config)


def _read_versions(database: Database) -> list[tuple[int, str]]:
    table = PastRulesTable
    query = table.select(table.since, table.value).order_by(table.since, table.id)
    return fetch_rows(database, query)


def read(database: Database, current: DeadlineRules) -> RulesAt:
    """Return a function that gives the rules for a wait that ended at a time."""
    versions = _read_versions(database)
    if not versions:
        return lambda _: current
    changes, decode = [since for since, _ in versions[1:]], functools.cache(_decode)
    return lambda ms: decode(versions[bisect.bisect_left(changes, ms)][1])


def is_newest(database: Database, config: Config) -> bool:
    """Whether the newest version has these values."""
    return [value for _, value in _read_versions(database)[-1:]] == [_encode(config)]


def record(transactions: Transactions, config: Config) -> None:
    """Let these values apply from now on, unless they already do."""
    table, database, value = PastRulesTable, transactions.database, _encode(config)
    with transactions.serialized() as now_ms:
        versions = [version for version in _read_versions(database) if version[0] <= now_ms]
        if not versions:
            table.insert(since=0, value=value).execute(database)
        elif versions[-1][1] == value:
            return
        elif len(versions) > 1 and not _has_wait_until(database, versions[1][0]):
            table.update(value=value).where(table.since == 0).execute(database)
        table.insert(since=now_ms, value=value).execute(database)


def _has_wait_until(database: Database, last_ms: int) -> bool:
    return bool(EndedWaitTable.select().where(EndedWaitTable.ended_at <= last_ms).exists(database))
