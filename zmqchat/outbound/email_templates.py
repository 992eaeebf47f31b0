"""E-mails to customers and to the team, as plain text and HTML.

They contain no text from customers, not even a name: a customer can enter another person's address,
and must not be able to send them messages in the name of the desk.
"""

from __future__ import annotations

import datetime
import html
import re
import secrets
from collections.abc import Mapping, Sequence
from email.header import Header
from email.message import EmailMessage
from email.policy import SMTP
from typing import Literal, NamedTuple

from zmqchat.outbound.texts import Translator
from zmqchat.protocol.client_events import Message
from zmqchat.protocol.names import clean_name

DEFAULT_COLOUR = "#5b3cc4"  # the default of the web pages
MAX_CHARS = 2000  # maximum length of each quoted reply; the link opens the full text
_MIN_CONTRAST = 4.5  # contrast ratio, as defined by WCAG 2

# RFC 2045 allows 76 characters in a line of an encoded text, RFC 2047 75 in an encoded word.
_LINE_CHARS = 76
_POLICY = SMTP.clone(max_line_length=_LINE_CHARS, cte_type="7bit", refold_source="none")

_HTML = """\
<!doctype html>
<html lang="{language}">
<body style="margin:0;background:#f1f2f5;font:16px/1.5 sans-serif;color:#1b1d23">
<div style="max-width:560px;margin:0 auto;background:#fff">
<p style="margin:0;padding:16px 24px;background:{colour};color:{on_colour}">{logo}<b>{name}</b></p>
<div style="padding:8px 24px 24px">
<p>{intro}</p>
{answers}
<p style="margin:24px 0"><a href="{open_url}" style="display:inline-block;padding:10px 20px;\
border-radius:6px;background:{colour};color:{on_colour};text-decoration:none">{open}</a></p>
<p style="font-size:13px;color:#5c6070">{note}{footer}</p>
</div></div></body></html>
"""
_ANSWER = """\
<blockquote style="margin:12px 0;padding:8px 12px;border-left:3px solid {colour}">\
<strong>{agent}</strong><br>{text}</blockquote>"""
_LOGO = '<img src="{url}" alt="" height="32" style="margin-right:12px;vertical-align:middle">'
_STOP_LINK = '<br><a href="{url}" style="color:#5c6070">{text}</a>'

NoticeKind = Literal["test", "reset"]


class Branding(NamedTuple):
    """The appearance of an e-mail."""

    name: str | None = None
    colour: str | None = None
    logo: str | None = None  # an absolute URL


class MailLinks(NamedTuple):
    """The links of an e-mail."""

    open: str
    stop: str  # a page that asks for confirmation
    one_click_stop: str  # for mail clients, which send a POST


def build_email(
    answers: Sequence[Message],
    *,
    sender: str,
    to: str,
    language: str,
    branding: Branding,
    links: MailLinks,
    message_id: str,
) -> EmailMessage:
    """Build an e-mail that quotes agent replies.

    ``sender`` and ``to`` must already be encoded with `smtp_address`.
    """
    strings = _strings("answer", language, branding, {})
    mail = _new_mail(strings["name"], sender, to, strings["subject"], message_id)
    if links.one_click_stop.startswith("https:"):  # required by RFC 8058
        mail.set_raw("List-Unsubscribe", f"<{links.one_click_stop}>")
        mail["List-Unsubscribe-Post"] = "List-Unsubscribe=One-Click"
    texts = [(answer.agent or strings["name"], _truncate(answer.msg)) for answer in answers]
    body = "\n\n".join(f"{agent}:\n{text}" for agent, text in texts)
    mail.set_content(
        f"{strings['intro']}\n\n{body}\n\n{strings['open']}: {links.open}\n{strings['note']}\n\n"
        f"{strings['stop']}: {links.stop}\n"
    )
    quotes = "\n".join(
        _ANSWER.format(
            colour=strings["colour"],
            agent=html.escape(agent),
            text=html.escape(text).replace("\n", "<br>"),
        )
        for agent, text in texts
    )
    footer = _STOP_LINK.format(url=html.escape(links.stop), text=html.escape(strings["stop"]))
    mail.add_alternative(_render_html(strings, links.open, quotes, footer), subtype="html")
    return mail


