"""Adds customers' messages, edits and deletions to their conversations, in an open transaction."""

import contextlib
import itertools
from collections.abc import Collection

from msgspec.structs import replace

from zmqchat.config import Config
from zmqchat.errors import Refused
from zmqchat.features.messengers.receiving import queries, replying
from zmqchat.features.messengers.receiving.queries import ReceivedRow
from zmqchat.features.messengers.receiving.records import Written
from zmqchat.features.messengers.sending import statuses
from zmqchat.protocol.cases import Route
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES, File
from zmqchat.store.channels.incoming import Incoming, split_into_messages
from zmqchat.store.database import Store
from zmqchat.store.db.records import Draft, Stored
from zmqchat.store.messages import edits
from zmqchat.store.messages.earlier_texts import get_message


class MessageAppender:
    """Collects new messages, and stores them together in `flush`. Their addresses are locked."""

    def __init__(self, store: Store, config: Config, now_ms: int) -> None:
        self.stored: list[Stored] = []
        self.edited: list[edits.EditResult] = []
        self.rows: dict[str, list[ReceivedRow]] = {}  # by message key
        self._store = store
        self._database = store.transactions.database
        self._config = config
        self._now_ms = now_ms
        self._pending: list[tuple[Written, list[Draft], bool]] = []  # and whether it is editable
        self._received: list[tuple[Written, Draft]] = []

    def load(self, message_keys: Collection[str]) -> None:
        self._remember(queries.find_received(self._database, message_keys))

    def add(self, customer: str, written: Written, *, may_create: bool = False) -> None:
        """With ``may_create``, an edit that has overtaken its message is stored in its place."""
        if written.is_change or written.quoted_id:
            self.flush()
        rows = self.rows.get(written.message_key)
        if not rows and not written.is_change:
            self._append(customer, written, written.text or "", self._find_quote(customer, written))
        elif not rows:
            if may_create and written.text:
                self._append(customer, written, written.text)
                self.flush()
        elif written.text is None:
            self._withdraw(rows)
        elif written.is_change:
            self._edit(rows, written, written.text)
        elif written.files:  # its edit has already brought the text
            self._append(customer, written, "")

    def flush(self) -> None:
        pending, self._pending = self._pending, []
        if not pending:
            return
        drafts = [draft for _, own, _ in pending for draft in own]
        stored = self._store.append_in_transaction(self._now_ms, drafts)
        self.stored += stored
        remaining, rows = iter(stored), []
        for written, own, is_editable in pending:
            seqs = [one.message.seq for one in itertools.islice(remaining, len(own))]
            place = (written.message_key, own[0].conversation, seqs[0], seqs[-1])
            changed_at = (written.sent_at_ms or self._now_ms) if written.is_change else 0
            rows.append(
                ReceivedRow(*place, is_editable, changed_at, written.outside_id, self._now_ms)
            )
        queries.add_received(self._database, rows)
        self._remember(rows)

    def reply(self) -> None:
        """Add the automatic replies. Call this last, when the reply windows are stored."""
        store, now_ms = self._store, self._now_ms
        if drafts := list(replying.make_replies(store, self._config, now_ms, self._received)):
            self.stored += store.append_in_transaction(now_ms, drafts)

    def _remember(self, rows: list[ReceivedRow]) -> None:
        for row in rows:
            self.rows.setdefault(row.key_hash, []).append(row)

    def _find_quote(self, customer: str, written: Written) -> int | None:
        if not written.quoted_id:
            return None
        quote = (self._database, customer, written.quoted_id)
        return statuses.find_seq(*quote) or queries.find_seq(*quote)

    def _is_routed_by_words(self, customer: str, written: Written) -> bool:
        """Every conversation on Telegram begins with /start, so the next message decides."""
        if written.source.team or not any(team.words for team in self._config.teams):
            return False
        if any(one.conversation == customer and not one.is_interim for _, one in self._received):
            return False
        return not queries.has_question_or_answer(self._database, customer)

    def _append(self, customer: str, written: Written, text: str, quote: int | None = None) -> None:
        source, texts, files = written.source, list(split_into_messages(text)), written.files
        has_caption = len(texts) <= 1 and bool(files) and isinstance(files[0], File)
        parts: list[str | File] = [*files] if has_caption else [*texts, *files] or ["[no text]"]
        incoming = Incoming(source.kind, written.key, customer, parts, source.team)
        drafts = incoming.to_drafts(self._config.support.account)
        drafts[0] = replace(
            drafts[0],
            msg=text if has_caption else drafts[0].msg,
            reply_to=quote,
            wants_person=written.wants_person,
            route=Route(language=written.user.language),
            is_interim=replying.is_greeted(self._store, written),
            is_first_question=self._is_routed_by_words(customer, written),
        )
        self._received.append((written, drafts[0]))
        is_editable = (has_caption or len(texts) == 1) and written.message_key not in self.rows
        self._pending.append((written, drafts, is_editable))

    def _withdraw(self, rows: list[ReceivedRow]) -> None:
        queries.mark_changed(self._database, rows[0].key_hash, self._now_ms)
        for row in rows:
            for seq in row.seqs:
                self._change(row.customer, seq, None)

    def _edit(self, rows: list[ReceivedRow], written: Written, text: str) -> None:
        """Replace the text or, if it is too late for that, add a message that quotes it."""
        last, at_ms = rows[-1], written.sent_at_ms or self._now_ms
        if at_ms < max(row.changed_at for row in rows):
            return
        queries.mark_changed(self._database, last.key_hash, at_ms)
        rows[-1] = last._replace(changed_at=at_ms)
        fits = len(text.encode()) <= MAX_MESSAGE_BYTES
        if last.is_editable and fits and self._change(last.customer, last.seq, text):
            return
        with contextlib.suppress(Refused):  # retention has deleted it
            shown, line = get_message(self._database, last.customer, last.seq), f"[Edited] {text}"
            if text and shown.msg != line and not shown.is_withdrawn:
                self._append(last.customer, written, line, rows[0].seq)

    def _change(self, customer: str, seq: int, text: str | None) -> bool:
        transactions, auto_assign = self._store.transactions, self._config.routing.auto_assign
        try:
            result = edits.change_received(
                transactions, self._now_ms, customer, seq, text, auto_assign=auto_assign
            )
        except Refused:
            return False
        self.edited.append(result)
        return True
