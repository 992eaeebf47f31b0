"""Supported file types for uploads, and their detection.

The type is detected from the leading bytes, because clients often derive the MIME type from an
extension that may be wrong or missing. If the bytes match several types, as with archives and text
files, the MIME type and the file name decide. The file name then gets an extension that matches the
detected type, so that a text file is always opened as text.

Where `OTHER_TYPE` is allowed, any other file but a program gets that type, and keeps its name.
"""

import enum
import re
import unicodedata
from collections.abc import Collection
from typing import NamedTuple

from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.names import one_line

HEADER_BYTES = 512  # enough to distinguish text from binary data
MAX_FILE_NAME_CHARS = 120
UNSPECIFIED_TYPES = ("", "application/octet-stream")  # sent by browsers for unknown types

_OFFICE = "application/vnd.openxmlformats-officedocument"
_OPEN_DOCUMENT = "application/vnd.oasis.opendocument"

# Formats that developers send. A system never runs them, so their names can stay.
_DATA_EXTENSIONS = (
    ".json",
    ".jsonl",
    ".har",
    ".yaml",
    ".yml",
    ".toml",
    ".ini",
    ".conf",
    ".sql",
    ".diff",
    ".patch",
)
_DATA_MIME = re.compile(r"(application|text)/(x-)?((nd)?json|yaml|toml|xml|sql|diff|patch)")


class FileFormat(enum.Enum):
    """A file format, as detected from the first bytes."""

    PNG = "a PNG picture"
    JPEG = "a JPEG picture"
    GIF = "a GIF picture"
    WEBP = "a WebP picture"
    AVIF = "an AVIF picture"
    HEIC = "a HEIC picture"
    PDF = "a PDF"
    ZIP = "a ZIP archive"
    OGG = "an Ogg recording"
    MP4 = "an MP4 file"
    MOV = "a QuickTime video"
    WEBM = "a WebM file"
    MP3 = "an MP3 recording"
    WAV = "a WAV recording"
    AMR = "an AMR recording"
    TEXT = "a text file"
    OTHER = "an unknown format"


class FileType(NamedTuple):
    """A file type with its extensions."""

    mime: str
    file_format: FileFormat
    extensions: tuple[str, ...]  # the first is appended to names that lack a matching extension
    is_picture: bool = False  # can be displayed by browsers


