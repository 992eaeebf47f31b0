"""Makes updates safe to store, whatever a service has sent."""

import contextlib
import re

from msgspec.structs import replace

from zmqchat.features.messengers.interface.updates import (
    AccountFailure,
    AddressChange,
    BlockUpdate,
    ChangedMessage,
    NewMessage,
    OutsideFile,
    OutsideUser,
    StatusUpdate,
    Unshown,
    Update,
)
from zmqchat.features.messengers.receiving.records import CleanUpdate, SourceAccount, Written
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES
from zmqchat.protocol.customer_profile import clean_email
from zmqchat.protocol.labels import is_person_label
from zmqchat.protocol.names import clean_name, is_blank, one_line
from zmqchat.store.database import Store

MAX_ID_CHARS = 255  # of an address or an outside id
MAX_TEXT_CHARS = MAX_MESSAGE_BYTES
MAX_LINE_CHARS = 2000  # of a name, a file's reference, or the description of unshown content
MAX_FILES = 10
_MAX_NUMBER = 2**53

_UNSTORABLE = re.compile(r"[\x00\ud800-\udfff]")
_LANGUAGE = re.compile(r"[A-Za-z]{2,3}(-[A-Za-z0-9]{2,8}){0,3}")
_UNSHOWN_KINDS = ("sticker", "location", "contact", "poll", "reaction", "link", "order")


def is_valid_id(text: str) -> bool:
    """Whether both kinds of database store an id unchanged, and compare it exactly."""
    return 0 < len(text) <= MAX_ID_CHARS and text.isprintable() and text == text.strip()


def clean(store: Store, source: SourceAccount, update: Update) -> CleanUpdate:
    if isinstance(update, AccountFailure):
        return update
    if isinstance(update, StatusUpdate):
        ids = (update.part_id, update.outside_id, update.address)
        return update if all(is_valid_id(one) for one in ids if one) else None
    if isinstance(update, BlockUpdate):
        return update if is_valid_id(update.address) else None
    if isinstance(update, AddressChange):
        user = _clean_user(store, update.user)
        return AddressChange(user) if is_valid_id(user.address) else None
    if not (is_valid_id(update.user.address) and is_valid_id(update.outside_id)):
        return None
    key = store.name_hash(f"{source.channel}\n{update.user.address}\n{update.outside_id}")
    if isinstance(update, ChangedMessage):
        return _clean_change(store, source, update, key)
    return _clean_message(store, source, update, key)


def _clean_message(store: Store, source: SourceAccount, update: NewMessage, key: str) -> Written:
    text = f"{_describe(update.unshown)}\n{update.text}" if update.unshown else update.text
    if len(update.files) > MAX_FILES:
        text += f"\n[only {MAX_FILES} of {len(update.files)} files are shown]"
    user, text = _clean_user(store, update.user), _clean_text(store, text)
    return Written(
        source,
        user,
        update.outside_id,
        key,
        key,
        text,
        _clamp(update.sent_at_ms or 0) or None,
        update.quoted_id if is_valid_id(update.quoted_id) else "",
        wants_person=is_person_label(text),
        downloads=tuple(clean_file(store, file) for file in update.files[:MAX_FILES]),
        is_start=update.is_start,
    )


def _clean_change(store: Store, source: SourceAccount, update: ChangedMessage, key: str) -> Written:
    text, at_ms = update.text and _clean_text(store, update.text), _clamp(update.changed_at_ms)
    own_key = store.name_hash(f"{key}\n{at_ms}\n{text!a}")  # services count whole seconds
    user = _clean_user(store, update.user)
    return Written(source, user, update.outside_id, own_key, key, text, at_ms or None)


def _describe(unshown: Unshown) -> str:
    if unshown.kind == "reaction" and unshown.detail:  # like a typed emoji, it can count as thanks
        return one_line(unshown.detail[:MAX_LINE_CHARS])
    label = unshown.kind.capitalize() if unshown.kind in _UNSHOWN_KINDS else "Unsupported message"
    return f"[{label}] {one_line(unshown.detail[:MAX_LINE_CHARS])}".rstrip()


def _clean_text(store: Store, text: str) -> str:
    text = store.mask(_UNSTORABLE.sub("\ufffd", text[: 2 * MAX_TEXT_CHARS])).strip()
    if len(text) > MAX_TEXT_CHARS:
        return f"{text[:MAX_TEXT_CHARS]} [the rest is too long]"
    return "" if is_blank(text) else text


def _clean_line(store: Store, text: str) -> str:
    return store.mask(one_line(text[:MAX_LINE_CHARS]))


def _clean_user(store: Store, user: OutsideUser) -> OutsideUser:
    email, language = "", user.language.replace("_", "-")
    with contextlib.suppress(ValueError):
        email = user.email and clean_email(user.email[:MAX_LINE_CHARS])
    return OutsideUser(
        user.address,
        user.name and clean_name(_clean_line(store, user.name)),
        user.handle and clean_name(_clean_line(store, user.handle)),
        language if _LANGUAGE.fullmatch(language) else "",
        email,
        user.former_address if is_valid_id(user.former_address) else "",
    )


def clean_file(store: Store, file: OutsideFile) -> OutsideFile:
    return replace(
        file,
        reference=_UNSTORABLE.sub("", file.reference[:MAX_LINE_CHARS]),
        name=_clean_line(store, file.name),
        content_type=one_line(file.content_type[:MAX_ID_CHARS]),
        size=_clamp(file.size),
    )


def _clamp(number: int) -> int:
    return max(0, min(number, _MAX_NUMBER))
