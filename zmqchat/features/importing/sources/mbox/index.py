"""The parsed mails of all files, without their attachments, in a temporary database."""

from collections.abc import Iterable, Iterator
from typing import Any, NamedTuple

import msgspec

from zmqchat.features.email.intake.rules import list_recipients
from zmqchat.features.email.reading.mail import Mail
from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.spool import open_scratch_database
from zmqchat.features.importing.sources.mbox.files import MailSpan

_SCHEMA = """
    CREATE TABLE mail (id INTEGER PRIMARY KEY, identity UNIQUE, message_id, at, record);
    CREATE INDEX mail_id ON mail (message_id, at, identity);
    CREATE TABLE draft (identity);
    CREATE TABLE party (mail, address, role, sender);
    CREATE INDEX party_address ON party (address, role);
    CREATE TABLE filed (mail UNIQUE, customer, thread, at, is_note, has_new_subject);
    CREATE INDEX filed_order ON filed (customer, is_note, thread, at);
    CREATE TABLE clue (customer, clue, mail, PRIMARY KEY (customer, clue)) WITHOUT ROWID
"""


class IndexedMail(msgspec.Struct):
    """A mail, and where to read its attachments."""

    mail: Mail
    at_ms: int
    place: str  # for the report
    path_index: int
    span: MailSpan
    files: list[tuple[records.File, str]]  # each with its hash if it is a logo


class Filing(NamedTuple):
    """Where a mail belongs."""

    row: int
    customer: str  # the address; "" if the mail is skipped
    thread: int = 0  # the row of its first mail
    at_ms: int = 0
    is_note: bool = False
    has_new_subject: bool = False


class MailIndex:
    """Holds any number of mails in bounded memory."""

    def __init__(self) -> None:
        self._scratch = open_scratch_database()
        self._run = self._scratch.execute
        self._decode = msgspec.msgpack.Decoder(IndexedMail).decode
        self.count = 0
        for statement in _SCHEMA.split(";"):
            self._run(statement)

    def add(self, one: IndexedMail, *, is_sent: bool) -> None:
        """Add a mail, unless another folder had it too."""
        mail = one.mail
        values = (mail.identity, mail.message_id or None, one.at_ms, msgspec.msgpack.encode(one))
        self.count += self._run(
            "INSERT OR IGNORE INTO mail VALUES (NULL, ?, ?, ?, ?)", values
        ).rowcount
        row, sender = self.find_row(mail.identity), mail.sender.address if mail.sender else ""
        parties = [(sender, "sent" if is_sent else "from")] if sender else []
        parties += [(address, "to") for address in list_recipients(mail)]
        parties += [(address, "delivered") for address in mail.delivered_to[:1]]
        for party in parties:
            self._run("INSERT INTO party VALUES (?, ?, ?, ?)", (row, *party, sender))

    def add_draft(self, identity: str) -> None:
        self._run("INSERT INTO draft VALUES (?)", (identity,))

    def remove_drafts(self) -> Iterator[IndexedMail]:
        """Remove unmarked copies of drafts, as in Gmail's All Mail, and yield them."""
        query = """
            SELECT id FROM mail WHERE identity IN draft
            AND id NOT IN (SELECT mail FROM party WHERE role IN ('sent', 'delivered'))"""
        for row in list(self._select(query)):
            yield self.get(row)
            self.count -= self._run("DELETE FROM mail WHERE id = ?", (row,)).rowcount
        self._run("DELETE FROM party WHERE mail NOT IN (SELECT id FROM mail)")

    def get(self, row: int) -> IndexedMail:
        return self._decode(next(self._select("SELECT record FROM mail WHERE id = ?", row)))

    def find_row(self, identity: str) -> int:
        return int(next(self._select("SELECT id FROM mail WHERE identity = ?", identity)))

    def find_by_message_id(self, ids: Iterable[str]) -> int | None:
        query = "SELECT id FROM mail WHERE message_id = ? ORDER BY at, identity LIMIT 1"
        return next((row for one in ids for row in self._select(query, one)), None)

    def list_by_time(self) -> Iterator[int]:
        return self._select("SELECT id FROM mail ORDER BY at, identity")

    def rank_addresses(self) -> Iterator[tuple[str, int, int, int]]:
        """Yield each address with its numbers of mails, of deliveries, and of senders to it."""
        return self._run("""
            SELECT address, COUNT(DISTINCT mail), SUM(role = 'delivered'),
                COUNT(DISTINCT CASE role WHEN 'to' THEN sender END)
            FROM party GROUP BY 1 ORDER BY 2 DESC, 3 DESC, 4 DESC, 1""")

    def list_senders_of_sent_mail(self) -> Iterator[str]:
        return self._select("SELECT DISTINCT address FROM party WHERE role = 'sent' ORDER BY 1")

    def has_written(self, address: str) -> bool:
        return any(self._select("SELECT 1 FROM party WHERE address = ? AND role = 'from'", address))

    def file(self, filing: Filing, clues: Iterable[str] = ()) -> None:
        """Record a decision. By the ``clues``, later mails of the customer find its thread."""
        self._run("REPLACE INTO filed VALUES (?, ?, ?, ?, ?, ?)", filing)
        for clue in clues:
            self._run("REPLACE INTO clue VALUES (?, ?, ?)", (filing.customer, clue, filing.row))

    def find_filing(self, row: int | None) -> Filing | None:
        return next(self._select_filings("mail = ?", row), None)

    def find_by_clue(self, customer: str, clues: Iterable[str]) -> Filing | None:
        query = "SELECT mail FROM clue WHERE customer = ? AND clue = ?"
        rows = (row for clue in clues for row in self._select(query, customer, clue))
        return self.find_filing(next(rows, None))

    def list_customers(self) -> Iterator[str]:
        return self._select("SELECT DISTINCT customer FROM filed WHERE customer > '' ORDER BY 1")

    def list_threads(self, customer: str) -> Iterator[tuple[int, int, int]]:
        """Yield each thread with its first and last time, oldest first."""
        query = """
            SELECT thread, MIN(at), MAX(at) FROM filed WHERE customer = ? AND is_note = 0
            GROUP BY 1 ORDER BY 2, MIN(rowid)"""
        return self._run(query, (customer,))

    def list_thread(self, customer: str, thread: int) -> Iterator[Filing]:
        return self._select_filings("customer = ? AND is_note = 0 AND thread = ?", customer, thread)

    def list_notes(self, customer: str) -> Iterator[Filing]:
        return self._select_filings("customer = ? AND is_note = 1", customer)

    def close(self) -> None:
        self._scratch.close()

    def _select(self, query: str, *values: object) -> Iterator[Any]:
        return (row[0] for row in self._run(query, values))

    def _select_filings(self, where: str, *values: object) -> Iterator[Filing]:
        query = f"SELECT * FROM filed WHERE {where} ORDER BY at, rowid"  # noqa: S608
        return (Filing(*row) for row in self._run(query, values))
