"""Decides whether a mail gets the away reply; see docs/owners/mail.md and RFC 3834."""

import re

from zmqchat.config import Config
from zmqchat.features.email.answers.own_addresses import OwnAddresses, can_send_to
from zmqchat.features.email.intake.arrival import Arrival
from zmqchat.features.email.reading.mail import Mail
from zmqchat.protocol.channels import ReplyRoute
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.store.channels.automatic_replies import AutomaticReplies, find_opening
from zmqchat.store.database import Store
from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import Stored

MAX_PER_HOUR = 100  # for all mailboxes and nodes together
_HOUR_MS = 3_600_000
MAX_AGE_MS = 6 * _HOUR_MS  # older mail is a backlog
_COUNT_KEY = "away_mails"  # the start of the current hour, and the number of replies in it
_ROBOT = re.compile(r"(?:owner-.*|.*-(?:request|owner|bounces)|listserv|majordomo|postmaster)@")


def may_reply(mail: Mail, to: str, own: OwnAddresses, now_ms: int) -> bool:
    """Whether a person at the address ``to`` seems to have just written this mail to us."""
    if mail.is_automated or mail.kind.is_automatic or mail.is_spam or mail.problem:
        return False
    if mail.sender is None or mail.sender.address != to or not can_send_to(to) or _ROBOT.match(to):
        return False
    if mail.sender_check and mail.sender_check.dmarc == "fail":  # whichever server reports it
        return False
    is_recent = mail.date_ms is not None and now_ms - mail.date_ms <= MAX_AGE_MS
    return is_recent and any(one.address in own for one in (*mail.to, *mail.cc))


def add(
    store: Store, config: Config, now_ms: int, arrival: Arrival, customer: str, route: ReplyRoute
) -> list[Stored]:
    """Store the away reply, if one is due, in the transaction that has stored a mail's route."""
    database = store.transactions.database
    if not (arrival.mailbox.away_reply and arrival.mailbox.enabled) or arrival.is_taken:
        return []
    if not may_reply(arrival.mail, route.to, arrival.own, now_ms):
        return []
    if find_opening(config, customer, now_ms) is None:
        return []
    since_ms, count = _lock_count(database, now_ms)
    if count >= MAX_PER_HOUR:
        return []
    replies = AutomaticReplies(database, config, store.name_hash, now_ms)
    draft = replies.claim_away_reply(customer, "", contact=f"{EMAIL_CHANNEL}\n{route.to}")
    if draft is None:
        return []
    key_values.put(database, _COUNT_KEY, f"{since_ms} {count + 1}")
    return store.append_in_transaction(now_ms, [draft])


def _lock_count(database: Database, now_ms: int) -> tuple[int, int]:
    since_ms, count = map(int, key_values.lock(database, _COUNT_KEY, "0 0").split())
    return (since_ms, count) if abs(now_ms - since_ms) < _HOUR_MS else (now_ms, 0)