FILE_TYPES: dict[str, FileType] = {
    file_type.mime: file_type
    for file_type in (
        FileType("image/png", FileFormat.PNG, (".png",), is_picture=True),
        FileType("image/jpeg", FileFormat.JPEG, (".jpg", ".jpeg", ".jfif"), is_picture=True),
        FileType("image/gif", FileFormat.GIF, (".gif",), is_picture=True),
        FileType("image/webp", FileFormat.WEBP, (".webp",), is_picture=True),
        FileType("image/avif", FileFormat.AVIF, (".avif",), is_picture=True),
        FileType("image/heic", FileFormat.HEIC, (".heic", ".heif", ".hif")),
        FileType("application/pdf", FileFormat.PDF, (".pdf",)),
        FileType("text/plain", FileFormat.TEXT, (".txt", ".log", ".md", *_DATA_EXTENSIONS)),
        FileType("text/csv", FileFormat.TEXT, (".csv",)),
        FileType("text/vcard", FileFormat.TEXT, (".vcf",)),
        FileType("text/calendar", FileFormat.TEXT, (".ics",)),
        FileType("message/rfc822", FileFormat.TEXT, (".eml",)),
        FileType("application/zip", FileFormat.ZIP, (".zip",)),
        FileType(f"{_OFFICE}.wordprocessingml.document", FileFormat.ZIP, (".docx",)),
        FileType(f"{_OFFICE}.spreadsheetml.sheet", FileFormat.ZIP, (".xlsx",)),
        FileType(f"{_OFFICE}.presentationml.presentation", FileFormat.ZIP, (".pptx",)),
        FileType(f"{_OPEN_DOCUMENT}.text", FileFormat.ZIP, (".odt",)),
        FileType(f"{_OPEN_DOCUMENT}.spreadsheet", FileFormat.ZIP, (".ods",)),
        FileType(f"{_OPEN_DOCUMENT}.presentation", FileFormat.ZIP, (".odp",)),
        FileType("audio/ogg", FileFormat.OGG, (".ogg", ".opus", ".oga")),
        FileType("audio/mp4", FileFormat.MP4, (".m4a",)),
        FileType("audio/mpeg", FileFormat.MP3, (".mp3",)),
        FileType("audio/wav", FileFormat.WAV, (".wav",)),
        FileType("audio/amr", FileFormat.AMR, (".amr",)),
        FileType("audio/webm", FileFormat.WEBM, (".weba", ".webm")),
        FileType("video/mp4", FileFormat.MP4, (".mp4", ".m4v")),
        FileType("video/quicktime", FileFormat.MOV, (".mov",)),
        FileType("video/webm", FileFormat.WEBM, (".webm",)),
    )
}
# Browsers never render this type, whichever release serves it.
OTHER_TYPE = FileType("application/octet-stream", FileFormat.OTHER, ())
# A browser runs a saved XML file's scripts, so it keeps its name only where `OTHER_TYPE` would.
_XML_TYPE = FileType("text/plain", FileFormat.TEXT, (".xml",))
# Names that a system runs, installs or mounts when they are opened. The desk uses the pattern too.
PROGRAM_NAME = re.compile(
    r"\.(ad[ep]|apk|app|appimage|appinstaller|application|appref-ms|(appx|msix)(bundle)?|bat|chm"
    r"|cmd|com|command|cpl|deb|desktop|diagcab|dll|dmg|exe|gadget|hta|img|ipa|iso|jar|jnlp|jse?"
    r"|(library|settingcontent)-ms|lnk|mde|ms[cipt]|msu|pif|m?pkg|psm?1|py[cwz]?|rdp|reg|rpm|run"
    r"|sc[frt]|scpt|sh|url|vb[es]?|vhdx?|ws[cfh]|xll)$",
    re.IGNORECASE,
)
_MIME_ALIASES = {
    "image/jpg": "image/jpeg",
    "image/pjpeg": "image/jpeg",
    "image/x-png": "image/png",
    "image/heif": "image/heic",
    "application/x-pdf": "application/pdf",
    "application/x-zip-compressed": "application/zip",
    "text/x-vcard": "text/vcard",
    "audio/x-m4a": "audio/mp4",
    "audio/mp3": "audio/mpeg",
    "audio/x-wav": "audio/wav",
    "video/x-m4v": "video/mp4",
}
# These formats are also used by unsupported file types: a JAR is a ZIP archive, and HTML is text.
_AMBIGUOUS_FORMATS = frozenset({FileFormat.ZIP, FileFormat.TEXT})
# These formats hold sound or video. Only their tracks show which; see `check_tracks`.
_TRACK_FORMATS = frozenset({FileFormat.MP4, FileFormat.WEBM})
_SIGNATURES = (
    (b"\x89PNG\r\n\x1a\n", FileFormat.PNG),
    (b"\xff\xd8\xff", FileFormat.JPEG),
    (b"GIF87a", FileFormat.GIF),
    (b"GIF89a", FileFormat.GIF),
    (b"%PDF-", FileFormat.PDF),
    (b"PK\x03\x04", FileFormat.ZIP),
    (b"PK\x05\x06", FileFormat.ZIP),  # an empty archive
    (b"OggS", FileFormat.OGG),
    (b"#!AMR", FileFormat.AMR),  # RFC 4867, section 5
    (b"ID3", FileFormat.MP3),
    *((bytes((0xFF, second)), FileFormat.MP3) for second in (0xFB, 0xFA, 0xF3, 0xF2)),
)
# Windows programs and shortcuts, ELF, Java classes, and the variants of Mach-O.
_PROGRAM_SIGNATURE = re.compile(
    rb"MZ|L\0\0\0\x01\x14\x02\0|\x7fELF"
    rb"|\xca\xfe\xba[\xbe\xbf]|[\xce\xcf]\xfa\xed\xfe|\xfe\xed\xfa[\xce\xcf]"
)
_EXTENSION = re.compile(r"\.\d*[a-z][\w-]*$", re.ASCII)  # not the end of a date
_TYPES_BY_EXTENSION = {suffix: one for one in FILE_TYPES.values() for suffix in one.extensions}
_KEPT_END_CHARS = 20  # of a name that is shortened; more than any extension in `PROGRAM_NAME`
_RIFF_FORMATS = {b"WEBP": FileFormat.WEBP, b"WAVE": FileFormat.WAV}
# An EBML header with the document type "webm".
_WEBM_SIGNATURE = re.compile(rb"\x1a\x45\xdf\xa3.{1,64}\x42\x82.{1,8}webm", re.DOTALL)
_MAJOR_BRANDS = {b"qt  ": FileFormat.MOV, b"crx ": FileFormat.OTHER}  # crx: Canon's raw pictures
_HEIC_BRANDS = frozenset({b"heic", b"heix", b"heim", b"heis", b"mif1"})
# How browsers distinguish text from binary files: https://mimesniff.spec.whatwg.org, section 7.2.
_UTF_16_BOMS = (b"\xff\xfe", b"\xfe\xff")
_BINARY_BYTES = bytes({*range(0x20)} - {*b"\t\n\f\r\x1b"})
# Some servers put a byte-order mark or white space before the signature.
_PDF_SIGNATURE = re.compile(rb"[\xef\xbb\xbf \t\r\n]*%PDF-\d[.\d]*(?P<sentence>,? [A-Za-z])?")


