"""The core's personal data and purge rules, in the order that `store.declarations` describes.

docs/operators/privacy.md lists the copies of texts and names, and
tests/features/privacy/test_copies.py searches the whole database for them.
"""

from zmqchat.features.privacy import (
    account_data,
    case_data,
    channel_data,
    log_data,
    message_data,
    notice_data,
)
from zmqchat.store.models import DeliveryStateTable, MessageEditTable, MessageTable

PERSONAL_DATA = (
    log_data.AUDIT,
    account_data.LOGIN,
    account_data.OPEN_DESK,
    account_data.SSO_SESSION,
    account_data.TOKEN,
    account_data.FACTOR,
    account_data.ALERT_PREFERENCE,
    account_data.DEVICE,
    log_data.READ_LOG_ENTRY,
    account_data.MEMBERSHIP,
    account_data.SETTING,
    account_data.PICTURE,
    message_data.FILE,
    message_data.SCHEDULED_MESSAGE,
    case_data.DELIVERY_STATE,
    message_data.MESSAGE,
    case_data.NOTIFICATION,
    case_data.EVENT,
    case_data.WAIT,
    case_data.TOPIC,
    case_data.CASE_ENTRY,
    notice_data.OBSTACLE,
    notice_data.CLAIM,
    channel_data.ROUTE,
    case_data.CONVERSATION,
    channel_data.ADDRESS,
    account_data.DETAILS,
    account_data.ACCOUNT,
)

PURGE_RULES = (
    message_data.OLD_FILES,  # before their messages, or one batch of messages could be huge
    message_data.OLD_MESSAGES,
    message_data.OLD_SCHEDULED_MESSAGES,
    case_data.OLD_TOPICS,
    case_data.OLD_CASE_ENTRIES,
    case_data.OLD_WAITS,
    case_data.OLD_WAIT_MARKS,
    case_data.OLD_EVENTS,
    case_data.OLD_NOTIFICATIONS,
    notice_data.OLD_CLAIMS,
    log_data.OLD_AUDIT_ENTRIES,
    account_data.OLD_DETAILS,
    account_data.OLD_ACCOUNTS,
    account_data.OLD_BLOCKED_NAMES,
    case_data.OLD_CONVERSATIONS,
    channel_data.OLD_ROUTES,
    channel_data.OLD_ADDRESSES,
    channel_data.OLD_SUBJECTS,
    log_data.OLD_READ_LOG_TEXTS,
)

REFERENCES = (
    (MessageEditTable.message, MessageTable.id),
    (DeliveryStateTable.message, MessageTable.id),
)
