"""Translates a part of an answer into a request, within WeChat's limits."""

from zmqchat.features.messengers.interface.parts import AnswerPart, PartFile
from zmqchat.protocol.buttons import with_labels
from zmqchat.protocol.channels import Capabilities

CAPABILITIES = Capabilities(
    max_file_bytes=20 * 2**20,
    window_s=48 * 3600,
    quota=5,
    max_text=2048,
    text_unit="utf8",
    max_buttons=10,
)
_MAX_MENU_TEXT_BYTES = 1024
_MAX_LABEL_BYTES = 128
_MAX_MEDIA_BYTES = {"image/jpeg": 2 * 2**20, "image/png": 2 * 2**20, "video/mp4": 10 * 2**20}


def media_kind(file: PartFile) -> str:
    """Anything that WeChat cannot show in the chat is sent as a file."""
    is_shown = len(file.content) < _MAX_MEDIA_BYTES.get(file.content_type, 0)
    return file.content_type.partition("/")[0] if is_shown else "file"


def to_request(part: AnswerPart, account_id: str) -> dict[str, object]:
    kind, content = _content(part)
    return {
        "touser": part.address,
        "open_kfid": account_id,
        "msgid": part.id,
        "msgtype": kind,
        kind: content,
    }


def _content(part: AnswerPart) -> tuple[str, object]:
    if part.file:
        return media_kind(part.file), {"media_id": part.upload_id}
    if part.buttons and fits_menu(part):
        clicks = ({"id": str(index), "content": one} for index, one in enumerate(part.buttons, 1))
        items = [{"type": "click", "click": click} for click in clicks]
        return "msgmenu", {"head_content": part.text, "list": items}
    return "text", {"content": with_labels(part.text, part.buttons)}


def fits_menu(part: AnswerPart) -> bool:
    longest_label = max(len(label.encode()) for label in part.buttons)
    return longest_label <= _MAX_LABEL_BYTES and len(part.text.encode()) <= _MAX_MENU_TEXT_BYTES