class ProgramRefused(Refused):
    """The file's name or first bytes are those of a program."""

    def __init__(self) -> None:
        super().__init__(ErrorCode.FILE_TYPE, "it is a program, or can start one")


def detect_format(header: bytes, declared: FileFormat | None = None) -> FileFormat:
    """Detect a file's format from its first `HEADER_BYTES` bytes (fewer if the file is shorter).

    A text can start with a printable signature. It counts only if it is the ``declared`` format's.

    >>> detect_format(b"%PDF-1.7"), detect_format(b"ID3 tags")
    (<FileFormat.PDF: 'a PDF'>, <FileFormat.TEXT: 'a text file'>)
    """
    pdf = _PDF_SIGNATURE.match(header)  # the only format here whose header can be all text
    if pdf and (declared is FileFormat.PDF or not pdf["sentence"] or not _is_text(header)):
        return FileFormat.PDF
    file_format = _detect_by_signature(header)
    return FileFormat.TEXT if file_format is not declared and _is_text(header) else file_format


def _detect_by_signature(header: bytes) -> FileFormat:
    for signature, file_format in _SIGNATURES:
        if header.startswith(signature):
            return file_format
    if header.startswith(b"RIFF"):
        return _RIFF_FORMATS.get(header[8:12], FileFormat.OTHER)
    if _WEBM_SIGNATURE.match(header):
        return FileFormat.WEBM
    return _detect_by_brand(header) if header[4:8] == b"ftyp" else FileFormat.OTHER


def _detect_by_brand(header: bytes) -> FileFormat:
    """Distinguish images from MP4 media by the four-byte brands in the ``ftyp`` box."""
    brand_bytes = header[8 : int.from_bytes(header[:4], "big")]
    brands = {brand_bytes[offset : offset + 4] for offset in range(0, len(brand_bytes), 4)}
    if b"avif" in brands:
        return FileFormat.AVIF
    if brands & _HEIC_BRANDS:
        return FileFormat.HEIC
    return _MAJOR_BRANDS.get(brand_bytes[:4], FileFormat.MP4)


def _is_text(header: bytes) -> bool:
    """Whether the data looks like text in any encoding."""
    return header.startswith(_UTF_16_BOMS) or (
        header != b"" and not set(_BINARY_BYTES) & set(header)
    )


def check_file_type(
    declared_mime: str,
    name: str,
    header: bytes,
    allowed: Collection[str],
) -> FileType:
    """Detect a file's type, with ``declared_mime`` as a hint; raise `Refused` if not allowed.

    A program without a declared type can pass as a .txt or .zip file.
    """
    mime = _normalize_mime(declared_mime)
    file_format = detect_format(
        header, FILE_TYPES[mime].file_format if mime in FILE_TYPES else None
    )
    file_type = _find_type(mime, name, file_format, allowed)
    is_xml = file_type is FILE_TYPES[_XML_TYPE.mime] and name.lower().endswith(".xml")
    if is_xml and OTHER_TYPE.mime in allowed and _XML_TYPE.mime in allowed:
        return _XML_TYPE
    if OTHER_TYPE.mime in allowed and (file_type is None or file_type.mime != mime):
        try:
            file_type = _check_other(file_type, _clean_name(name).lower(), header, allowed)
        except ProgramRefused:
            if file_type is None:
                raise
    if file_type is None:
        raise Refused(ErrorCode.FILE_TYPE, _describe_unsupported(mime, file_format))
    return _check_allowed(file_type, allowed)


def _check_other(
    guess: FileType | None, name: str, header: bytes, allowed: Collection[str]
) -> FileType:
    """Choose between a guessed type and `OTHER_TYPE`: an .svg file is text, an .ai file a PDF."""
    extension = match[0] if (match := _EXTENSION.search(name)) else ""
    by_name = _TYPES_BY_EXTENSION.get(extension)
    if guess is not None:
        if guess.file_format is FileFormat.PDF:
            _check_allowed(guess, allowed)
            return OTHER_TYPE if extension == ".ai" else guess
        if by_name or not extension or guess.file_format not in _AMBIGUOUS_FORMATS:
            return guess
    is_binary_program = _PROGRAM_SIGNATURE.match(header) and not _is_text(header)
    if is_binary_program or header.startswith((b"#!/", b"#! /")) or PROGRAM_NAME.search(name):
        raise ProgramRefused
    if by_name:  # such as an encrypted .xlsx file, which is not a ZIP archive
        _check_allowed(by_name, allowed)
    return OTHER_TYPE


