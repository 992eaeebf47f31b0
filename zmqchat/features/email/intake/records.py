"""What is stored about a received mail beside its messages, and what the desk gets of it."""

import msgspec

from zmqchat.features.email.layout.records import MarksState
from zmqchat.features.email.reading.mail import MailAddress, MailKind, MailProblem


class RefusedFile(msgspec.Struct, frozen=True, omit_defaults=True):
    """An attachment that did not pass the checks of uploads. Message `seq` is its placeholder."""

    seq: int
    name: str
    bytes: int
    reason: str  # an error code
    program: bool = False  # with `file_type`: it is a program, or can start one


class RepeatedPicture(msgspec.Struct, frozen=True):
    """A picture within the text that is stored only once, as the earlier message `seq`."""

    seq: int
    name: str


class Envelope(msgspec.Struct, frozen=True, kw_only=True, rename="camel"):
    """The headers of a mail, and how it was read."""

    sender: MailAddress | None
    from_customer: bool = True  # false for a reply from an address in copy, or from the team
    to: list[str]
    cc: list[str]
    subject: str
    kind: MailKind
    verified: bool | None  # null if the mailbox trusts no server's check
    sent_time: str | None  # by the sender's clock
    problem: MailProblem | None
    original_bytes: int
    folded_seqs: list[int] = []  # of small pictures within the text, such as logos
    logo_hashes: list[str] = []  # of those pictures, by which repeated ones are recognised
    repeated_pictures: list[RepeatedPicture] = []
    refused_files: list[RefusedFile] = []
    via: MailAddress | None = None  # the From of a mail that names its writer in Reply-To
    suggested: MailAddress | None = None  # who seems to have written it, by its text
    customer_forward: bool = False  # a customer forwarded it, so `suggested` is a third party
    redirected: bool = False  # an agent has copied it to another contact's conversation
    plain: bool = False  # it is known to have no HTML
    layout: str = ""  # how the desk draws the text; its format can change with any release
    marks: MarksState = "none"  # where the words are that a person seems to have marked
    omitted_pictures: int = 0  # remote or missing ones, without spacers and quoted ones
    picture_seqs: list[int] = []  # of the pictures that are not folded, in the mail's order
    quotes_unknown: bool = False  # it starts its conversation, and quotes no mail of ours


class ReceivedMail(Envelope, frozen=True, kw_only=True):
    """A mail that became the messages from `seq` to `lastSeq`."""

    id: int
    seq: int
    last_seq: int
    has_folded: bool
    has_original: bool
    quote: str = ""  # with `quotesUnknown`: the folded text


class MailText(msgspec.Struct, frozen=True):
    """The complete text of a mail, and the part of it that its messages leave out."""

    text: str
    folded: str
