"""Reads mbox files as one mailbox. A mail with attachments is parsed again when they are stored."""

from collections.abc import Callable, Iterable, Iterator, Sequence
from pathlib import Path

from msgspec.structs import replace

from zmqchat.config import Config
from zmqchat.features.email.answers import imported, reply_keys, sent_mails
from zmqchat.features.email.intake import shared_links
from zmqchat.features.email.intake.content import hash_logo, is_logo
from zmqchat.features.email.intake.storing import shorten
from zmqchat.features.email.reading.headers import read_date_ms
from zmqchat.features.email.reading.limits import describe_problem
from zmqchat.features.email.reading.mail import Mail, MailKind
from zmqchat.features.email.reading.mime import Part, read_head
from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.errors import BadImport
from zmqchat.features.importing.format.report import Caution, ImportReport, Skip
from zmqchat.features.importing.format.source import History, Known, Progress, Source
from zmqchat.features.importing.sources.mbox import files, folders
from zmqchat.features.importing.sources.mbox.filing import MailFiler
from zmqchat.features.importing.sources.mbox.folders import MailFolder
from zmqchat.features.importing.sources.mbox.history import MailHistory
from zmqchat.features.importing.sources.mbox.index import IndexedMail, MailIndex
from zmqchat.features.importing.sources.mbox.parser import BlockingMailParser
from zmqchat.features.importing.sources.mbox.shop import MailboxOwner, find_groups, parse_addresses
from zmqchat.features.importing.sources.mbox.unanswered import UnansweredThreads
from zmqchat.store.channels import receipts
from zmqchat.store.db.transactions import Transactions

_FIRST_MS = 631_152_000_000  # 1990
_MAX_AHEAD_MS = 600_000  # of the sender's clock
_NO_ANSWERS = "no answers found; include the sent mail, and name the addresses that sent it"
_REMOVED_ATTACHMENT = b"\nX-Mozilla-Altered: Attachment"  # detached or deleted in Thunderbird
_SKIPPED = {
    MailFolder.DRAFTS: Skip.UNSENT,
    MailFolder.SPAM: Skip.AUTOMATIC,
    MailFolder.TRASH: Skip.EMPTY,
}


