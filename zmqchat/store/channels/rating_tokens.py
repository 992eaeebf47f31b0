"""The claims of a token that rates one answer.

Every reader of a forwarded e-mail can decode them, so they name no customer and no conversation.
"""

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.cases import UNRATED_REASONS
from zmqchat.protocol.client_events import Message
from zmqchat.protocol.tokens import RATING_ROLE, UserToken
from zmqchat.store.accounts import accounts
from zmqchat.store.cases import case_history, cases, topics
from zmqchat.store.channels import routes
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.messages import conversations
from zmqchat.store.models import MessageTable

LIFETIME_S = 30 * 24 * 3600


def make_claims(answer: Message, now_ms: int) -> UserToken:
    now_s = now_ms // 1000
    return UserToken(answer.id, RATING_ROLE, "", now_s, now_s + LIFETIME_S)


def read_answer(database: Database, claims: UserToken) -> Message:
    """Return a token's answer. Raise `Refused`, without the cause, if it cannot be rated."""
    where = (MessageTable.id == int(claims.sub, 16)) & ~MessageTable.is_withdrawn
    for row in conversations.message_rows(database, where, MessageTable.seq):
        answer = row.to_message()
        if _can_be_rated(database, answer):
            return answer
    raise Refused(ErrorCode.FORBIDDEN, "this answer can no longer be rated")


def _can_be_rated(database: Database, answer: Message) -> bool:
    customer = answer.conversation
    row = topics.find_conversation(database, customer)
    if row is None or not row.is_done or topics.find_current_start(database, row) > answer.seq:
        return False
    account = accounts.find(database, customer)
    if account is not None and account.disabled:
        return False
    sent_by = routes.find_for_answers(database, customer, [answer.seq])
    if routes.filter_former(database, customer, sent_by.values()):
        return False
    closing = cases.find_rating_or_closing(database, customer)
    if closing is not None and closing.reason in UNRATED_REASONS:
        return False
    return case_history.find_any_answer(database, row, MessageTable.seq > answer.seq) is None
