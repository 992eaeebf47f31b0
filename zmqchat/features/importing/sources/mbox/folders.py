"""Recognises sent mail, drafts, spam and deleted mail by their folder, labels and flags."""

import csv
import enum
import re
from pathlib import Path

from zmqchat.features.email.reading.headers import decode_words
from zmqchat.features.email.reading.mime import Part
from zmqchat.protocol.names import name_key, one_line


class MailFolder(enum.Enum):
    """Where a mail was filed. If several apply, the first one counts."""

    DRAFTS = enum.auto()
    SPAM = enum.auto()
    TRASH = enum.auto()
    SENT = enum.auto()
    OTHER = enum.auto()


# Google Takeout writes its labels in the language of the account.
_NAMES = {
    MailFolder.DRAFTS: """draft, drafts, templates, outbox, unsent messages, scheduled, entwurf,
        entwürfe, vorlagen, postausgang, brouillon, brouillons, borrador, borradores, bozza, bozze,
        rascunho, rascunhos, concept, concepten, utkast, kladder, luonnokset, wersje robocze,
        koncepty, taslaklar, черновики, чернетки, 草稿, 草稿箱, 下書き, 임시보관함""",
    MailFolder.SPAM: """spam, junk, junk email, junk e-mail, junk-e-mail, bulk mail, indésirables,
        courrier indésirable, correo no deseado, posta indesiderata, skräppost, спам, 垃圾邮件,
        垃圾郵件, 迷惑メール, 스팸함""",
    MailFolder.TRASH: """trash, bin, deleted, deleted items, deleted messages, papierkorb,
        gelöschte elemente, corbeille, papelera, cestino, lixeira, prullenbak, papperskorgen, kosz,
        koš, çöp kutusu, корзина, кошик, 已删除, 已删除邮件, 垃圾桶, ゴミ箱, 휴지통""",
    MailFolder.SENT: """sent, sent items, sent mail, sent messages, gesendet, gesendete elemente,
        gesendete objekte, envoyé, envoyés, messages envoyés, éléments envoyés, enviado, enviados,
        inviati, posta inviata, verzonden, skickat, wysłane, отправленные, надіслані, 已发送,
        已发邮件, 寄件備份, 送信済み, 보낸편지함""",
}
_BY_NAME = {name_key(one.strip()): kind for kind, text in _NAMES.items() for one in text.split(",")}
_DRAFT_HEADERS = ("x-mozilla-draft-info", "x-unsent")
_DECORATION = re.compile(r"^inbox\.(?!mbox$)|(?:-\d+)?(?:\.partial)?(?:\.mbo?x|\.sbd)?$")
_EXPUNGED, _DELETED_ON_SERVER = 0x8, 0x200000  # Thunderbird retains these until it compacts
_PARTIAL = 0x400
_MODIFIED_UTF7 = re.compile("&([A-Za-z0-9+,]+)-")
_MAX_LABEL_CHARS = 10_000


def list_names(path: Path) -> list[str]:
    """Return the mail folders of a file: Apple has Sent.mbox/mbox, Thunderbird Trash.sbd/Old."""
    parents = (one for one in path.parents if one.suffix in (".mbox", ".sbd"))
    return [_DECORATION.sub("", _decode(one.name).lower()) for one in (path, *parents)]


def _decode(name: str) -> str:
    """Undo IMAP's encoding, and the underscores that an upload has instead of spaces."""

    def decode(match: re.Match[str]) -> str:
        return f"+{match[1].replace(',', '/')}-".encode().decode("utf-7", "replace")

    return _MODIFIED_UTF7.sub(decode, name).replace("_", " ")


def find_folder(names: list[str], head: Part) -> MailFolder:
    text = one_line(decode_words(head.get("x-gmail-labels")[:_MAX_LABEL_CHARS]))
    labels = next(csv.reader([text], skipinitialspace=True))
    found = {_BY_NAME.get(name_key(name.strip())) for name in (*names, *labels)}
    is_delivered = MailFolder.SENT in found or head.has("received")
    if "T" in head.get("x-status") or (head.has(*_DRAFT_HEADERS) and not is_delivered):
        found.add(MailFolder.DRAFTS)
    if is_deleted(head):
        found.add(MailFolder.TRASH)
    return next((one for one in MailFolder if one in found), MailFolder.OTHER)


def is_deleted(head: Part) -> bool:
    flags = _read_flags(head.get("x-mozilla-status")) | _read_flags(head.get("x-mozilla-status2"))
    return "D" in head.get("x-status") or bool(flags & (_EXPUNGED | _DELETED_ON_SERVER))


def is_partial(head: Part) -> bool:
    return bool(_read_flags(head.get("x-mozilla-status")) & _PARTIAL)


def _read_flags(text: str) -> int:
    return int(text, 16) if re.fullmatch(r"[0-9a-fA-F]{1,8}", text) else 0
