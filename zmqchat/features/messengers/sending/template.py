"""The approved template, which asks a customer to write again after the reply window has closed.

It is an agent's interim message, and is stored together with a snooze.
"""

from zmqchat.errors import NotApplicable
from zmqchat.protocol.delivery import TEMPLATE_PREFIX, FailureReason
from zmqchat.store.cases import case_history, cases
from zmqchat.store.cases.case_events import Reopen, Snooze
from zmqchat.store.cases.case_rules import TEMPLATE_SNOOZE_MS
from zmqchat.store.cases.case_state import Author
from zmqchat.store.channels import addresses, allowance, templates
from zmqchat.store.database import Store
from zmqchat.store.db.records import Draft, Stored
from zmqchat.store.db.transactions import Transactions
from zmqchat.store.db.visibility import Viewer
from zmqchat.store.models import ConversationTable


def send(
    transactions: Transactions, store: Store, customer: str, by: Author, viewer: Viewer, desk: str
) -> tuple[Stored, list[cases.CaseUpdate]]:
    database = transactions.database
    with transactions.write() as now_ms:
        row = cases.lock(database, customer, viewer)
        draft = Draft(
            conversation=customer,
            author=by.account,
            by_desk=True,
            sender=desk,
            receiver=customer,
            agent=by.display_name,
            msg=_read_allowed_text(store, row, now_ms),
            client_id=f"{TEMPLATE_PREFIX}{row.last_seq}",
            is_interim=True,
        )
        updates = [cases.apply(transactions, now_ms, row, Reopen(by))] if row.is_done else []
        [stored] = store.append_in_transaction(now_ms, [draft])
        snooze = Snooze(by, until=now_ms + TEMPLATE_SNOOZE_MS, awaits_reply=True)
        updates.append(cases.apply_if_exists(transactions, now_ms, customer, snooze))
        return stored, [update for update in updates if update]


def _read_allowed_text(store: Store, row: ConversationTable, now_ms: int) -> str:
    database = store.transactions.database
    address = addresses.find_by_customer(database, row.customer)
    can = store.messengers.get(address.channel) if address else None
    if not (address and can and can.template):
        raise NotApplicable("no_template", "this customer's channel has no template")
    if address.is_blocked or case_history.read_state(database, row).is_blocked:
        raise NotApplicable("blocked", "the customer is blocked, or has blocked the shop")
    if allowance.get_allowance(can, address, now_ms).reason is not FailureReason.WINDOW_CLOSED:
        raise NotApplicable("window_open", "the reply window is open; send an answer instead")
    if templates.find_template_time(database, row.customer, now_ms):
        raise NotApplicable("template_sent", "the template was sent less than three days ago")
    return can.template
