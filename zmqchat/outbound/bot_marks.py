"""What every channel adds to a bot's message: the mark "Automatic", and the way to a person."""

from typing import NamedTuple

from zmqchat.i18n.translator import Translator
from zmqchat.protocol.client_events import Message

# An installation's own text is used only up to these lengths, so that an answer has room.
MAX_MARK_CHARS = 40
MAX_HINT_CHARS = 120


class BotMarks(NamedTuple):
    """The texts in one language."""

    mark: str  # a line above the message
    person_label: str  # never reworded, since `is_person_label` must recognize it
    person_hint: str  # a line below an answer, in place of a button with that label


def make_marks(t: Translator) -> BotMarks:
    """Translate the texts.

    >>> make_marks(Translator("en")).person_hint
    'To reach our team, reply “Talk to a person”.'
    """
    built_in = Translator(t.language)
    label = built_in("buttons.person")
    mark, hint = f"[{t('address.automatic')}]", t("chat.person_hint", label=label)
    if len(mark) > MAX_MARK_CHARS:
        mark = f"[{built_in('address.automatic')}]"
    if len(hint) > MAX_HINT_CHARS or label not in hint:
        hint = built_in("chat.person_hint", label=label)
    return BotMarks(mark, label, hint)


def offers_person(message: Message) -> bool:
    """Only a bot's answer does. In a person's topic, all its messages are interim."""
    return message.automatic and not message.interim
