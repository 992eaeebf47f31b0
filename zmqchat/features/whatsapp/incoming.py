"""Translates the payload of a webhook into updates."""

import logging
from collections.abc import Iterator

from zmqchat.features.messengers.interface.loose_json import LooseJson
from zmqchat.features.messengers.interface.updates import (
    AccountFailure,
    AddressChange,
    ChangedMessage,
    NewMessage,
    OutsideFile,
    OutsideUser,
    StatusUpdate,
    Unshown,
    Update,
)
from zmqchat.features.whatsapp.failures import failure_reason, to_account_failure
from zmqchat.protocol.delivery import DeliveryState

log = logging.getLogger(__name__)

_FILE_KINDS = ("image", "video", "audio", "document")
_STATES = {
    "sent": DeliveryState.SENT,
    "delivered": DeliveryState.DELIVERED,
    "read": DeliveryState.READ,
    "played": DeliveryState.READ,
    "failed": DeliveryState.FAILED,
}


def read_updates(payload: LooseJson, number_id: str, now_ms: int) -> list[Update]:
    """Return the messages to this number in the order of their times, then statuses and errors."""
    messages: list[tuple[int, Update | None]] = []
    statuses: list[Update | None] = []
    for value in group_by_number(payload).get(number_id, ()):
        for message, contact in _with_contacts(list(value["messages"]), list(value["contacts"])):
            time_ms = (message["timestamp"].number or 0) * 1000 or now_ms
            user = _read_user(message, contact)
            messages.append((time_ms, _read_message(message, user, time_ms)))
        statuses += map(_read_status, value["statuses"])
        statuses += map(_read_error, value["errors"])
    ordered = (update for _, update in sorted(messages, key=lambda pair: pair[0]))
    return [update for update in (*ordered, *statuses) if update]


def group_by_number(payload: LooseJson) -> dict[str, list[LooseJson]]:
    """An app receives the events of all its numbers at one address."""
    groups: dict[str, list[LooseJson]] = {}
    for change in (change for entry in payload["entry"] for change in entry["changes"]):
        if change["field"].text == "messages":
            value = change["value"]
            groups.setdefault(value["metadata"]["phone_number_id"].text, []).append(value)
    return groups


def _with_contacts(
    messages: list[LooseJson], contacts: list[LooseJson]
) -> Iterator[tuple[LooseJson, LooseJson]]:
    if len(messages) == len(contacts) == 1:  # they can spell a Brazilian number differently
        yield messages[0], contacts[0]
        return
    by_id = {one[key].text: one for one in contacts for key in ("wa_id", "user_id") if one[key]}
    for message in messages:
        yield message, by_id.get((message["from_user_id"] or message["from"]).text, LooseJson())


def _read_user(message: LooseJson, contact: LooseJson) -> OutsideUser:
    """Prefer the user id: the phone number disappears when a customer takes a user name."""
    user_id = (message["from_user_id"] or contact["user_id"]).text
    phone = (contact["wa_id"] or message["from"]).text
    return OutsideUser(
        user_id or phone,
        name=contact["profile"]["name"].text,
        handle=_handle(phone, contact["profile"]["username"].text),
        former_address=phone if user_id else "",
    )


def _handle(phone: str, username: str = "") -> str:
    return f"+{phone}" if phone.isdigit() else username and f"@{username.removeprefix('@')}"


def _read_message(message: LooseJson, user: OutsideUser, time_ms: int) -> Update | None:
    kind = message["type"].text
    content = message[kind]
    if kind == "system":
        return _read_address_change(content, user, message["from"].text)
    is_removed_reaction = kind == "reaction" and not content["emoji"]
    if is_removed_reaction or kind == "request_welcome" or message["group_id"]:
        return None
    if not user.address or not message["id"].text:
        log.warning("ignored a WhatsApp message without a sender or an id")
        return None
    if kind in ("edit", "revoke") and (original := content["original_message_id"].text):
        new_text = _read_text(content["message"]) if kind == "edit" else None
        return ChangedMessage(user, original, new_text, time_ms)
    text, files = _read_text(message), _read_files(kind, content)
    is_shown = (text or files) and kind != "order"
    return NewMessage(
        user,
        message["id"].text,
        _mark_forwarded(message["context"], text),
        files,
        unshown=_describe_origin(message) if is_shown else _describe(kind, content),
        sent_at_ms=time_ms,
        quoted_id=(content["message_id"] or message["context"]["id"]).text,
    )


