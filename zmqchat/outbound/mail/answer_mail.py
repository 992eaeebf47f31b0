"""Builds an e-mail with answers, as text and HTML: a chat mail, or a mailbox's reply.

A visitor can type another person's address, and must not be able to write to that person in the
name of the desk. A chat mail therefore has the customer's own words only for a verified address.

A *reply* to an e-mail has the same answers, its mailbox's signature, and no link to the chat.
"""

import codecs
import html
import itertools
import mimetypes
import re
from collections.abc import Collection, Iterator, Mapping, Sequence
from email.message import EmailMessage
from typing import NamedTuple

import msgspec

from zmqchat.i18n.translator import Translator
from zmqchat.outbound.bot_marks import make_marks, offers_person
from zmqchat.outbound.mail.links import link_urls
from zmqchat.outbound.mail.outgoing_mail import PIECE_BYTES, OutgoingMail
from zmqchat.outbound.mail.signature import count_repeated_lines
from zmqchat.outbound.mail.templates import (
    DEFAULT_COLOUR,
    Branding,
    is_dark,
    line_to_html,
    lines_to_html,
    new_mail,
    offer_unsubscribe,
)
from zmqchat.outbound.text import inline
from zmqchat.protocol import formatted_text
from zmqchat.protocol.cases import Rating
from zmqchat.protocol.client_events import File, Message
from zmqchat.protocol.names import one_line
from zmqchat.protocol.text_direction import directed_text

MAX_CHARS = 10_000  # of each message; the link opens the full text
# Of all files together. Encoded, they stay below the 10 MB that many mail servers allow.
MAX_ATTACHED_BYTES = 7_000_000

# Mail clients drop the attributes of <html>, and many don't support CSS logical properties.
# Without colours for text and background, they apply their own dark theme.
_HTML = """\
<!doctype html>
<html lang="{language}" dir="{direction}">
<head><meta name="viewport" content="width=device-width,initial-scale=1"></head>
<body>
<div dir="{direction}" style="max-width:640px;font:16px/1.55 system-ui,sans-serif;\
overflow-wrap:break-word">
{blocks}
</div></body></html>
"""
_BLOCK = '<div style="margin:0 0 12px;{style}">{markup}</div>'
_LINK = '<a href="{url}" style="{style}">{text}</a>'
_THUMB_STYLE = (
    "display:inline-block;margin-top:6px;padding:9px 16px;border:1px solid #838896;"
    "border-radius:22px;color:inherit;text-decoration:none"
)
_PLAIN_LINK_STYLE = "color:inherit;text-decoration:underline"  # Roundcube underlines no links
_SMALL_STYLE = "font-size:14px;color:#585d6b"
_RULE = '<hr style="margin:22px 0 16px;border:0;border-top:1px solid #e3e5ea">'
_AGENT = "{agent}"
_NO_AGENT = re.compile(r"^\{agent\}[ ,|·–-]*\n?|[ ,|·–-]*\{agent\}", re.MULTILINE)
_THUMBS = {Rating.GOOD: ("👍", "answer_mail.good"), Rating.BAD: ("👎", "answer_mail.bad")}


class ChatLinks(NamedTuple):
    """The links of a chat mail. Only the last one acts without a confirmation."""

    open: str
    unsubscribe: str
    one_click_unsubscribe: str  # for mail clients, which send a POST


class MailedNotices(NamedTuple):
    """The notices among an e-mail's answers, and the links that stop only notices."""

    seqs: Collection[int]
    unsubscribe: str
    one_click_unsubscribe: str


class QuotedText(msgspec.Struct, frozen=True):
    """An earlier text, below the signature."""

    heading: str
    text: str


class AnswerContent(NamedTuple):
    """The content of an e-mail with answers."""

    answers: Sequence[Message]
    attachments: Mapping[str, bytes] = {}  # by file id; other files are only named
    is_verified: bool = False  # whether the address is known to be the customer's
    questions: Sequence[Message] = ()  # the customer's messages before the answers
    asks_for_rating: bool = False  # in a chat mail, whose thumbs use its sign-in link
    reads_replies: bool = False
    signature: str = ""  # the mailbox's; otherwise the names of the author and the shop
    quote: QuotedText | None = None
    written: Sequence[Message] | None = None  # if set, only their texts precede the signature
    signs: bool = True  # with `written`: whether the signature is added
    rating_link: str = ""  # for the thumbs of a reply
    rating_translator: Translator | None = None  # if their language is not that of the mail
    notices: MailedNotices | None = None
    is_for_person: bool = False  # a person has got the topic since a bot's answer

    @property
    def has_only_notices(self) -> bool:
        notices = self.notices
        return notices is not None and all(one.seq in notices.seqs for one in self.answers)

    def list_attached(self) -> list[tuple[File, bytes]]:
        files = (answer.file for answer in self.answers if answer.file)
        return [(one, self.attachments[one.id]) for one in files if one.id in self.attachments]


