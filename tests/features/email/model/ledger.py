"""The model's own record of letters and matters."""

import re
from collections import defaultdict
from dataclasses import dataclass, field, replace

MARK = re.compile(r"\b(?:text|topic)\d+z\b")
MAILBOXES = {  # by address; each mailbox has a team of the same name
    "sales@shop.example": "sales",
    "support@shop.example": "support",
    "hello@brand.example": "support",
}


@dataclass(eq=False)
class Matter:
    """What should be one conversation."""

    contact: str  # "" if nobody can be answered
    mailbox: str
    team: str
    topic: str
    conversation: str = ""  # where its first letter was found
    is_done: bool = False
    has_lost_topic: bool = False  # it was erased with a forward, so any reply may join
    letters: list[Letter] = field(default_factory=list)
    questions: list[Letter] = field(default_factory=list)  # those without an answer
    named: set[str] = field(default_factory=set)  # in any of its letters
    chosen: set[str] = field(default_factory=set)  # by an agent, or by the contact's verified mail
    is_duplicate: bool = False  # the reason of its last closing
    duplicates: list[Duplicate] = field(default_factory=list)
    forwards: list[Matter] = field(default_factory=list)
    is_independent: bool = False  # an agent has moved it, or has joined it with another matter

    def close(self, *, is_duplicate: bool = False) -> None:
        self.is_done = True
        self.is_duplicate = is_duplicate
        self.questions = []
        for duplicate in self.duplicates:
            duplicate.is_settled = True

    def take_duplicate(self, other: Matter, *, is_waiting: bool) -> None:
        has_question = is_waiting and not all(one.is_ours for one in other.letters)
        self.duplicates.append(Duplicate(other, has_question))
        self.questions += other.questions
        other.close(is_duplicate=True)
        self.is_independent = True
        other.is_independent = True

    def hand_over(self, team: str) -> None:
        """Unanswered duplicates and forwards follow, and theirs, if the old team sees them."""
        pending = [one for one in self.duplicates if not one.is_settled]
        moving = [self]
        for duplicate in pending:  # it grows
            other = duplicate.matter
            if other is self or other.team != self.team:
                continue
            pending += [one for one in other.duplicates if one not in pending]
            if duplicate.has_question and other.is_done and other.is_duplicate:
                moving.append(other)
        self.is_independent = True
        for matter in moving:  # it grows
            moving += [
                one for one in matter.forwards if one.team == self.team and not one.is_independent
            ]
        for matter in moving:
            matter.team = team


@dataclass(eq=False)
class Duplicate:
    """A matter that was closed in favour of another one, its target."""

    matter: Matter
    has_question: bool  # an unanswered one, at that time
    is_settled: bool = False  # the target has been closed since


@dataclass(eq=False)
class Letter:
    """A mail to the shop, or from it."""

    mark: str
    author: str  # the address that it claims; "" for the shop, and for a form without one
    to: list[str]
    topic: str
    prefix: str = ""  # of the subject
    cc: list[str] = field(default_factory=list)
    bcc: list[str] = field(default_factory=list)
    via: str = ""  # the address in From, if it is not the author's
    is_verified: bool = True
    is_ours: bool = False
    parent: Letter | None = None
    source: Letter | None = None  # the letter that an agent has copied; nobody else has the copy
    forwarded: Letter | None = None  # the letter that an agent has passed on with this one
    ids: list[str] = field(default_factory=list)  # its references, and its own Message-ID
    headers: dict[str, str] = field(default_factory=dict)
    text: str = ""
    enclosed: str = ""  # the part of the text that its author passes on
    raw: bytes = b""  # as the shop received it
    matter: Matter | None = None
    added: set[str] = field(default_factory=set)  # by agents, for answers to it

    @property
    def people(self) -> list[str]:
        """Those outside the shop who have it."""
        return sorted({self.author, *self.to, *self.cc} - {"", *MAILBOXES})

    @property
    def new_text(self) -> str:
        """Its marks, without those that it only quotes."""
        return f"{self.mark} {self.enclosed}"

    @property
    def original(self) -> Letter:
        return self.source.original if self.source else self

    @property
    def mailboxes(self) -> list[str]:
        return [MAILBOXES[one] for one in (*self.to, *self.cc) if one in MAILBOXES]

    @property
    def earlier_matters(self) -> list[Matter]:
        return [self.parent.matter, *self.parent.earlier_matters] if self.parent else []

    def __str__(self) -> str:
        sender = self.author + (f" via {self.via}" if self.via else "")
        return (
            f"{self.mark} from {sender or 'the shop'}{'' if self.is_verified else ' (unverified)'}"
            f" to {self.to} cc {self.cc} about '{self.prefix}{self.topic}'"
            + (f" bcc {self.bcc}" if self.bcc else "")
            + (f" after {self.parent.mark}" if self.parent else "")
        )