def _mark_forwarded(context: LooseJson, text: str) -> str:
    is_forwarded = context["forwarded"] or context["frequently_forwarded"]
    return f"↪ {text}".rstrip() if is_forwarded else text


def _read_address_change(system: LooseJson, sender: OutsideUser, old_phone: str) -> Update | None:
    phone = (system["wa_id"] or system["new_wa_id"]).text
    address = system["user_id"].text or phone
    known = (system["previous_user_id"].text, sender.address, old_phone)
    former = next((one for one in known if one not in ("", address)), "")
    if not address or not former:
        return None
    return AddressChange(OutsideUser(address, handle=_handle(phone), former_address=former))


def _read_text(message: LooseJson) -> str:
    content = message[message["type"].text]
    choice = content["button_reply"] or content["list_reply"]
    return (content["body"] or content["caption"] or content["text"] or choice["title"]).text


def _read_files(kind: str, content: LooseJson) -> tuple[OutsideFile, ...]:
    if kind not in _FILE_KINDS or not content["id"].text:
        return ()
    name = content["filename"].text or ("voice" if content["voice"] else kind)
    return (OutsideFile(content["id"].text, name, content["mime_type"].text.partition(";")[0]),)


def _describe_origin(message: LooseJson) -> Unshown | None:
    """Name the advertisement or product that "Is this available?" refers to."""
    product = message["context"]["referred_product"]["product_retailer_id"].text
    origin = message["referral"].join("headline", "source_url") or product
    return Unshown("link", origin) if origin else None


def _describe(kind: str, content: LooseJson) -> Unshown:
    match kind:
        case "sticker" | "reaction":
            return Unshown(kind, content["emoji"].text)
        case "location":
            return Unshown(kind, content.join("name", "address", "latitude", "longitude"))
        case "contacts":
            return Unshown("contact", "; ".join(map(_describe_contact, content)))
        case "order":
            return Unshown(kind, "; ".join(map(_describe_item, content["product_items"])))
    subtype = content["type"].text
    if subtype.startswith("poll"):
        return Unshown("poll")
    return Unshown("other", subtype or ("" if kind in ("unsupported", "unknown") else kind))


def _describe_contact(contact: LooseJson) -> str:
    ways = (one.join("phone", "email") for one in (*contact["phones"], *contact["emails"]))
    return ", ".join(filter(None, (contact["name"]["formatted_name"].text, *ways)))


def _describe_item(item: LooseJson) -> str:
    price = f"{item['item_price'].text} {item['currency'].text}"
    return f"{item['quantity'].text} \u00d7 {item['product_retailer_id'].text} ({price})"


def _read_status(status: LooseJson) -> StatusUpdate | None:
    state = _STATES.get(status["status"].text)
    if state is None or not status["id"].text:
        return None
    ids = (status["biz_opaque_callback_data"].text, status["id"].text)
    if state is not DeliveryState.FAILED:
        return StatusUpdate(state, None, *ids)
    error = status["errors"].first
    log.warning("WhatsApp did not deliver an answer: error %.200r", error.join("code", "title"))
    return StatusUpdate(
        state, failure_reason(error), *ids, account_failure=to_account_failure(error)
    )


def _read_error(error: LooseJson) -> AccountFailure | None:
    """Read an error that belongs to no message."""
    log.warning("WhatsApp reported error %.200r", error.join("code", "title"))
    return to_account_failure(error)
