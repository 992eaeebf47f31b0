"""Stores whose turn it is. An open topic in which an agent has answered is a person's."""

from typing import Any

from zmqchat.store.migrations import id_ranges, read_now_ms, run_sql

_DAY_MS = 24 * 3600 * 1000
_COLUMNS = {
    "is_for_person": "BOOLEAN NOT NULL DEFAULT 0",
    "person_answered_at": "BIGINT NOT NULL DEFAULT 0",
    "bot": "VARCHAR(64)",
    "bot_until": "BIGINT",
}
_IS_PERSON = (
    "{0} NOT IN (conversation.customer, '') AND NOT EXISTS"
    " (SELECT 1 FROM user u WHERE u.name = {0} AND (u.is_bot OR u.role = 'bot'))"
)
_ANSWERS = (
    "FROM message m WHERE m.conversation_id = conversation.id AND NOT m.is_interim AND "
    + _IS_PERSON.format("m.author")
)
_CLOSINGS = (
    "FROM case_entry c WHERE c.conversation_id = conversation.id"
    " AND COALESCE(c.kind, '') IN ('done', 'block')"
)
_RECENT = "id BETWEEN ? AND ? AND (NOT is_done OR updated_at + 0 > ?)"
_SET_TIME = (
    "UPDATE conversation SET person_answered_at ="  # noqa: S608
    f" COALESCE((SELECT m.create_time {_ANSWERS} ORDER BY m.seq DESC LIMIT 1), 0) WHERE {_RECENT}"
)
_CLOSED_SEQ = f"COALESCE((SELECT MAX(c.seq + 0) {_CLOSINGS}), 0)"
_SET_TURN = (
    "UPDATE conversation SET is_for_person = 1 WHERE id BETWEEN ? AND ? AND NOT is_done AND ("  # noqa: S608
    # An agent has answered in the topic, or within the day before it.
    f"person_answered_at > 0 AND person_answered_at + {_DAY_MS} > COALESCE((SELECT q.create_time"
    f" FROM message q WHERE q.conversation_id = conversation.id AND q.seq > {_CLOSED_SEQ}"
    " ORDER BY q.seq LIMIT 1), 0)"
    # An agent has acted on it, or a bot has handed it over.
    " OR EXISTS (SELECT 1 FROM case_entry e WHERE e.conversation_id = conversation.id"
    f" AND e.id + 0 > COALESCE((SELECT MAX(c.id + 0) {_CLOSINGS}), 0) AND e.author != ''"
    " AND (COALESCE(e.kind, '') = 'wait' OR (COALESCE(e.kind, '') IN ('take', 'give', 'reopen')"
    f" OR e.reason = 'snoozed') AND {_IS_PERSON.format('e.author')}"
    f" OR COALESCE(e.kind, '') = 'give' AND {_IS_PERSON.format('e.given_to')}))"
    # The customer has asked for a person, and has had no answer.
    " OR person_asked_at > 0 AND (snoozed_at IS NOT NULL OR waiting_since <= person_asked_at))"
)


def up(migrator: Any, db: Any) -> None:  # noqa: ARG001 - the runner passes it
    present = {column.name for column in db.get_columns("conversation")}
    for name, definition in _COLUMNS.items():
        if name not in present:
            db.execute_sql(f"ALTER TABLE conversation ADD COLUMN {name} {definition}")
    recent_ms = read_now_ms(db) - _DAY_MS
    for first, last in id_ranges(db, "conversation"):
        run_sql(db, _SET_TIME, first, last, recent_ms)
        run_sql(db, _SET_TURN, first, last)