class _Block(NamedTuple):
    """A paragraph in both formats."""

    text: str
    html: str


def build_answer_email(
    content: AnswerContent,
    *,
    sender: str,
    to: str,
    t: Translator,
    branding: Branding,
    links: ChatLinks | None,
    message_id: str,
    subject: str = "",
    subject_prefix: str = "",
) -> EmailMessage:
    """Build a chat mail, or without ``links`` a reply. Complete it with `to_outgoing`.

    ``sender`` and ``to`` must already be encoded with `smtp_address`.
    """
    shop = name = branding.display_name(t)
    agent, *others = {answer.agent for answer in content.answers}
    if agent and agent != shop and not others:
        name = one_line(t("answer_mail.from", agent=agent, name=shop))
    subject = subject or _default_subject(t, shop, is_notice=_is_notice(content, links))
    mail = new_mail(name, sender, to, subject_prefix + subject, message_id)
    notices = content.notices
    if links and notices and content.has_only_notices:
        links, notices = ChatLinks(links.open, *notices[1:]), None
    if stop := links or notices:
        offer_unsubscribe(mail, stop.one_click_unsubscribe)
    writer = _Writer(content, t, branding, links)
    blocks = [*writer.write(), *([writer.offer_stop(notices)] if notices else [])]
    mail.set_content("\n\n".join(block.text for block in blocks) + "\n")
    markup = "\n".join(block.html for block in blocks)
    page = _HTML.format(language=t.language, direction=t.direction, blocks=markup)
    mail.add_alternative(page, subtype="html")
    for file, data in content.list_attached():
        _add_empty_part(mail, file, data)
    return mail


def to_outgoing(
    mail: EmailMessage, content: AnswerContent, to: str, copies: Sequence[str] = ()
) -> OutgoingMail:
    """Join a result of `build_answer_email` with the content of its files."""
    files = [memoryview(data) for _, data in content.list_attached()]
    return OutgoingMail(to, mail.as_bytes(), copies, files)


def describe_signature(template: str, agent: str | None, branding: Branding, t: Translator) -> str:
    """Return the text below an agent's reply."""
    return _Writer(AnswerContent((), signature=template), t, branding, None).sign(agent).text


def _is_notice(content: AnswerContent, links: ChatLinks | None) -> bool:
    """Whether this is a chat mail that answers nothing."""
    return links is not None and all(answer.interim for answer in content.answers)


def _default_subject(t: Translator, shop: str, *, is_notice: bool) -> str:
    """A shop's own subject also applies to notices, unless it has one for them too."""
    name = inline(shop, t.direction)
    has_one_subject = t.is_replaced("answer_mail.subject") and not t.is_replaced(
        "answer_mail.notice_subject"
    )
    if is_notice and not has_one_subject:
        return t("answer_mail.notice_subject", name=name)
    return t("answer_mail.subject", name=name)


def _add_empty_part(mail: EmailMessage, file: File, content: bytes) -> None:
    mime = file.type
    if mime in ("application/octet-stream", "text/plain"):  # stored so that no browser renders it
        guessed, compression = mimetypes.guess_type(f"/{file.name}", strict=False)
        # A ``.fit`` file is a workout far more often than an astronomer's picture.
        mime = guessed if guessed and guessed != "image/fits" and not compression else mime
    maintype, _, subtype = mime.partition("/")
    params = {}
    if maintype in ("message", "multipart"):  # RFC 2046 forbids base64 for these types
        maintype, subtype = "application", "octet-stream"
    elif maintype == "text" and _is_utf8(content):
        params["charset"] = "utf-8"
    # Python would decode a name such as ``=?utf-8?q?=0A?=`` to a line break.
    filename = one_line(file.name).replace("=?", "=_")
    mail.add_attachment(b"", maintype, subtype, filename=filename, params=params)


