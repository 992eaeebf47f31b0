"""The headers of all e-mails, and the layout of those to the team, as plain text and HTML."""

import datetime
import html
import re
import secrets
from collections.abc import Mapping, Sequence
from email.header import Header
from email.message import EmailMessage
from email.policy import SMTP
from typing import Literal, NamedTuple

from zmqchat.i18n.translator import Translator
from zmqchat.outbound.text import inline
from zmqchat.protocol import team_mail
from zmqchat.protocol.formatted_text import keep_spaces
from zmqchat.protocol.names import clean_name, one_line
from zmqchat.protocol.text_direction import directed_html, directed_text

DEFAULT_COLOUR = "#5b3cc4"  # the default of the web pages
_MIN_CONTRAST = 4.5  # contrast ratio, as defined by WCAG 2

# An encoded line may have 76 characters (RFC 2045), and an encoded word 75 (RFC 2047).
_LINE_CHARS = 76
_POLICY = SMTP.clone(max_line_length=_LINE_CHARS, cte_type="7bit", refold_source="none")

# Mail clients drop the attributes of <html>, and many don't support CSS logical properties.
_HTML = """\
<!doctype html>
<html lang="{language}" dir="{direction}">
<body style="margin:0;background:#f1f2f5;font:16px/1.5 sans-serif;color:#1b1d23">
<div dir="{direction}" style="max-width:560px;margin:0 auto;background:#fff">
<p style="margin:0;padding:16px 24px;background:{colour};color:{on_colour}">\
{logo}<b dir="auto">{name}</b></p>
<div style="padding:8px 24px 24px;overflow-wrap:break-word">
<p>{intro}</p>
{quotes}
<p style="margin:24px 0"><a href="{url}" style="display:inline-block;padding:10px 20px;\
border-radius:6px;background:{colour};color:{on_colour};text-decoration:none">{button}</a></p>
<p style="font-size:13px;color:#5c6070">{note}{footer}</p>
</div></div></body></html>
"""
_QUOTE = """\
<blockquote style="margin:12px 0;padding:8px 12px;border:0;border-{start}:3px solid {colour}">\
<strong dir="auto">{title}</strong>{lines}</blockquote>"""
_LOGO = '<img src="{url}" alt="" height="32" style="margin-{end}:12px;vertical-align:middle">'
_LINK = '<a href="{url}" style="color:inherit;text-decoration:underline">{text}</a>'

NoticeKind = Literal["test", "reset", "invitation", "confirmation"]


class Branding(NamedTuple):
    """The appearance of an e-mail."""

    name: str | None = None
    colour: str | None = None
    logo: str | None = None  # an absolute URL
    website: str = ""

    def display_name(self, t: Translator) -> str:
        return clean_name(self.name or "") or t("mail.desk")


class MailLinks(NamedTuple):
    """The links of an e-mail."""

    open: str  # the target of the button
    unsubscribe: str = ""  # a page that asks for confirmation
    one_click_unsubscribe: str = ""  # for mail clients, which send a POST
    unsubscribe_label: str = "mail.stop"  # a translation key


class MailQuote(NamedTuple):
    """A quoted block of text; its title is a link if ``url`` is set."""

    title: str
    text: str
    url: str = ""


class MailContent(NamedTuple):
    """The translated, unescaped parts of an e-mail."""

    subject: str
    intro: str
    quotes: Sequence[MailQuote]
    button: str
    note: str
    links: MailLinks


def build_notice(
    kind: NoticeKind,
    values: Mapping[str, str],
    *,
    sender: str,
    to: str,
    t: Translator,
    branding: Branding,
    url: str,
) -> EmailMessage:
    """Build an e-mail with one link for a team member; ``values`` fill the placeholders."""
    values = {"name": branding.display_name(t), **values}
    in_line = {name: inline(value, t.direction) for name, value in values.items()}
    subject, intro, button, note = (
        t(f"{kind}_mail.{key}", **in_line) for key in ("subject", "intro", "open", "note")
    )
    content = MailContent(subject, intro, (), button, note, MailLinks(url))
    message_id = secrets.token_hex(16)
    return render_email(content, t, branding, sender=sender, to=to, message_id=message_id)


def render_email(
    content: MailContent,
    t: Translator,
    branding: Branding,
    *,
    sender: str,
    to: str,
    message_id: str,
) -> EmailMessage:
    """Render an e-mail; ``sender`` and ``to`` must already be encoded with `smtp_address`."""
    mail = new_mail(branding.display_name(t), sender, to, content.subject, message_id)
    team_mail.mark(mail, message_id, sender)
    offer_unsubscribe(mail, content.links.one_click_unsubscribe)
    mail.set_content(_render_text(content, t))
    mail.add_alternative(_render_html(content, t, branding), subtype="html")
    return mail