class Ledger:
    """Everything that has been written, and not erased."""

    def __init__(self) -> None:
        self.matters: list[Matter] = []
        self.aside: list[Letter] = []
        self.readers: dict[str, set[str]] = defaultdict(set)  # who may get each mark

    @property
    def letters(self) -> list[Letter]:
        return [letter for matter in self.matters for letter in matter.letters]

    def share(self, letter: Letter, readers) -> None:
        for mark in (letter.topic, *MARK.findall(letter.text)):
            self.readers[mark].update(readers)

    def open(self, contact: str, mailbox: str, topic: str, conversation: str) -> Matter:
        self.matters.append(Matter(contact, mailbox, mailbox, topic, conversation))
        return self.matters[-1]

    def add(self, matter: Matter, letter: Letter) -> None:
        letter.matter = matter
        matter.letters.append(letter)
        matter.named.update(letter.people)
        if letter.is_ours:
            matter.questions.clear()
            return
        matter.is_done = False
        matter.questions.append(letter)
        if letter.author == matter.contact and letter.is_verified:
            matter.chosen.update(letter.people)

    def file(self, letter: Letter, conversation: str) -> None:
        """Record a question. Where it was found counts only if several places are right."""
        allowed = [one for one in self.matters if may_join(letter, one)]
        parent, matter = letter.parent, None
        if parent and parent.matter in allowed and letter.author in parent.people:
            matter = parent.matter  # or that of an earlier letter that it refers to
            allowed = [one for one in allowed if one in letter.earlier_matters]
        matter = next((one for one in allowed if one.conversation == conversation), matter)
        new = (letter.author, letter.mailboxes[0], letter.topic, conversation)
        self.add(matter or self.open(*new), letter)

    def redirect(self, letter: Letter, address: str, conversation: str) -> None:
        """An agent has said who really wrote a letter."""
        old = letter.matter
        old.close()
        new = self.open(address, old.mailbox, old.topic, conversation)
        new.team = old.team
        copy = replace(letter, author=address, cc=[], is_verified=False, added=set(), source=letter)
        copy.raw = b""
        if letter.enclosed:  # the words above it become a note
            copy.mark, copy.text = MARK.findall(letter.enclosed)[0], letter.enclosed
        self.add(new, copy)

    def erase(self, address: str) -> list[str]:
        """Forget a contact, and return the words that must be gone. Others' quotes may stay."""
        before = self._list_words()
        # A redirected letter stays its sender's, unless they had only passed it on, or a form had
        # only named them. Then it is the new contact's.
        written = (one for one in self.letters if one.author == address)
        own = {one.original for one in written if bool(one.source) == bool(one.via or one.enclosed)}
        gone = [one for one in self.matters if one.contact == address]
        self.matters = [one for one in self.matters if one not in gone]
        for matter in self.matters:
            matter.forwards = [one for one in matter.forwards if one not in gone]
        self.aside = [one for one in self.aside if not (one.parent and one.parent.matter in gone)]
        kept = [self.aside, *(part for m in self.matters for part in (m.letters, m.questions))]
        for letters in kept:
            letters[:] = [
                one for one in letters if one.author != address and one.original not in own
            ]
            for letter in letters:
                letter.to = [one for one in letter.to if one != address]
                letter.cc = [one for one in letter.cc if one != address]
        for forward in [one for one in self.letters if one.forwarded not in (None, *self.letters)]:
            forward.matter.letters.remove(forward)
            forward.matter.has_lost_topic = True
            self.aside = [one for one in self.aside if one.earlier_matters[:1] != [forward.matter]]
        self.matters = [one for one in self.matters if one.contact or one.letters]
        return sorted(before - self._list_words())

    def _list_words(self) -> set[str]:
        letters = (*self.letters, *self.aside)
        words = {mark for one in letters for mark in (one.topic, *MARK.findall(one.text))}
        return words | {word for one in self.matters for word in (one.conversation, one.topic)}


def may_join(letter: Letter, matter: Matter) -> bool:
    """Whether a letter has a matter's subject and mailbox, and its contact has the letter."""
    if not letter.prefix or letter.topic != matter.topic or matter.mailbox not in letter.mailboxes:
        return False
    if letter.parent is None:
        return letter.author == matter.contact and not letter.via
    if letter.via:
        return letter.author == matter.contact
    return letter.author in matter.named and matter.contact in letter.people


def list_allowed(question: Letter) -> set[str]:
    """Return those who may get the answer to a letter."""
    matter = question.matter
    return set(question.people) & {matter.contact, *matter.chosen} | question.added
