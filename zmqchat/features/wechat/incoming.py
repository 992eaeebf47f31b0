"""Translates the items of ``kf/sync_msg`` into updates."""

import logging
from collections.abc import Mapping

from zmqchat.features.messengers.interface.loose_json import LooseJson
from zmqchat.features.messengers.interface.updates import (
    AccountFailure,
    ChangedMessage,
    NewMessage,
    OutsideFile,
    OutsideUser,
    StatusUpdate,
    Unshown,
    Update,
)
from zmqchat.protocol.delivery import DeliveryState, FailureReason

log = logging.getLogger(__name__)

_FROM_CUSTOMER = 3  # other origins are events, and answers written in the WeCom app
_ACCOUNT_FAILURES: dict[int | None, AccountFailure] = {
    fail_type: AccountFailure(f"fail_type {fail_type}: {text}", problem)
    for fail_type, problem, text in (
        (1, "account", "the customer service account was deleted"),
        (2, "restricted", "the app is turned off"),
        (7, "restricted", "no WeChat Channels account is linked"),
        (8, "restricted", "the company is not verified"),
        (9, "restricted", "the company is not verified, and no WeChat Channels account is linked"),
        (11, "restricted", "no member of the company has signed in to the WeCom app"),
    )
}
_FAIL_TYPES: dict[int | None, FailureReason] = {
    **dict.fromkeys(_ACCOUNT_FAILURES, FailureReason.UNAVAILABLE),
    **dict.fromkeys((4, 5), FailureReason.WINDOW_CLOSED),
    6: FailureReason.QUOTA_USED,
    10: FailureReason.BLOCKED,
}
# For each message type: the kind of its line, and the fields that the line lists.
_LINES = {
    "location": ("location", "name", "address", "latitude", "longitude"),
    "link": ("link", "title", "url"),
    "miniprogram": ("link", "title", "pagepath"),
    "channels": ("link", "nickname", "title"),
    "channels_shop_product": ("link", "title", "product_id"),
    "channels_shop_order": ("order", "order_id", "product_titles", "price_wording", "state"),
    "business_card": ("contact", "userid"),
    "merged_msg": ("other", "title"),
}


def sender_of(item: LooseJson) -> str:
    """Return the customer who wrote this item, or ""."""
    return item["external_userid"].text if item["origin"].number == _FROM_CUSTOMER else ""


def read_update(item: LooseJson, names: Mapping[str, str], now_ms: int) -> Update | None:
    kind, time_ms = item["msgtype"].text, (item["send_time"].number or 0) * 1000 or now_ms
    content, address = item[kind], sender_of(item)
    if kind == "event":
        return _read_event(content, time_ms)
    if not address or not item["msgid"].text:
        return None
    text, media_id = content["content"].text, content["media_id"].text
    return NewMessage(
        OutsideUser(address, names.get(address, "")),
        item["msgid"].text,
        text or "\n".join(map(_forwarded_line, content["item"])),
        files=(OutsideFile(media_id, kind),) if media_id else (),
        unshown=None if text or media_id else _describe(kind, content),
        sent_at_ms=time_ms,
    )


def _describe(kind: str, content: LooseJson) -> Unshown:
    if kind not in _LINES:
        return Unshown("other", kind)
    line, *fields = _LINES[kind]
    return Unshown(line, content.join(*fields))


def _forwarded_line(item: LooseJson) -> str:
    """Each message of a forwarded chat is JSON inside a string."""
    message = LooseJson.decode(item["msg_content"].text.encode(errors="replace"))
    kind = (message["msgtype"] or item["msgtype"]).text
    detail = message[kind].join(*_LINES.get(kind, ())[1:])
    text = message["text"]["content"].text or f"[{kind}] {detail}".rstrip()
    return f"{item['sender_name'].text}: {text}"


def _read_event(event: LooseJson, time_ms: int) -> Update | None:
    kind, address = event["event_type"].text, event["external_userid"].text
    if kind == "msg_send_fail" and (message_id := event["fail_msgid"].text):
        fail_type = event["fail_type"].number
        log.warning("WeChat did not deliver an answer: fail_type %s", fail_type)
        reason = _FAIL_TYPES.get(fail_type, FailureReason.REFUSED)
        failure = _ACCOUNT_FAILURES.get(fail_type)
        return StatusUpdate(
            DeliveryState.FAILED, reason, message_id, message_id, account_failure=failure
        )
    if kind == "user_recall_msg" and address and (message_id := event["recall_msgid"].text):
        return ChangedMessage(OutsideUser(address), message_id, None, time_ms)
    return None
