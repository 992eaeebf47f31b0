"""Erases the words above a forward, which became notes in another contact's conversation."""

from zmqchat.protocol.cases import NOTE, ClosingReason
from zmqchat.store.cases import references
from zmqchat.store.db.bulk import RowChange
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.declarations import FeatureData, PersonalData
from zmqchat.store.models import CaseEntryTable, fetch_rows
from zmqchat.store.models.desk import CaseReferenceTable
from zmqchat.store.person import Person, in_own_conversation


def _erase(transactions: Transactions, person: Person) -> int:
    """The notes have the author and the time of the redirection."""
    database, entry, row_count = transactions.database, CaseEntryTable, 0
    query = CaseReferenceTable.select(CaseReferenceTable.other, entry.author, entry.create_time)
    is_own = in_own_conversation(database, person, entry)
    query = query.join(entry).where(is_own, references.has_reason(ClosingReason.REDIRECTED))
    for other, author, at_ms in fetch_rows(database, query):
        where = (entry.conversation == other) & (entry.kind == NOTE)
        where &= (entry.author == author) & (entry.create_time == at_ms)
        row_count += RowChange(entry, where).apply_gradually(transactions)
    return row_count


# The export has these words in the received e-mail.
DATA = FeatureData(personal_data=[PersonalData("forwarding note", lambda *_: (), prepare=_erase)])