def without_generic_type(mime: str) -> str:
    """Let the name decide: mail programs declare any text, such as an SVG picture, as plain."""
    return "" if _normalize_mime(mime) in ("text/plain", "application/zip") else mime


def _normalize_mime(declared: str) -> str:
    mime = declared.partition(";")[0].strip().lower()
    return _MIME_ALIASES.get(mime, mime)


def check_tracks(file_type: FileType, allowed: Collection[str], *, has_video: bool) -> FileType:
    """Correct the result of `check_file_type` once the file's tracks are known."""
    if file_type.file_format not in _TRACK_FORMATS:
        return file_type
    subtype = file_type.mime.partition("/")[2]
    return _check_allowed(FILE_TYPES[f"{'video' if has_video else 'audio'}/{subtype}"], allowed)


def _check_allowed(file_type: FileType, allowed: Collection[str]) -> FileType:
    if file_type.mime not in allowed:
        raise Refused(ErrorCode.FILE_TYPE, f"{file_type.mime} is not allowed by files.types")
    return file_type


def _describe_unsupported(mime: str, file_format: FileFormat) -> str:
    if mime in FILE_TYPES:
        return f"it was sent as {mime}, but looks like {file_format.value}"
    if mime in UNSPECIFIED_TYPES:
        return f"it looks like {file_format.value}, which is not supported"
    return f"{one_line(mime)[:80]} is not supported"


def _find_type(
    mime: str, name: str, file_format: FileFormat, allowed: Collection[str]
) -> FileType | None:
    """Choose a file type with this format, based on the MIME type or else on the file name."""
    candidates = [
        candidate for candidate in FILE_TYPES.values() if candidate.file_format is file_format
    ]
    if not candidates:
        return None
    if file_format in _TRACK_FORMATS:  # the label is only a guess until the tracks are known
        candidates = [one for one in candidates if one.mime in allowed] or candidates
    default_type = candidates[0]
    declared = next((candidate for candidate in candidates if candidate.mime == mime), None)
    if declared is not None and declared is not default_type:
        return declared
    extensions = (
        (candidate, candidate.extensions) for candidate in candidates if candidate.mime in allowed
    )
    by_name = next(
        (candidate for candidate, suffixes in extensions if name.lower().endswith(suffixes)), None
    )
    if by_name is not None or declared is not None:
        return by_name or declared
    is_unambiguous = file_format not in _AMBIGUOUS_FORMATS or mime in UNSPECIFIED_TYPES
    is_unambiguous |= file_format is FileFormat.TEXT and bool(_DATA_MIME.fullmatch(mime))
    is_ogg_video = (file_format, mime) == (FileFormat.OGG, "video/ogg")
    return default_type if is_unambiguous and not is_ogg_video else None


def safe_file_name(name: str, file_type: FileType) -> str:
    r"""Return a safe file name whose extension matches the type.

    >>> safe_file_name("C:\\a\\evil.html", FILE_TYPES["text/plain"])
    'evil.html.txt'
    >>> safe_file_name("IMG-0001.jpg", FILE_TYPES["image/webp"])
    'IMG-0001.webp'
    """
    clean = _clean_name(name)
    if file_type is OTHER_TYPE:
        start, end = clean[:-_KEPT_END_CHARS], clean[-_KEPT_END_CHARS:]
        return start[: MAX_FILE_NAME_CHARS - len(end)] + end
    if file_type.is_picture:
        clean = _strip_image_extension(clean, file_type)
    extension = next(
        (candidate for candidate in file_type.extensions if clean.lower().endswith(candidate)), None
    )
    if extension is None or len(clean) == len(extension):
        extension = file_type.extensions[0]
        stem = clean
    else:
        stem, extension = clean[: -len(extension)], clean[-len(extension) :]
    return stem[: MAX_FILE_NAME_CHARS - len(extension)] + extension


def _clean_name(name: str) -> str:
    base = unicodedata.normalize("NFC", name).replace("\\", "/").rpartition("/")[2]
    # Remove control characters, and those that change the text direction.
    clean = "".join(char for char in base if unicodedata.category(char)[0] != "C")
    return " ".join(clean.split()).strip(". ") or "file"


def _strip_image_extension(name: str, file_type: FileType) -> str:
    """Remove a mismatched image extension; many programs save every image as .jpg."""
    others = (
        candidate
        for candidate in FILE_TYPES.values()
        if candidate.is_picture and candidate is not file_type
    )
    extensions = (extension for other in others for extension in other.extensions)
    mismatch = next((extension for extension in extensions if name.lower().endswith(extension)), "")
    return name[: len(name) - len(mismatch)] or name
