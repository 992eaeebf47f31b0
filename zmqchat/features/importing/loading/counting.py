"""Adds stored parts to the report."""

from zmqchat.features.importing.format.report import Caution, Skip
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.importing.loading.numbering import Fate
from zmqchat.features.importing.loading.plan import Plan
from zmqchat.features.importing.loading.rows import Part
from zmqchat.features.importing.loading.staging import RATINGS, StagedHistory
from zmqchat.features.importing.loading.targets import Target, find_customer
from zmqchat.protocol.cases import NOTE
from zmqchat.protocol.client_events import iso_time

_DAY_MS = 24 * 3600 * 1000


def count_part(context: Context, plan: Plan, part: Part) -> None:
    added = context.report.added
    added.notes += sum(row.kind == NOTE for row, _ in part.entries)
    added.ratings += sum(row.kind in RATINGS for row, _ in part.entries)
    if part.messages:
        _count_messages(context, part)
        _count_files(context, part, plan.staged.history.place)
    if part.is_last:
        _count_customer(context, plan, part)


def count_left_out(context: Context, staged: StagedHistory, target: Target | None) -> None:
    """Count a history of which nothing is stored. An erased customer has no ``target``."""
    report, place = context.report, staged.history.place
    report.done += 1
    if target is None:
        remaining = find_customer(context, staged.name) if staged.history.user else None
        cause = ": an earlier import of this contact remains; erase it too" if remaining else ""
        report.skip(Skip.ERASED, place + cause)
    elif target.caution:
        report.known_messages += staged.omitted_messages
        report.warn(target.caution, place)


def _cutoff_ms(context: Context, days: int | None) -> int:
    return context.now_ms() - days * _DAY_MS if days else 0


def _count_messages(context: Context, part: Part) -> None:
    report, times = context.report, [message.row.create_time for message in part.messages]
    report.added.messages += len(times)
    first, last = iso_time(min(times)), iso_time(max(times))
    report.first_time = min(report.first_time or first, first)
    report.last_time = max(report.last_time or last, last)
    cutoff_ms = _cutoff_ms(context, context.config.retention.conversations_days)
    report.warn(Caution.RETENTION, count=sum(time_ms < cutoff_ms for time_ms in times))


def _count_files(context: Context, part: Part, place: str) -> None:
    report, cutoff_ms = context.report, _cutoff_ms(context, context.config.retention.files_days)
    for row, _, _, attachment in part.messages:
        if attachment and attachment.skip:
            report.skip(attachment.skip, place)
        elif attachment and attachment.file:
            report.added.files += 1
            report.added.file_bytes += attachment.file.bytes
            report.warn(Caution.FILE_RETENTION, count=int(row.create_time < cutoff_ms))


def _count_customer(context: Context, plan: Plan, part: Part) -> None:
    report, place, fates = context.report, plan.staged.history.place, plan.numbering.fates
    report.done += 1
    report.known_messages += fates.count(Fate.KNOWN) + fates.count(Fate.KNOWN_AS_NOTE)
    report.skip(Skip.NEWER_MESSAGES, place, fates.count(Fate.TOO_OLD) + plan.skipped_notes)
    report.skip(Skip.INVALID, f"{place} (repeated id)", fates.count(Fate.REPEATED))
    report.known_messages += plan.staged.omitted_messages
    target, before, after = plan.target, plan.target.case, part.after
    if target.caution:
        report.warn(target.caution, place)
    is_changed = after is not None and after != before
    if target.new_links or (target.user and is_changed):
        report.added.site_users += target.name == target.user
        report.added.linked += target.name != target.user
    if after is None or not is_changed:
        return
    report.added.customers += 1
    report.added.topics += plan.builder.count_new_topics()
    report.added.open += not after.is_done and (before is None or bool(before.is_done))
    if plan.target.is_renamed:
        report.warn(Caution.RENAMED, place)
    if after.team and all(team.id != after.team for team in context.config.teams):
        report.warn(Caution.UNKNOWN_TEAM, after.team)