def new_mail(name: str, sender: str, to: str, subject: str, message_id: str) -> EmailMessage:
    mail = EmailMessage(_POLICY)
    # Use raw headers: when folding, Python would encode long addresses and links, and drop quotes.
    mail.set_raw("From", f"{_encode_display_name(name)}\r\n <{sender}>")
    mail.set_raw("To", to)
    mail.set_raw("Message-ID", f"<{message_id}@{sender.rpartition('@')[2]}>")
    mail.set_raw("Subject", _encode_subject(subject))
    mail["Date"] = datetime.datetime.now(datetime.UTC)
    mail["Auto-Submitted"] = "auto-generated"
    return mail


def offer_unsubscribe(mail: EmailMessage, url: str) -> None:
    if url.startswith("https:"):  # required by RFC 8058
        mail.set_raw("List-Unsubscribe", f"<{url}>")
        mail["List-Unsubscribe-Post"] = "List-Unsubscribe=One-Click"


def _render_text(content: MailContent, t: Translator) -> str:
    paragraphs = [
        content.intro,
        *map(_quote_as_text, content.quotes),
        f"{content.button}: {content.links.open}\n{content.note}",
    ]
    if content.links.unsubscribe:
        paragraphs.append(f"{t(content.links.unsubscribe_label)}: {content.links.unsubscribe}")
    return "\n\n".join(paragraphs) + "\n"


def _quote_as_text(quote: MailQuote) -> str:
    text = directed_text(f"{one_line(quote.title)}\n{quote.text}")
    return f"{text}\n{quote.url}" if quote.url else text


def _render_html(content: MailContent, t: Translator, branding: Branding) -> str:
    colour, links = html.escape(branding.colour or DEFAULT_COLOUR), content.links
    start, end = ("right", "left") if t.direction == "rtl" else ("left", "right")
    return _HTML.format(
        direction=t.direction,
        language=t.language,
        colour=colour,
        on_colour="#ffffff" if is_dark(colour) else "#000000",
        logo=_LOGO.format(url=html.escape(branding.logo), end=end) if branding.logo else "",
        name=line_to_html(branding.display_name(t)),
        intro=line_to_html(content.intro),
        quotes="\n".join(
            _QUOTE.format(
                colour=colour,
                start=start,
                title=line_to_html(one_line(title), url),
                lines=lines_to_html(text),
            )
            for title, text, url in content.quotes
        ),
        url=html.escape(links.open),
        button=line_to_html(content.button),
        note=line_to_html(content.note),
        footer=f"<br>{line_to_html(t(links.unsubscribe_label), links.unsubscribe)}"
        if links.unsubscribe
        else "",
    )


def line_to_html(text: str, url: str = "") -> str:
    escaped = keep_spaces(directed_html(text).replace("\n", "<br>"))
    return _LINK.format(url=html.escape(url), text=escaped) if url else escaped


def lines_to_html(text: str) -> str:
    """Give each line its own direction; many mail programs lack ``unicode-bidi: plaintext``."""
    if text.isascii():
        return f'<div dir="ltr">{line_to_html(text)}</div>'
    lines = (line_to_html(line) or "<br>" for line in text.splitlines())
    return "".join(f'<div dir="auto">{line}</div>' for line in lines)


def _encode_subject(subject: str) -> str:
    """Encode a subject. Python would decode a name such as ``=?utf-8?q?=0A?=`` to a line break."""
    subject = one_line(subject)
    is_plain = subject.isascii() and "=?" not in subject
    header = Header(subject, "ascii" if is_plain else "utf-8", _LINE_CHARS, header_name="Subject")
    return header.encode(linesep="\r\n")


def _encode_display_name(name: str) -> str:
    """Encode a display name for a header, quoted or as encoded words."""
    if name.isascii() and "=?" not in name:
        return '"' + re.sub(r'(["\\])', r"\\\1", name) + '"'
    return Header(name, "utf-8", maxlinelen=_LINE_CHARS, header_name="From").encode(linesep="\r\n")


def is_dark(colour: str) -> bool:
    """Whether a colour has enough contrast with white for text.

    >>> is_dark("#3b5bdb"), is_dark("#ffd43b")
    (True, False)
    """
    components = (int(colour[start : start + 2], 16) / 255 for start in (1, 3, 5))
    red, green, blue = (
        value / 12.92 if value <= 0.04045 else ((value + 0.055) / 1.055) ** 2.4
        for value in components
    )
    luminance = 0.2126 * red + 0.7152 * green + 0.0722 * blue
    return bool(1.05 / (luminance + 0.05) >= _MIN_CONTRAST)
