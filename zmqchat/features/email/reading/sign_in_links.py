"""Removes our sign-in links, rating links and tokens from text, however a mail returns them.

Mail programs break a link over quoted lines, and scanners wrap it in their own URL. The search
therefore runs on *views* of the text: each has no gaps, and one level of escapes less than the
one before. A match is mapped back to the text, and the URL around it is replaced.

Tokens are recognized by their form, not by their signature: a damaged or expired one must go too.
"""

import base64
import bisect
import functools
import html
import re
from collections.abc import Callable, Iterator, Sequence

import msgspec

from zmqchat.protocol.tokens import MAX_TOKEN_CHARS

REMOVED = "[link removed]"

_HEADER = "eyJhbGciOiJIUzI1NiIsInR5cCI6IkpXVCJ9"  # {"alg":"HS256","typ":"JWT"}
_CLAIMS_START = "eyJzdWIiOi"  # {"sub":
_CLAIMS = frozenset({"sub", "role", "name", "exp"})
_TOKEN = re.compile(
    rf"(?:{_HEADER}\.)?({_CLAIMS_START}[\w-]{{0,{MAX_TOKEN_CHARS}}}+)\.[\w-]{{43}}", re.ASCII
)
_ONE_TIME_LINK = re.compile(r"/sign-in(?:\?invited)?[#*]link=?[\w-]{32}", re.ASCII)
# What precedes a token. Proofpoint writes "_" for "/", or "*" for "#". A "=" at the end of a line
# looks like a soft line break, and is missing in the views.
_LINK_START = re.compile(
    r"[/_](?:mail(?:\?[\w=&;.%-]{0,200})?[#*](?:open|rate|stop(?:-alerts|-notices)?)"
    r"|sign-in(?:\?invited)?[#*](?:link|reset|confirm)"
    r"|api[/_]mail[/_]stop(?:-alerts|-notices)?\?token)(?:=(?=[\w-]{8})|(?=eyJ))",
    re.ASCII,
)
_TOKEN_START = re.compile(rf"{_HEADER}\.{_CLAIMS_START}")
# Scanners that replace a link with a key for it. Following theirs would sign the reader in.
_OPAQUE_LINK = re.compile(
    r"https?://[\w.-]{0,60}(?:mimecast(?:protect)?\.com/s/|inky\.com/link\?"
    r"|atpscan\.global\.hornetsecurity\.com|defend\.egress\.com/)[\w/?&=;.%~-]{8}",
    re.ASCII | re.IGNORECASE,
)
_OPAQUE_TARGET = re.compile(r"[?&;]domain=([\w.-]+)", re.ASCII | re.IGNORECASE)

_GAP = re.compile(
    r"[=!][ \t]{0,8}\r?\n[\s>|]*"  # soft line breaks; Sendmail's break in a long line
    r"|\?=\s*=\?[\w-]{1,40}\?[BbQq]\?"  # between encoded words
    r'|"?;\s*(?:file)?name\*\d+\*?="?'  # between the sections of a file name
    r"|</?[A-Za-z:]{1,10} ?/?>|<(?:span|div|p|br|wbr|font)\s(?:(?!eyJ)[^<>%]){0,200}>"
    r"|\r?\n[ >]{0,8}(?:[A-Z]{1,3}>|[:#]) "  # rare quote marks
    r"|[\s>|\x80-\U0010ffff]+"
)
_ESCAPE = re.compile(
    r"%([0-9A-Fa-f]{2})|=([0-9A-F]{2})|\\u00([0-9A-Fa-f]{2})"
    r"|[-*](2[36DEF]|3[ADF]|5F)"  # Proofpoint
    r"|&#?\w{2,10};",
    re.ASCII,
)
_MAX_LEVELS = 5  # of escapes
_WINDOW_CHARS = 2**18  # bounds the memory for the views of a long text
_OVERLAP_CHARS = 2**15

_URL_CHARS = r"[\w%&=;:.,+/*!$#?@~-]"
_URL_BEFORE = re.compile(rf"https?(?::|%3A){_URL_CHARS}*\Z", re.ASCII | re.IGNORECASE)
_MAX_URL_START_CHARS = 500
_URL_REST = re.compile(rf"(?:{_URL_CHARS}*[\w=/$;-])?", re.ASCII)
# Further lines of a link or of base64, if the length is not known.
_NEXT_LINE = re.compile(
    r"[ \t]*\r?\n[> \t]*(?!https?:|[_=*-]{4})"
    r"(?:[\w%&=.+/-]{24,}|(?=[A-Za-z]+[\d=+/_]|\d+[A-Za-z])[\w=+/-]+(?=\r?$))",
    re.ASCII | re.MULTILINE,
)

