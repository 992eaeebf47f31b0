"""An import's report and progress as text for a terminal."""

from collections.abc import Iterator, Mapping

from zmqchat.features.importing.format.report import (
    DESCRIPTIONS,
    Caution,
    ImportFinding,
    ImportReport,
)

_WIDTH = 11


def describe_progress(report: ImportReport) -> str:
    done, total = report.done, report.total
    if report.phase == "scanning":
        return "reading the source: " + (f"{min(done / total, 1):.0%}" if total else f"{done:,}")
    customers = f"{done:,} of {total:,}" if total else f"{done:,}"
    return f"customers: {customers}; new messages: {report.added.messages:,}"


def describe_report(report: ImportReport) -> Iterator[str]:
    if added := list(_describe_added(report)):
        yield "Would import:" if report.dry_run else "Imported:"
        yield from added
    else:
        yield "Nothing new to import."
    if report.known_messages:
        yield f"Messages that were imported before: {report.known_messages:,}"
    yield from _describe_findings("Would skip:" if report.dry_run else "Skipped:", report.skipped)
    yield from _describe_findings("Warnings:", report.warnings)
    if report.warnings.keys() & {Caution.RETENTION, Caution.FILE_RETENTION}:
        yield "To retain the old data, extend the retention periods under Settings > Data."


def _describe_added(report: ImportReport) -> Iterator[str]:
    added, first, last = report.added, report.first_time, report.last_time
    period = f", from {first[:10]} to {last[:10]}" if first and last else ""
    size = f", {added.file_bytes / 1e6:,.1f} MB" if added.file_bytes >= 100_000 else ""
    rows = (
        (added.customers, "customer", "customers", ""),
        (added.site_users, "site user", "site users", ", with the history in their own chat"),
        (added.linked, "site user", "site users", ", with a linked history that only agents see"),
        (added.topics, "conversation", "conversations", f", {added.open:,} open"),
        (added.messages, "message", "messages", period),
        (added.files, "file", "files", size),
        (added.notes, "note", "notes", ""),
        (added.ratings, "rating", "ratings", ""),
        (added.agents, "agent", "agents", ", disabled until invited"),
        (added.labels, "label", "labels", ""),
        (added.replies, "saved reply", "saved replies", ""),
    )
    for count, singular, plural, detail in rows:
        if count:
            yield f"{count:{_WIDTH},} {singular if count == 1 else plural}{detail}"


def _describe_findings(heading: str, findings: Mapping[str, ImportFinding]) -> Iterator[str]:
    if findings:
        yield heading
    for reason, finding in findings.items():
        yield f"  {DESCRIPTIONS[reason]}: {finding.count:,}"
        yield from (f"    {example}" for example in finding.examples)
