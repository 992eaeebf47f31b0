"""Loads an alert's content at delivery time.

Customers who are no longer waiting, or whom the recipient may not see, are omitted.
"""

import json
from collections.abc import Callable, Mapping, Sequence
from typing import Any, NamedTuple

from peewee import fn

from zmqchat.features.alerts import unattended
from zmqchat.features.alerts.unattended import UnattendedCase
from zmqchat.i18n.translator import Translator
from zmqchat.protocol.delivery import EMAIL_CHANNEL
from zmqchat.protocol.names import get_customer_channel, get_customer_site, one_line
from zmqchat.store.accounts import accounts, sso_sessions
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer, visible
from zmqchat.store.messages import conversations, customer_profile
from zmqchat.store.models import ConversationTable, MessageTable, NotificationTable, fetch_rows
from zmqchat.store.notifications import alert_preferences, bell
from zmqchat.store.notifications.notifications import NotificationKind
from zmqchat.store.queue.reader import QueueContext, QueueFilter, read_queue

MAX_LISTED = 50
MAX_CHECKED = 250  # a longer summary also counts customers whom an agent has taken since
MAX_QUOTED_MESSAGES = 5
MAX_QUOTED_CHARS = 200


class WaitingCustomer(NamedTuple):
    """A customer in an alert. The name, page and excerpt are untrusted text."""

    account: str
    name: str
    since_ms: int
    page: str = ""  # the URL
    page_title: str = ""
    site: str = ""
    excerpt: str = ""  # the start of the unanswered messages; shown only with ``show_content``
    channel: str = ""  # the title of its kind; "" for the chat
    deadline_ms: int = 0

    def channel_name(self, t: Translator) -> str:
        is_email = get_customer_channel(self.account) == EMAIL_CHANNEL
        return t("alert_mail.by_email") if is_email else self.channel

    def with_channel(self, text: str, t: Translator) -> str:
        return f"{text} · {self.channel_name(t)}" if self.channel else text


class AlertContext(NamedTuple):
    """What an alert's content depends on, besides the database."""

    viewer_for: Callable[[str], Viewer]
    queue: QueueContext
    channel_titles: Mapping[str, str]  # by kind


class Alert(NamedTuple):
    """A notification, ready to be rendered."""

    id: int
    kind: NotificationKind
    at_ms: int
    agent: str | None  # the recipient; None if the alert is for a whole team
    customers: Sequence[WaitingCustomer]  # 1 to `MAX_LISTED`, in queue order
    total: int  # the number of waiting customers, including unlisted ones
    email: str = ""  # the agent's address
    language: str = ""  # the agent's language, if known
    bell_item: bell.BellItem | None = None  # set instead of ``customers``; sent only by push


def load(database: Database, notification_id: int, context: AlertContext) -> Alert | None:
    """Return the alert for a notification id, or None if there is nothing left to deliver."""
    notification = (
        NotificationTable.select()
        .where(NotificationTable.id == notification_id)
        .bind(database)
        .first()
    )
    if notification is None:
        return None
    agent, viewer, email, language = notification.agent_id, UNRESTRICTED, "", ""
    if agent is not None:
        account = accounts.find(database, agent)
        if account is None or account.disabled or account.auditor or not account.role.is_agent:
            return None
        viewer, email = context.viewer_for(agent), sso_sessions.alert_address(database, account)
        language = alert_preferences.get(database, agent).language
    kind = NotificationKind(notification.kind)
    if kind in bell.KINDS:
        item = bell.find_unread(database, viewer, notification_id)
        return (
            None
            if item is None
            else Alert(notification_id, kind, notification.at, agent, (), 0, email, language, item)
        )
    cases, total = _list_still_waiting(database, notification, viewer, context.queue)
    if not cases:
        return None
    customers = [_load_customer(database, case, context) for case in cases[:MAX_LISTED]]
    return Alert(notification_id, kind, notification.at, agent, customers, total, email, language)


def _list_still_waiting(
    database: Database, notification: Any, viewer: Viewer, queue: QueueContext
) -> tuple[list[UnattendedCase], int]:
    """Return the first cases of a notification, and the number of all."""
    table = ConversationTable
    if notification.kind == NotificationKind.WAITING:  # column ``about`` is the alert's start
        where = visible(viewer) & (table.id == notification.conversation_id)
        names = [
            name for (name,) in fetch_rows(database, table.select(table.customer).where(where))
        ]
        cases = unattended.read_queued(database, queue, names)
        return [case for case in cases if case.since_ms == notification.about], 1
    teams = [team or "" for team in json.loads(notification.text)]  # those that a summary covers
    where = visible(viewer) & fn.COALESCE(table.team, "").in_(teams)
    names = unattended.list_alerted(database, queue.now_ms, where)
    checked = set(names[:MAX_CHECKED])
    if len(names) > MAX_CHECKED:
        selection = QueueFilter(
            viewer, team=teams[0] if len(teams) == 1 else None, with_dormant=False
        )
        first = read_queue(database, queue, selection, limit=MAX_CHECKED)
        checked |= {entry.conversation for entry in first}.intersection(names)
    cases = [case for case in unattended.read_queued(database, queue, checked) if case.steps]
    return cases, len(cases) + len(names) - len(checked)


def _load_customer(
    database: Database, case: UnattendedCase, context: AlertContext
) -> WaitingCustomer:
    kind = get_customer_channel(case.customer)
    account = accounts.find(database, case.customer)
    visit = customer_profile.find(database, case.customer).visit
    return WaitingCustomer(
        account=case.customer,
        name=case.customer if account is None else account.display_name,
        since_ms=case.waiting_since_ms,
        page=one_line(visit.address),
        page_title=one_line(visit.title),
        site=get_customer_site(case.customer),
        excerpt=_quote_unanswered(database, case),
        channel=context.channel_titles.get(kind) or kind,
        deadline_ms=case.deadline_ms,
    )


def _quote_unanswered(database: Database, case: UnattendedCase) -> str:
    table = MessageTable
    is_from_customer = (table.conversation == case.row) & (table.author == case.customer)
    since = case.waiting_since_ms
    is_new = (table.create_time >= since) | (table.edit_time >= since)
    unanswered = is_from_customer & is_new & ~table.is_withdrawn
    rows = conversations.message_rows(database, unanswered, table.seq, MAX_QUOTED_MESSAGES)
    messages = [row.to_message() for row in rows]
    texts = [message.msg or (message.file.name if message.file else "") for message in messages]
    excerpt = one_line(" ".join(texts))
    return excerpt if len(excerpt) <= MAX_QUOTED_CHARS else excerpt[: MAX_QUOTED_CHARS - 1] + "…"