_BINARY_TOKENS = (
    re.compile(rf"{_HEADER}\.{_CLAIMS_START}[\w.-]+".encode()),
    re.compile(rb"#link=[\w-]{32}"),
    re.compile(re.escape(f"{_HEADER}.{_CLAIMS_START}".encode("utf-16-le")) + rb"[\w.\0-]+"),
)
_TNEF_SIGNATURE = b"\x78\x9f\x3e\x22"

_Span = tuple[int, int]
_OnToken = Callable[[str], None]  # receives each complete token


def _in_base64(*texts: str) -> re.Pattern[str]:
    """Return a pattern for the texts within base64, at each of the three offsets."""
    forms = (
        base64.b64encode(bytes(offset) + text.encode()).decode()[
            (offset * 4 + 2) // 3 : (offset + len(text)) * 4 // 3
        ]
        for text in texts
        for offset in range(3)
    )
    return re.compile("|".join(form.replace("/", "[/_]").replace("+", "[+-]") for form in forms))


_ENCODED_START = _in_base64(
    f"J9.{_CLAIMS_START}",
    f"J9%2E{_CLAIMS_START}",
    "#open=ey",
    "#rate=ey",
    "-in#link=",
    "invited#link=",
    "%23link%3D",
)
# The last claims and the signature, for a link whose first line a scanner has rewritten.
_LAST_CLAIMS = _in_base64(',"pv":').pattern
_TOKEN_END = re.compile(rf"(?:{_LAST_CLAIMS})[\w-]{{0,200}}+\.[\w-]{{43}}", re.ASCII)


class _View:
    """A text after a substitution, whose positions can be mapped back to the first text."""

    def __init__(
        self, source: _View | str, pattern: re.Pattern[str], replace: Callable[[re.Match[str]], str]
    ) -> None:
        self._source, self._pattern, self._replace = source, pattern, replace
        self._source_text = source if isinstance(source, str) else source.text
        self.text: str = pattern.sub("" if pattern is _GAP else replace, self._source_text)

    @functools.cached_property
    def _shifts(self) -> list[tuple[int, int]]:
        """Each position from which on the source's positions are greater by another amount."""
        shifts = [(0, 0)]
        for match in self._pattern.finditer(self._source_text):
            shift = shifts[-1][1] + len(match[0]) - len(self._replace(match))
            shifts.append((match.end() - shift, shift))
        return shifts

    def locate(self, start: int, end: int) -> _Span:
        """Map a span back, without the gaps at its ends."""
        is_gap = self._pattern is _GAP
        start, end = self._move(start), self._move(end - 1) + 1 if is_gap else self._move(end)
        return (start, end) if isinstance(self._source, str) else self._source.locate(start, end)

    def _move(self, position: int) -> int:
        index = bisect.bisect_right(self._shifts, position, key=lambda shift: shift[0])
        return position + self._shifts[index - 1][1]


def remove_links(text: str, hosts: Sequence[str] = (), on_token: _OnToken | None = None) -> str:
    r"""Replace each of our links and tokens with `REMOVED`.

    A scanner's link that hides its target is removed too, unless it names a domain that is not
    among our ``hosts``. Without ``hosts``, every such link is removed.

    >>> remove_links("Open https://chat.example/sign-in#link=" + "a" * 9 + "\n> " + "b" * 23 + ".")
    'Open [link removed].'
    """
    spans: list[_Span] = []
    for offset in range(0, len(text), _WINDOW_CHARS):
        window = text[offset : offset + _WINDOW_CHARS + _OVERLAP_CHARS]
        spans += (
            (offset + start, offset + end)
            for start, end in _find_links(window, hosts, on_token)
            if start < _WINDOW_CHARS
        )
    pieces, position = [], 0
    for start, end in sorted(spans):
        if start >= position:
            url = _URL_BEFORE.search(text, max(position, start - _MAX_URL_START_CHARS), start)
            pieces += [text[position : url.start() if url else start], REMOVED]
        if end > position:
            position = _skip(_URL_REST, text, end)
    return "".join([*pieces, text[position:]])


