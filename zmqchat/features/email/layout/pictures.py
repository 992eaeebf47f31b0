"""Decides where a picture stands in the stored text, and at which size."""

from zmqchat.features.email.layout.matching import ABSENT, Matching
from zmqchat.features.email.layout.records import NOT_LOADED, ONLY_LINK, PictureFile
from zmqchat.features.email.reading.limits import MAX_LOGO_BYTES
from zmqchat.features.email.text.outline import Image

_MAX_ICON_PIXELS = 48
_MAX_SPACER_PIXELS = 3  # also of a tracking pixel


def is_spacer(image: Image) -> bool:
    return any(one is not None and one <= _MAX_SPACER_PIXELS for one in (image.width, image.height))


def choose_file(image: Image, file: PictureFile | None, *, is_in_cell: bool) -> int:
    """Leave out decoration. In a table, an icon may be the data, such as a tick."""
    sides = [side for side in (image.width, image.height) if side is not None]
    if is_spacer(image):
        return ONLY_LINK
    is_icon = bool(sides) and max(sides) <= _MAX_ICON_PIXELS
    if file is None:
        return ONLY_LINK if is_icon and not is_in_cell else NOT_LOADED
    is_logo = file.bytes <= MAX_LOGO_BYTES and (is_icon or image.href)
    return ONLY_LINK if is_logo and not is_in_cell else file.index


def choose_size(image: Image, file: PictureFile | None) -> tuple[int, int]:
    if file is None:
        return 0, 0
    if image.width and image.height:
        return image.width, image.height
    if not (file.width and file.height):
        return 0, 0
    if image.width:
        return image.width, image.width * file.height // file.width
    if image.height:
        return image.height * file.width // file.height, image.height
    return file.width, file.height


def find_offset(image: Image, matching: Matching) -> int | None:
    """Return the picture's offset in the stored text, or None if it belongs to folded text."""
    text, offsets = matching.text, matching.offsets
    if not offsets:
        return len(text)
    is_last = image.position == len(offsets)
    before = offsets[image.position - 1] if image.position else ABSENT
    after = ABSENT if is_last else offsets[image.position]
    if image.is_quoted and (before == ABSENT or (after == ABSENT and not is_last)):
        return None
    if image.precedes_text and after != ABSENT:
        return after
    if before != ABSENT:
        limit = len(text) if after == ABSENT else after
        line_end = text.find("\n", before, limit)
        return limit if line_end < 0 else line_end
    if after != ABSENT and not image.follows_text:
        return text.rfind("\n", 0, after) + 1
    return None


def list_placeholders(image: Image, file: PictureFile | None) -> list[str]:
    """Return what plain text may have in brackets instead of the picture."""
    names = [file.name, f"image: {file.name}"] if file else []
    return [image.source, *names]