def build_notice(
    kind: NoticeKind,
    values: Mapping[str, str],
    *,
    sender: str,
    to: str,
    language: str,
    branding: Branding,
    url: str,
) -> EmailMessage:
    """Build an e-mail with one link for a team member; ``values`` fill the placeholders."""
    strings = _strings(kind, language, branding, values)
    mail = _new_mail(strings["name"], sender, to, strings["subject"], secrets.token_hex(16))
    mail.set_content(f"{strings['intro']}\n\n{strings['open']}: {url}\n{strings['note']}\n")
    mail.add_alternative(_render_html(strings, url), subtype="html")
    return mail


def _strings(
    kind: str, language: str, branding: Branding, values: Mapping[str, str]
) -> dict[str, str]:
    """Return the translations and the appearance, as unescaped values for the templates."""
    t = Translator(language)
    name = clean_name(branding.name or "") or t("mail.desk")
    colour = branding.colour or DEFAULT_COLOUR
    keys = ("subject", "intro", "open", "note")
    return {key: t(f"{kind}_mail.{key}", name=name, **values) for key in keys} | {
        "stop": t("mail.stop"),
        "language": t.language,
        "name": name,
        "colour": colour,
        "on_colour": _text_colour(colour),
        "logo_url": branding.logo or "",
    }


def _new_mail(name: str, sender: str, to: str, subject: str, message_id: str) -> EmailMessage:
    mail = EmailMessage(_POLICY)
    # Set raw, because Python would encode long addresses and links when folding, and drop quotes.
    mail.set_raw("From", f"{_encode_display_name(name)}\r\n <{sender}>")
    mail.set_raw("To", to)
    mail.set_raw("Message-ID", f"<{message_id}@{sender.rpartition('@')[2]}>")
    mail["Subject"] = subject
    mail["Date"] = datetime.datetime.now(datetime.UTC)
    mail["Auto-Submitted"] = "auto-generated"
    return mail


def _render_html(strings: Mapping[str, str], url: str, answers: str = "", footer: str = "") -> str:
    """Render the HTML body; ``answers`` and ``footer`` are already HTML."""
    escaped = {key: html.escape(value) for key, value in strings.items()}
    logo = _LOGO.format(url=escaped["logo_url"]) if escaped["logo_url"] else ""
    return _HTML.format(
        open_url=html.escape(url), logo=logo, answers=answers, footer=footer, **escaped
    )


def _encode_display_name(name: str) -> str:
    """Encode a display name for a header, quoted or as encoded words."""
    if name.isascii():
        return '"' + re.sub(r'(["\\])', r"\\\1", name) + '"'
    return Header(name, "utf-8", maxlinelen=_LINE_CHARS, header_name="From").encode(linesep="\r\n")


def _truncate(text: str) -> str:
    return text if len(text) <= MAX_CHARS else f"{text[:MAX_CHARS]}…"


def _text_colour(colour: str) -> str:
    """Return white or black as the text colour for a background.

    >>> _text_colour("#3b5bdb"), _text_colour("#ffd43b")
    ('#ffffff', '#000000')
    """
    parts = (int(colour[start : start + 2], 16) / 255 for start in (1, 3, 5))
    red, green, blue = (
        part / 12.92 if part <= 0.04045 else ((part + 0.055) / 1.055) ** 2.4 for part in parts
    )
    luminance = 0.2126 * red + 0.7152 * green + 0.0722 * blue
    return "#ffffff" if 1.05 / (luminance + 0.05) >= _MIN_CONTRAST else "#000000"