def overwrite_tokens(data: bytes) -> bytes:
    """Overwrite plain tokens in a binary file, such as a PDF, whose offsets must not change."""
    for pattern in _BINARY_TOKENS:
        data = pattern.sub(lambda token: re.sub(rb"[^\0]", b"x", token[0]), data)
    return data


def destroy_compressed_text(data: bytes) -> bytes:
    """Make the compressed copy of the text in Outlook's winmail.dat unreadable. Its files stay."""
    mark = data.find(b"LZFu", 8) if data.startswith(_TNEF_SIGNATURE) else -1
    if mark < 0:
        return data
    start = mark + 8
    end = max(start, mark - 4 + int.from_bytes(data[mark - 8 : mark - 4], "little"))
    return data[:start] + bytes(sorted(data[start:end])) + data[end:]  # retains the checksum


def _find_links(text: str, hosts: Sequence[str], on_token: _OnToken | None) -> Iterator[_Span]:
    complete: dict[int, int] = {}  # by their start; a later view may undo what was no escape
    rests: dict[int, int] = {}
    foreign: set[int] = set()
    starts: set[_Span] = set()
    for view in _make_views(text):
        for token in _TOKEN.finditer(view.text) if _CLAIMS_START in view.text else ():
            start, end = view.locate(*token.span())
            if (claims := _read_claims(token[1])) >= _CLAIMS:
                complete.setdefault(start, end)
                if on_token:
                    on_token(token[0])
            elif claims:
                foreign.add(start)
        for rest in _TOKEN_END.finditer(view.text):
            rests.setdefault(*view.locate(*rest.span()))
        for link in _ONE_TIME_LINK.finditer(view.text):
            complete.setdefault(*view.locate(*link.span()))
        for pattern in (_LINK_START, _TOKEN_START, _ENCODED_START):
            starts.update(view.locate(*match.span()) for match in pattern.finditer(view.text))
        for link in _OPAQUE_LINK.finditer(view.text):
            start, end = view.locate(*link.span())
            if not _is_foreign(text[start : _skip(_URL_REST, text, end)], hosts):
                yield start, end
    yield from complete.items()
    yield from rests.items()
    yield from _extend(text, {span for span in starts if span[0] not in foreign}, complete)


def _extend(text: str, starts: set[_Span], complete: dict[int, int]) -> Iterator[_Span]:
    """Extend the starts of links to their probable ends."""
    ends = sorted(complete.values())
    token_starts = sorted(complete)
    reach = 0
    for start, end in sorted(starts):
        if end <= reach:
            continue
        reach = _skip(_URL_REST, text, end)
        index = bisect.bisect_right(ends, start)
        if index == len(ends) or token_starts[index] > reach + 10:  # incomplete, or encoded
            while line := _NEXT_LINE.match(text, reach):
                reach = line.end()
        yield start, reach


def _make_views(text: str) -> Iterator[_View]:
    source: _View | str = text
    for _ in range(_MAX_LEVELS + 1):
        view = _View(source, _GAP, lambda _gap: "")
        yield view
        source = _View(view, _ESCAPE, _unescape)
        if source.text == view.text:
            return


def _unescape(escape: re.Match[str]) -> str:
    if escape.lastindex:
        return chr(int(escape[escape.lastindex], 16))
    character = html.unescape(escape[0])
    return character if len(character) == 1 else escape[0]


def _read_claims(text: str) -> frozenset[str]:
    """Return the names of a token's claims; none if it is damaged."""
    try:
        claims = base64.urlsafe_b64decode(text + "==")
        return frozenset(msgspec.json.decode(claims, type=dict[str, msgspec.Raw]))
    except ValueError, msgspec.DecodeError, RecursionError:
        return frozenset()


def _is_foreign(link: str, hosts: Sequence[str]) -> bool:
    """Whether a scanner's link names a target that is none of our hosts."""
    target = _OPAQUE_TARGET.search(link)
    if target is None or not hosts:
        return False
    domain = target[1].lower()
    return not any(domain in host.lower() for host in hosts)  # it may be shortened


def _skip(pattern: re.Pattern[str], text: str, position: int) -> int:
    match = pattern.match(text, position)
    return match.end() if match else position
