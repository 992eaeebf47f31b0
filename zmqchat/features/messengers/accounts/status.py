"""Describes an account for admins: its settings without the secrets, and whether it works."""

from collections.abc import Sequence

import msgspec
from peewee import fn

from zmqchat.features.messengers.accounts import causes
from zmqchat.features.messengers.accounts.saving import locked_fields
from zmqchat.features.messengers.interface.context import AccountProblem, MessengerContext
from zmqchat.settings.sections import Card
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.health import ServiceKind
from zmqchat.store.models import fetch_rows
from zmqchat.store.models.channels import ChannelAddressTable
from zmqchat.web.monitoring.health_report import Assessed, HealthReport, ServiceState

RESTORE_HOLD = AccountProblem("not contacted until the restore is confirmed", "restore_hold")
_SEVERITY: list[str] = list(ServiceState)


class MessengerAccount(msgspec.Struct, rename="camel", kw_only=True):
    """A messenger account. Times are in milliseconds since 1970.

    ``secrets`` names the secrets that are set, and ``locked`` what nodes.yaml sets. ``state`` is
    the worse one of receiving and sending. After ``fixBy``, the messenger starts to discard
    messages that were not received.
    """

    id: str
    kind: str
    channel: str
    name: str
    site: str | None
    team: str | None
    enabled: bool
    automatic: bool
    away_reply: bool
    values: dict[str, str]
    secrets: list[str]
    locked: list[str]
    in_file: bool
    hook_url: str
    last_message_at: int | None
    state: str = ServiceState.UNTESTED.value
    is_problem: bool = False
    problem: str = ""
    detail: str = ""
    failing_since: int | None = None
    fix_by: int | None = None
    queued: int = 0


def read_last_messages(database: Database, channels: Sequence[str]) -> dict[str, int | None]:
    table = ChannelAddressTable
    query = table.select(table.channel, fn.MAX(table.last_received_at)).group_by(table.channel)
    return dict(fetch_rows(database, query.where(table.channel.in_(channels))))


def describe(
    context: MessengerContext, card: Card, report: HealthReport, last_message_at: int | None
) -> MessengerAccount:
    config, kind, values = context.config, context.settings.kind, context.values
    account = MessengerAccount(
        id=config.id,
        kind=config.kind,
        channel=config.channel,
        name=config.name or "",
        site=config.site,
        team=config.team,
        enabled=config.enabled,
        automatic=context.is_automatic,
        away_reply=config.away_reply,
        values={one.name: values[one.name] for one in kind.fields if not one.is_secret},
        secrets=[one.name for one in kind.fields if one.is_secret and values[one.name]],
        locked=card.locked + locked_fields(kind, card),
        in_file=card.in_file,
        hook_url=context.hook_url,
        last_message_at=last_message_at or None,
    )
    sides = [one for one in report.services if one.service.card and one.service.card.id == card.id]
    _add_health(account, context, sides)
    if report.restore_hold:
        account.detail, account.problem = RESTORE_HOLD
    elif context.problem and config.enabled:
        account.state, account.is_problem = ServiceState.FAILING.value, True
        account.detail, account.problem = context.problem
    return account


def _add_health(
    account: MessengerAccount, context: MessengerContext, sides: Sequence[Assessed]
) -> None:
    keeps_ms = context.settings.kind.keeps_messages_s * 1000
    for assessed in sides:
        side = assessed.health
        account.state = max(account.state, side.state, key=_SEVERITY.index)
        account.is_problem |= side.is_problem
        account.queued += side.queued
        if side.state != ServiceState.FAILING:
            continue
        since_ms = context.now_ms() - int(side.failing_seconds * 1000)
        if account.problem in ("", "unavailable"):  # prefer the more specific problem
            account.detail, account.problem = causes.from_cause(side.cause, assessed.cause_code)
        if side.failed_at is None:  # its settings are invalid, since an unknown time
            continue
        account.failing_since = min(since_ms, account.failing_since or since_ms)
        if keeps_ms and (side.kind == ServiceKind.MESSENGER or context.problem):
            account.fix_by = account.fix_by or since_ms + keeps_ms
