"""Assigns each mail to a customer and a thread.

A mail becomes a message only for a customer who wrote or received it. What the shop exchanged with
others about a customer's mail becomes notes.
"""

from zmqchat.features.email.answers.own_addresses import OwnAddresses
from zmqchat.features.email.intake import rules, subjects
from zmqchat.features.email.reading import relays
from zmqchat.features.email.reading.automatic import REPLY_SUBJECT
from zmqchat.features.email.reading.mail import Mail, MailAddress, MailKind
from zmqchat.features.importing.format.report import Caution, ImportReport, Skip
from zmqchat.features.importing.sources.mbox.index import Filing, IndexedMail, MailIndex

_MAX_DEPTH = 20  # of replies in a row that are dated before the mail that they answer


def find_writer(mail: Mail, own: OwnAddresses) -> MailAddress | None:
    """Return the outside person who wrote a mail. The shop's mail may have any Reply-To."""
    is_ours = mail.sender is not None and mail.sender.address in own
    if is_ours and not any(one.address in own for one in mail.to):
        return None
    return rules.find_writer(mail, own)


class MailFiler:
    """Files the mails of an index; pass them oldest first."""

    def __init__(self, index: MailIndex, own: OwnAddresses, report: ImportReport) -> None:
        self._index = index
        self._own = own
        self._report = report
        self.has_answers = False

    def file(self, row: int, depth: int = 0) -> None:
        index = self._index
        if index.find_filing(row) is not None:
            return
        index.file(Filing(row, ""))  # ends a circle of references
        one = index.get(row)
        writer = find_writer(one.mail, self._own)
        if one.mail.is_generated and (writer is None or relays.is_no_reply(writer.address)):
            self._report.skip(Skip.AUTOMATIC, one.place)
            return
        parent_row = index.find_by_message_id(_list_ancestors(one.mail))
        if parent_row is not None and depth < _MAX_DEPTH:
            self.file(parent_row, depth + 1)
        parent = index.find_filing(parent_row)
        if parent and parent.customer and self._is_internal(one.mail, parent):
            self._report.warn(Caution.AS_NOTE, one.place)
            index.file(parent._replace(row=row, at_ms=max(one.at_ms, parent.at_ms), is_note=True))
        elif customer := self._find_customer(one.mail, parent):
            self._add_to_thread(row, one, customer, parent)
            self.has_answers = self.has_answers or writer is None
        else:
            self._report.skip(Skip.NO_CUSTOMER, one.place)

    def _is_internal(self, mail: Mail, parent: Filing) -> bool:
        """Whether a mail continues a customer's thread without them."""
        if (writer := find_writer(mail, self._own)) is None:
            return mail.sender is not None and not self._reaches_customer(mail, parent)
        if not parent.is_note or writer.address == parent.customer:
            return False
        note = self._index.get(parent.row).mail
        return any(
            one and one.address == writer.address for one in (note.sender, *note.to, *note.cc)
        )

    def _reaches_customer(self, mail: Mail, parent: Filing) -> bool:
        """Whether a mail goes to the parent's customer, or to the Reply-To that they chose."""
        addresses, earlier = {parent.customer}, self._index.get(parent.row).mail
        if earlier.sender and earlier.sender.address == parent.customer:
            addresses |= {one.address for one in earlier.reply_to if one.address not in self._own}
        return not addresses.isdisjoint(rules.list_recipients(mail))

    def _find_customer(self, mail: Mail, parent: Filing | None) -> str:
        if writer := find_writer(mail, self._own):
            return writer.address
        if mail.sender is None:
            return ""
        recipients = [one for one in rules.list_recipients(mail) if one not in self._own]
        if parent and self._reaches_customer(mail, parent):
            return parent.customer
        if mail.kind is MailKind.FORWARD:  # such as to a supplier or an accountant
            return next(filter(self._index.has_written, recipients), "")
        return next(iter(recipients), "")

    def _add_to_thread(
        self, row: int, one: IndexedMail, customer: str, parent: Filing | None
    ) -> None:
        mail, index = one.mail, self._index
        ids = _list_ancestors(mail)
        subject = f"subject {subjects.strip_prefixes(mail.subject)}"  # no id contains a space
        before = parent if parent and parent.customer == customer else None
        is_reply = REPLY_SUBJECT.match(mail.subject)
        before = before or index.find_by_clue(customer, [*ids, subject] if is_reply else ids)
        is_new = before is None or subjects.strip_prefixes(mail.subject) not in (
            "",
            subjects.strip_prefixes(index.get(before.row).mail.subject),
        )
        # Customers reply to an old mail in order to ask something new.
        if before is None or (is_new and not is_reply and find_writer(mail, self._own)):
            filing = Filing(row, customer, row, one.at_ms)
        else:
            filing = Filing(row, customer, before.thread, max(one.at_ms, before.at_ms))
        index.file(filing._replace(has_new_subject=is_new), [*ids[:1], *ids[-1:], subject])


def _list_ancestors(mail: Mail) -> list[str]:
    """Return the ids of the earlier mails in a thread, nearest first."""
    ids = (*mail.in_reply_to, *reversed(mail.references))
    return [one for one in ids if one != mail.message_id]
