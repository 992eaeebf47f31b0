"""Turns the text and the attachments of a mail into the parts of messages."""

import dataclasses
import hashlib
import itertools
import re
from collections.abc import Mapping

from zmqchat.config import Config
from zmqchat.errors import Refused
from zmqchat.features.email.intake.context import list_picture_hashes
from zmqchat.features.email.intake.records import RefusedFile, RepeatedPicture
from zmqchat.features.email.layout.records import (
    ONLY_LINK,
    Layout,
    LayoutSource,
    Markup,
    Presentation,
)
from zmqchat.features.email.reading.limits import MAX_LOGO_BYTES, TEXT_CONTINUES, describe_problem
from zmqchat.features.email.reading.mail import Mail, MailFile, MailKind
from zmqchat.features.email.text.html import split_hidden
from zmqchat.protocol.client_events import File
from zmqchat.protocol.file_types import ProgramRefused
from zmqchat.protocol.labels import is_person_label
from zmqchat.protocol.names import is_blank, one_line
from zmqchat.store.cases.thanks import is_thanks
from zmqchat.store.channels.incoming import describe_missing_file, split_into_messages
from zmqchat.store.database import Store
from zmqchat.web.uploads.received_file import describe_refusal, store_received_file

MAX_TEXT_MESSAGES = 4  # per mail; the original has the rest
MAX_BANNER_BYTES = 200_000  # of a picture that counts as a logo when it is repeated
MORE_IS_FOLDED = "[more text is folded]"
# A quoted line, a rule, or a line of a copied header.
_QUOTE = re.compile(r"^>|^[-_]{5}|^[\w* ]{1,20}[:\uff1a] ", re.MULTILINE)
_UNOPENED = {
    "winmail.dat": "is a package of Outlook with files or text; open it with a winmail.dat viewer",
    "smime.p7m": "is an encrypted or signed e-mail; open the original in a mail program",
}


@dataclasses.dataclass
class Content:
    """The parts of one mail. Until they are stored, a seq here is an index in ``parts``."""

    parts: list[str | File]
    logos: dict[int, str] = dataclasses.field(default_factory=dict)  # hashes, by seq
    folded: list[int] = dataclasses.field(default_factory=list)  # seqs, among those
    refused: list[RefusedFile] = dataclasses.field(default_factory=list)
    repeated: dict[str, RepeatedPicture] = dataclasses.field(default_factory=dict)  # by hash
    is_thanks: bool = False  # the text needs no answer
    wants_person: bool = False
    uploader: str = ""  # of the files
    heading: str = ""  # the lines before the text that name its sender and subject
    presentation: Presentation = dataclasses.field(default_factory=Presentation)
    pictures: list[int] = dataclasses.field(default_factory=list)  # seqs, in the mail's order

    @property
    def layout(self) -> Layout | None:
        return self.presentation.layout

    def to_layout_source(self, markup: Markup, body: str) -> LayoutSource:
        """Call this before files are added."""
        text = "\n".join(part for part in self.parts if isinstance(part, str))
        start = len(self.heading) if text.startswith(self.heading) else 0
        return LayoutSource(markup, body, text, start)


def make_text(mail: Mail, *, has_new_subject: bool) -> str:
    text = f"[not read: {describe_problem(mail.problem)}]" if mail.problem else mail.text
    if is_blank(text[:1000]) and len(text) <= 1000:
        text = mail.subject or "[no text]"
    elif has_new_subject:
        text = f"{mail.subject}\n\n{text}"
    names = {file.name.lower() for file in mail.attachments}
    return text + "".join(
        f"\n\n[not read: {name} {note}]" for name, note in _UNOPENED.items() if name in names
    )


def has_quote(mail: Mail) -> bool:
    """Whether more is folded than a phone's last line or hidden text."""
    return mail.kind is MailKind.REPLY and bool(_QUOTE.search(split_hidden(mail.folded)[0]))