def _is_utf8(content: bytes) -> bool:
    """Decode in pieces, since a string can need four times the bytes."""
    pieces = (content[at : at + PIECE_BYTES] for at in range(0, len(content), PIECE_BYTES))
    try:
        for _ in codecs.iterdecode(pieces, "utf-8"):
            pass
    except UnicodeDecodeError:
        return False
    return True


class _Writer:
    """Produces the paragraphs of an e-mail."""

    def __init__(
        self, content: AnswerContent, t: Translator, branding: Branding, links: ChatLinks | None
    ):
        self._content = content
        self._t = t
        self._branding = branding
        self._links = links
        colour = branding.colour or DEFAULT_COLOUR
        self._link_style = f"color:{html.escape(colour)}" if is_dark(colour) else _PLAIN_LINK_STYLE

    def write(self) -> Iterator[_Block]:
        content, t = self._content, self._t
        if content.written is not None:
            texts = [self._text(one) for one in content.written if self._caption(one)]
            yield from self._mark(content.answers[0])
            yield from texts
            if content.signs:
                yield from self._sign_below(texts[-1].text if texts else "")
            yield from self._offer_person()
            if content.rating_link:
                yield self._thumbs(content.rating_link)
            if content.quote:
                yield self._quote(content.quote)
            return
        has_text = any(map(self._caption, content.answers))
        if t.is_replaced("answer_mail.intro") or not (has_text or _is_notice(content, self._links)):
            yield _paragraph([self._line(t("answer_mail.intro"))])
        groups = [list(group) for _, group in itertools.groupby(content.answers, _signer)]
        for group in groups:
            yield from self._mark(group[0])
            for answer in group:
                yield from self._answer(answer)
            agent, is_edited, _ = _signer(group[0])
            yield self.sign(agent, is_edited=is_edited, is_last=group is groups[-1])
        yield from self._offer_person()
        if content.rating_link:
            yield self._thumbs(content.rating_link)
        if self._links is None:
            return
        yield _Block("--", _RULE)
        if content.asks_for_rating:
            yield self._thumbs(self._links.open, f"&seq={content.answers[-1].seq}")
        yield from self._footer(self._links)
        if content.is_verified and content.questions:
            text = "\n".join(_truncate(question.msg) for question in content.questions)
            yield self._quote(QuotedText(t("answer_mail.question"), text))

    def _mark(self, answer: Message) -> Iterator[_Block]:
        if answer.automatic:
            yield _paragraph([self._line(make_marks(self._t).mark)], _SMALL_STYLE)

    def _offer_person(self) -> Iterator[_Block]:
        """If replies are not read, link to the chat, which has the button."""
        content = self._content
        answers = [one for one in content.answers if not one.interim]
        if content.is_for_person or not (answers and offers_person(answers[-1])):
            return
        marks = make_marks(self._t)
        if self._links and not content.reads_replies:
            yield _paragraph([self._link(marks.person_label, self._links.open)])
        else:
            yield _paragraph([self._line(marks.person_hint)])

    def _text(self, answer: Message) -> _Block:
        return _linked_paragraph(self._caption(answer), formatted=answer.formatted)

    def _answer(self, answer: Message) -> Iterator[_Block]:
        t = self._t
        if self._caption(answer):
            yield self._text(answer)
        if (file := answer.file) is None:
            return
        name = inline(file.name, t.direction)
        if self._links and file.id not in self._content.attachments:
            yield _paragraph([self._link(t("answer_mail.file", name=name), self._links.open)])
        else:
            yield _paragraph([self._line(name)])

    def _caption(self, answer: Message) -> str:
        """Return an answer's text. That of a file without a caption is the file's name."""
        if answer.file and answer.msg == answer.file.name:
            return ""
        return _truncate(answer.msg) if self._links else answer.msg

    def _sign_below(self, text: str) -> Iterator[_Block]:
        agent = self._content.answers[0].agent
        repeated = count_repeated_lines(self.sign(agent).text, text)
        rest = self.sign(agent, first_line=repeated)
        if rest.text:
            yield rest

    def sign(
        self,
        agent: str | None,
        *,
        is_edited: bool = False,
        is_last: bool = True,
        first_line: int = 0,
    ) -> _Block:
        if is_last and (template := self._content.signature):
            text = template.replace(_AGENT, agent) if agent else _NO_AGENT.sub("", template)
            rest = text.strip().split("\n")[first_line:]
            return _linked_paragraph("\n".join(rest))
        t, website = self._t, self._branding.website
        shop = inline(self._branding.display_name(t), t.direction)
        author = inline(agent or "", t.direction) or shop
        if is_edited and self._links:
            author = t("answer_mail.edited", author=author)
        lines = [] if is_last and author == shop else [self._line(author)]
        if is_last:
            lines.append(self._link(shop, website) if website else self._line(shop))
        return _paragraph(lines[first_line:])

    def _thumbs(self, link: str, suffix: str = "") -> _Block:
        t = self._content.rating_translator or self._t
        thumbs = [
            self._link(f"{sign} {t(key)}", f"{link}&rating={rating}{suffix}", _THUMB_STYLE)
            for rating, (sign, key) in _THUMBS.items()
        ]
        row = _Block("\n".join(one.text for one in thumbs), " ".join(one.html for one in thumbs))
        return _paragraph([self._line(t("answer_mail.rate")), row])

    def _footer(self, links: ChatLinks) -> Iterator[_Block]:
        t = self._t
        note = t("answer_mail.reply" if self._content.reads_replies else "answer_mail.note")
        chat = [self._line(note), self._link(t("answer_mail.open"), links.open)]
        stop = [self._link(t("mail.stop"), links.unsubscribe, _PLAIN_LINK_STYLE)]
        if self._content.has_only_notices:
            stop.insert(0, self._line(t("mail.notices_intro")))
        elif not self._content.is_verified:
            stop.insert(0, self._line(t("answer_mail.why")))
        yield _paragraph([_join(chat, " ", " ")])
        private = self._line(t("answer_mail.private"))
        yield _paragraph([private, _join(stop, " ", " ")], _SMALL_STYLE)

    def offer_stop(self, notices: MailedNotices) -> _Block:
        link = self._link(self._t("mail.stop"), notices.unsubscribe, _PLAIN_LINK_STYLE)
        question = self._line(self._t("mail.notices_intro"))
        return _paragraph([_join([question, link], " ", " ")], _SMALL_STYLE)

    def _quote(self, quoted: QuotedText) -> _Block:
        side = "right" if self._t.direction == "rtl" else "left"
        text, markup = _render(quoted.text)
        title = [self._line(quoted.heading)] if quoted.heading else []
        # Mail programs fold a citation. A forwarded text, which has no heading, must stay visible.
        kind = ' type="cite"' if title and not self._links else ""
        quote = _Block(
            "\n".join(f"> {line}" for line in text.splitlines()),
            f'<blockquote{kind} style="margin:4px 0;padding:0 12px;border:0;'
            f'border-{side}:2px solid #e3e5ea">{markup}</blockquote>',
        )
        return _paragraph([_join([*title, quote], "\n", "")], _SMALL_STYLE)

    @staticmethod
    def _line(text: str) -> _Block:
        return _Block(text, line_to_html(text))

    def _link(self, text: str, url: str, style: str = "") -> _Block:
        style = style or self._link_style
        markup = _LINK.format(url=html.escape(url), style=style, text=line_to_html(text))
        return _Block(f"{text}: {url}", markup)