class MboxSource(Source):
    """``paths`` are files or folders. ``addresses`` are the shop's; by default they are guessed."""

    identity = "mbox"
    _owner: MailboxOwner  # set by `scan` if there is any mail

    def __init__(
        self,
        paths: Sequence[Path],
        config: Config,
        transactions: Transactions,
        *,
        addresses: Sequence[str] = (),
    ) -> None:
        self._addresses = parse_addresses(addresses)
        self._given_paths = paths
        self._paths = files.list_files(paths)
        self._config = config
        self._database = transactions.database
        self._started_ms = transactions.now_ms()
        self._report = ImportReport()
        self._parser = BlockingMailParser(config, find_groups(config, self._addresses))
        self._index = MailIndex()
        self._with_links: set[str] = set()  # the identities of mails that may quote a sign-in link
        self._opened: Mail | None = None  # the mail whose attachments are being stored

    def scan(self, report: ImportReport, progress: Progress) -> int:
        self._report, index = report, self._index
        sizes = [path.stat().st_size for path in self._paths]
        done, total = 0, sum(sizes)

        def on_position(position: int) -> None:
            progress(done + position, total)

        for path_index, size in enumerate(sizes):
            self._scan_file(path_index, on_position)
            done += size
        for omitted in files.list_omitted(self._given_paths, set(self._paths)):
            report.skip(Skip.UNSUPPORTED, omitted)
        for draft in index.remove_drafts():
            report.skip(Skip.UNSENT, draft.place)
            self._with_links.discard(draft.mail.identity)
        if not index.count:
            return 0
        self._owner = MailboxOwner(index, self._config, self._addresses, report)
        filer = MailFiler(index, self._owner.addresses, report)
        for row in index.list_by_time():
            filer.file(row)
            progress(total, total)
        customers = sum(1 for _ in index.list_customers())
        if not filer.has_answers and not report.known_messages:
            report.warn(Caution.INCOMPLETE, _NO_ANSWERS, customers)
        return customers

    def _scan_file(self, path_index: int, on_position: Callable[[int], None]) -> None:
        path = self._paths[path_index]
        names = folders.list_names(path)
        name = path.parent.name if path.name == "mbox" else path.name
        for number, span in enumerate(files.find_mails(path, on_position), 1):
            raw, place = files.read_mail(path, span), f"{name}, e-mail {number}"
            head = read_head(raw)
            if (folder := folders.find_folder(names, head)) in _SKIPPED:
                self._report.skip(_SKIPPED[folder], place)
                # Sending deletes a draft, so the copy of a deleted one may be real.
                if folder is MailFolder.DRAFTS and not folders.is_deleted(head):
                    self._index.add_draft(self._parser.parse(raw, span.size).identity)
                continue
            if folders.is_partial(head):
                self._report.warn(Caution.INCOMPLETE, f"{place}: only partly downloaded")
            self._report.skip(Skip.FILE_UNAVAILABLE, place, raw.count(_REMOVED_ATTACHMENT))
            mail = self._parser.parse(raw, span.size)
            if self._accept(mail, place) and (at_ms := self._find_time(mail, head, span, place)):
                one = IndexedMail(_strip(mail), at_ms, place, path_index, span, _list_files(mail))
                # A redirected mail, or one that was moved there, has another person's From.
                is_sent = folder is MailFolder.SENT and not head.has("resent-from", "delivered-to")
                self._index.add(one, is_sent=is_sent)
                if shared_links.may_quote_link(mail):
                    self._with_links.add(mail.identity)

    def _accept(self, mail: Mail, place: str) -> bool:
        is_spam = mail.is_spam and mail.kind is not MailKind.REPLY
        if mail.kind.is_automatic or mail.is_team_mail or is_spam:
            self._report.skip(Skip.AUTOMATIC, place)
        elif mail.problem and mail.sender is None:
            self._report.skip(Skip.INVALID, f"{place}: {describe_problem(mail.problem)}")
        elif self._has_passed_through(mail):
            self._report.known_messages += 1
        else:
            if mail.problem:
                self._report.warn(Caution.INCOMPLETE, f"{place}: {describe_problem(mail.problem)}")
            return True
        return False

    def _has_passed_through(self, mail: Mail) -> bool:
        """Whether a mailbox of this installation has received or sent a mail."""
        database = self._database
        if receipts.has_key(database, mail.identity):
            return True
        sent = sent_mails.find_for(database, mail)
        if sent is None or not sent_mails.is_own(sent, mail):
            return False
        # Its own reference is next to last. A reply from a mail program only repeats it.
        is_marked = reply_keys.to_reference(sent.key, sent.sender) in mail.references[-2:-1]
        return is_marked or sent.key in reply_keys.find_keys([mail.message_id])

    def _find_time(self, mail: Mail, head: Part, span: files.MailSpan, place: str) -> int | None:
        """Prefer the sender's time, since moving a mail to another server can change the others."""
        now_ms = self._started_ms
        received = read_date_ms(head.get("received").rpartition(";")[2].strip()) or 0
        latest_ms = received if _FIRST_MS < received < now_ms else now_ms
        if mail.date_ms and _FIRST_MS < mail.date_ms <= latest_ms + _MAX_AHEAD_MS:
            return mail.date_ms
        for at_ms in (received, read_date_ms(span.date)):
            if at_ms and _FIRST_MS < at_ms <= now_ms:
                self._report.warn(Caution.TIME_CHANGED, place)
                return at_ms
        self._report.skip(Skip.INVALID, f"{place}: no valid date")
        return None

    def histories(self, known: Known) -> Iterator[History]:  # noqa: ARG002 - all is parsed already
        if not self._index.count:
            return
        database, index, owner, report = self._database, self._index, self._owner, self._report
        unanswered = UnansweredThreads(database, index, owner.addresses, report, self._started_ms)
        for customer in index.list_customers():
            unclaimed = imported.find_unclaimed(database, owner.channel, customer)
            channel = unclaimed.channel if unclaimed else owner.channel
            waiting = unanswered.find_waiting(channel, customer)
            yield MailHistory(index, owner, customer, waiting, report).make(channel)

    def open_file(self, file: records.File, max_bytes: int) -> Iterable[bytes]:
        identity, _, number = file.id.split()
        if self._opened is None or self._opened.identity != identity:
            self._opened, one = None, self._index.get(self._index.find_row(identity))
            raw = files.read_mail(self._paths[one.path_index], one.span)
            mail = self._parser.parse(raw, one.span.size)
            if mail.identity != identity:
                raise BadImport("the file has changed during the import; try again", file=one.place)
            self._opened = replace(mail, original=b"")
        return [self._opened.attachments[int(number)].content[: max_bytes + 1]]

    def finish(
        self,
        transactions: Transactions,
        find_customer: Callable[[str], str | None],  # noqa: ARG002
    ) -> None:
        for row in map(self._index.find_row, self._with_links):
            shared_links.revoke(transactions, self._index.get(row).mail, self._owner.addresses)

    def close(self) -> None:
        self._parser.close()
        self._index.close()


def _strip(mail: Mail) -> Mail:
    body, folded = shorten(mail.body), shorten(mail.folded)
    return replace(mail, attachments=(), original=b"", markup=None, body=body, folded=folded)


def _list_files(mail: Mail) -> list[tuple[records.File, str]]:
    found = []
    for number, one in enumerate(mail.attachments):
        key = f"{mail.identity} file {number}"
        file = records.File(id=key, name=one.name, type=one.mime, bytes=len(one.content))
        found.append((file, hash_logo(one) if is_logo(one, mail) else ""))
    return found