def is_logo(file: MailFile, mail: Mail, max_bytes: int = MAX_LOGO_BYTES) -> bool:
    return file.is_inline and bool(mail.text) and len(file.content) <= max_bytes


def hash_logo(file: MailFile) -> str:
    return hashlib.sha256(file.content).hexdigest()[:16]


def make_content(
    mail: Mail, other_sender: str, names: str = "", *, has_new_subject: bool
) -> Content:
    """Start with the text. It names another sender and a new subject, for search and programs.

    A thank-you may contain ``names``.
    """
    text = make_text(mail, has_new_subject=has_new_subject)
    says_thanks = text == mail.text and not other_sender and is_thanks(mail.words, names)
    if mail.folded and not says_thanks and is_thanks(text, names):
        text += f"\n\n{MORE_IS_FOLDED}"  # no rule and no agent takes it for a mere thank-you
    heading = f"[from {other_sender}]\n\n" if other_sender else ""
    pieces = split_into_messages(heading + text)
    content = Content([*itertools.islice(pieces, MAX_TEXT_MESSAGES)] or ["[no text]"])
    content.is_thanks = says_thanks
    content.wants_person = any(map(is_person_label, mail.text.splitlines()))
    content.heading = f"{heading}{mail.subject}\n\n" if has_new_subject else heading
    if next(pieces, None):
        content.parts.append(TEXT_CONTINUES)
    return content


async def add_files(
    content: Content,
    mail: Mail,
    store: Store,
    config: Config,
    customer: str,
    known_logos: Mapping[str, int],
) -> None:
    """Upload the attachments. A logo that the conversation already has is only referred to.

    A larger picture may be a screenshot, so it is folded only if the sender has used it before.
    Logos go before the text, since lists and alerts show the last message.
    """
    content.uploader = customer
    logos = [file for file in mail.attachments if is_logo(file, mail, MAX_BANNER_BYTES)]
    sender = mail.sender
    used = await store.read(list_picture_hashes, sender.address) if logos and sender else set[str]()
    placed = {one.file for one in content.layout.list_pictures()} if content.layout else set()
    cells = content.layout.list_cells() if content.layout else []
    in_cells = {one.file for cell in cells for one in cell.pictures}  # data, such as ticks
    seqs: dict[int, int] = {}  # by the index of the attachment
    for index, file in sorted(enumerate(mail.attachments), key=lambda one: one[1] not in logos):
        seq, size = len(content.parts), len(file.content)
        name = one_line(store.mask(file.name))
        if file in logos:
            seq, digest = len(content.logos), hash_logo(file)
            if digest in known_logos and index not in in_cells:
                content.repeated[digest] = RepeatedPicture(known_logos[digest], name)
                continue
            if digest in content.logos.values():
                continue
            content.logos[seq] = digest
            is_repeated = digest in used and index not in in_cells
            if is_repeated or (is_logo(file, mail) and index not in placed):
                content.folded.append(seq)
        try:
            part: str | File = await store_received_file(
                store, config, customer, file.name, file.mime, file.content
            )
        except Refused as refused:
            part = describe_missing_file(name, size, describe_refusal(refused))
            is_program = isinstance(refused, ProgramRefused)
            content.refused.append(RefusedFile(seq, name, size, refused.code, is_program))
        content.parts.insert(seq, part)
        if seq not in content.folded:
            seqs[index] = seq
    _place_pictures(content, mail, seqs)


def _place_pictures(content: Content, mail: Mail, seqs: Mapping[int, int]) -> None:
    shown = [file.index for file in mail.markup.files.values()] if mail.markup else []
    others = [
        index for index, file in enumerate(mail.attachments) if file.mime.startswith("image/")
    ]
    content.pictures = [seqs[index] for index in dict.fromkeys(shown + others) if index in seqs]
    for picture in content.layout.list_pictures() if content.layout else ():
        if picture.file >= 0:
            picture.file = seqs.get(picture.file, ONLY_LINK)