def _render(text: str, *, formatted: bool = False) -> _Block:
    if formatted or formatted_text.MARK in text:
        plain = formatted_text.to_text(text, formatted=formatted)
        return _Block(directed_text(plain), formatted_text.to_html(text, formatted=formatted))
    parts = map(lines_to_html, text.split("\n\n"))
    return _Block(directed_text(text), formatted_text.PARAGRAPH_GAP.join(parts))


def _linked_paragraph(text: str, *, formatted: bool = False) -> _Block:
    """Render the shop's own words. The URLs in a quote of others' words are not linked."""
    plain, markup = _render(text, formatted=formatted)
    return _paragraph([_Block(plain, link_urls(markup))])


def _join(blocks: Sequence[_Block], in_text: str, in_html: str) -> _Block:
    return _Block(in_text.join(b.text for b in blocks), in_html.join(b.html for b in blocks))


def _paragraph(lines: Sequence[_Block], style: str = "") -> _Block:
    text, markup = _join(lines, "\n", "<br>")
    return _Block(text, _BLOCK.format(style=style, markup=markup))


def _signer(answer: Message) -> tuple[str | None, bool, bool]:
    return answer.agent, bool(answer.version), answer.automatic


def _truncate(text: str) -> str:
    return text if len(text) <= MAX_CHARS else f"{text[:MAX_CHARS]}…"
