"""Decides the state of a case after an import; no I/O."""

from zmqchat.features.importing.loading.rows import CaseRow


def is_done_afterwards(here: CaseRow, *, done: bool, follows: bool, has_new: bool) -> bool:
    """A case ``follows`` its source until it is changed here. Then new messages only open it."""
    return done if follows else bool(here.is_done) and (done or not has_new)


def append(case: CaseRow, last_seq: int) -> CaseRow:
    """Add messages that count as read, without hiding unread ones or silencing a real wait."""
    if last_seq == case.last_seq:
        return case
    customer_seq, desk_seq = case.customer_read_seq, case.desk_read_seq
    return case._replace(
        last_seq=last_seq,
        imported_seq=case.imported_seq if _waits_here(case) else last_seq,
        customer_read_seq=last_seq if customer_seq == case.last_seq else customer_seq,
        desk_read_seq=last_seq if desk_seq == case.last_seq else desk_seq,
    )


def merge(here: CaseRow, source: CaseRow, *, follows: bool, has_new: bool) -> CaseRow:
    """Combine the two states, without undoing what was done here."""
    if source.is_for_person and (follows or has_new):
        here = here._replace(is_for_person=True)
    if follows:
        return here._replace(
            is_done=source.is_done,
            is_urgent=source.is_urgent,
            waiting_since=source.waiting_since,
            assignee=source.assignee,
            team=source.team,
        )
    if not has_new or _waits_here(here):
        return here
    is_done = is_done_afterwards(here, done=source.is_done, follows=False, has_new=True)
    return here._replace(is_done=is_done, waiting_since=source.waiting_since)


def _waits_here(case: CaseRow) -> bool:
    return case.waiting_since is not None and case.last_seq > case.imported_seq
