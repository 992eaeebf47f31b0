"""Turns the filed mails of one customer into the records of an import."""

import bisect
from collections.abc import Iterator, Set
from typing import NamedTuple

from zmqchat.features.email.intake import rules
from zmqchat.features.email.intake.content import make_text
from zmqchat.features.email.intake.records import RepeatedPicture
from zmqchat.features.importing.format import records
from zmqchat.features.importing.format.records import from_ms
from zmqchat.features.importing.format.report import ImportReport, Skip
from zmqchat.features.importing.format.source import History, Placement
from zmqchat.features.importing.sources.mbox.filing import find_writer
from zmqchat.features.importing.sources.mbox.index import Filing, IndexedMail, MailIndex
from zmqchat.features.importing.sources.mbox.mail_rows import PlacedMail, store_mail
from zmqchat.features.importing.sources.mbox.shop import MailboxOwner
from zmqchat.protocol.customer_profile import is_email
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import clean_name
from zmqchat.store.channels.incoming import split_into_messages


class MailLayout(NamedTuple):
    """The messages that a mail becomes. Seqs are those of the source."""

    filing: Filing
    thread_seq: int
    first_seq: int
    logos: tuple[str, ...]  # the hashes of those that no earlier mail had


class MailHistory:
    """Only the layout is in memory; each text is read when it is needed."""

    def __init__(
        self,
        index: MailIndex,
        owner: MailboxOwner,
        customer: str,
        waiting: Set[int],
        report: ImportReport,
    ) -> None:
        self._index = index
        self._owner = owner
        self._customer = customer
        self._waiting = waiting  # the threads that stay open
        self._report = report
        self._name = ""
        self._topics: list[records.Topic] = []
        self._layouts: dict[int, MailLayout] = {}  # by the seq of the last message
        self._ends: dict[int, list[tuple[int, int]]] = {}  # each mail's time and seq, by thread
        self._logo_seqs: dict[str, int] = {}  # by hash
        self._lay_out()

    def _lay_out(self) -> None:
        index, seq, known_logos = self._index, 0, self._logo_seqs
        # Only the last topic can be open, and an answer goes to its thread.
        threads = sorted(
            index.list_threads(self._customer), key=lambda one: one[0] in self._waiting
        )
        for thread, start_ms, end_ms in threads:
            topic = records.Topic(
                id=index.get(thread).mail.identity,
                first_seq=seq + 1,
                started_at=from_ms(start_ms),
                ended_at=None if thread in self._waiting else from_ms(end_ms),
                team=self._team,
            )
            self._topics.append(topic)
            for filing in index.list_thread(self._customer, thread):
                one = index.get(filing.row)
                logos = dict.fromkeys(
                    logo for _, logo in one.files if logo and logo not in known_logos
                )
                known_logos.update((logo, at) for at, logo in enumerate(logos, seq + 1))
                layout = MailLayout(filing, topic.first_seq, seq + 1, tuple(logos))
                seq += len(_list_parts(one, layout))
                self._layouts[seq] = layout
                self._ends.setdefault(thread, []).append((filing.at_ms, seq))
                writer = find_writer(one.mail, self._owner.addresses)
                self._name = (writer and clean_name(writer.name)) or self._name

    @property
    def _team(self) -> str | None:
        return self._owner.mailbox.team if self._owner.mailbox else None

    def make(self, channel: str) -> History:
        customer, mailbox = self._customer, self._owner.mailbox
        return History(
            conversation=records.Conversation(
                conversation=customer, done=not self._waiting, team=self._team
            ),
            account=records.Account(name=customer, display_name=self._name or clean_name(customer)),
            details={"email": customer} if is_email(customer) else None,
            address=records.ChannelAddress(channel=channel, address=customer),
            channel_kind=EMAIL_CHANNEL,
            site=mailbox.site if mailbox else None,
            messages=self._read_messages(),
            entries=self._read_notes(),
            topics=self._topics,
            place=self._index.get(next(iter(self._ends))).place,
            store_extras=self._store_mails,
            count_extra_chars=self._count_mail_chars,
        )

    def _read_messages(self) -> Iterator[records.Message]:
        for layout in self._layouts.values():
            one = self._index.get(layout.filing.row)
            is_answer = find_writer(one.mail, self._owner.addresses) is None
            agent = clean_name(one.mail.sender.name) if is_answer and one.mail.sender else ""
            for seq, (key, part) in enumerate(_list_parts(one, layout), layout.first_seq):
                yield records.Message(
                    id=key,
                    seq=seq,
                    author="" if is_answer else self._customer,
                    agent=agent or None,
                    create_time=from_ms(layout.filing.at_ms),
                    msg=part if isinstance(part, str) else "",
                    file=None if isinstance(part, str) else part,
                    formatted=False,
                )

    def _read_notes(self) -> Iterator[records.Entry]:
        for filing in sorted(self._index.list_notes(self._customer), key=self._find_seq_before):
            one = self._index.get(filing.row)
            mail, names = one.mail, [f"[{file.name}]" for file, logo in one.files if not logo]
            self._report.skip(Skip.UNSUPPORTED, f"{one.place}: attachment of a note", len(names))
            sender = mail.sender.address if mail.sender else ""
            heading = f"[{sender} → {', '.join(rules.list_recipients(mail))}]"
            yield records.Entry(
                id=mail.identity,
                seq=self._find_seq_before(filing),
                create_time=from_ms(filing.at_ms),
                msg="\n\n".join((heading, *names, make_text(mail, has_new_subject=False))),
            )

    def _find_seq_before(self, note: Filing) -> int:
        ends = self._ends[note.thread]
        return ends[bisect.bisect(ends, note.at_ms, key=lambda end: end[0]) - 1][1]

    def _count_mail_chars(self, message: records.Message) -> int:
        if (layout := self._layouts.get(message.seq or 0)) is None:
            return 0
        mail = self._index.get(layout.filing.row).mail
        return len(mail.body) + len(mail.folded)

    def _store_mails(self, placement: Placement) -> None:
        for last in placement.messages:
            if layout := self._layouts.get(last.record.seq or 0):
                one = self._index.get(layout.filing.row)
                repeated = {
                    logo: RepeatedPicture(
                        placement.find_quoted(self._logo_seqs[logo], last.seq) or 0,
                        clean_name(placement.transactions.mask(file.name)),
                    )
                    for file, logo in one.files
                    if logo and logo not in layout.logos
                }
                placed = PlacedMail(
                    one.mail,
                    layout.filing.at_ms,
                    placement.find_seq(layout.thread_seq),
                    range(placement.find_seq(layout.first_seq), last.seq + 1),
                    layout.logos,
                    list(repeated.values()),
                )
                store_mail(placement, self._owner.addresses, placed)


def _list_parts(one: IndexedMail, layout: MailLayout) -> list[tuple[str, str | records.File]]:
    """Return the id and the content of each message, in the order of received mail."""
    text = make_text(one.mail, has_new_subject=layout.filing.has_new_subject).strip()
    pieces = list(split_into_messages(text)) or ["[no text]"]
    logos = {logo: file for file, logo in one.files}
    return [
        *((logos[logo].id, logos[logo]) for logo in layout.logos),
        *((f"{one.mail.identity} text {number}", piece) for number, piece in enumerate(pieces)),
        *((file.id, file) for file, logo in one.files if not logo),
    ]
