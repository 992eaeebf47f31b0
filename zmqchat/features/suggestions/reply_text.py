"""Compares the texts of replies with messages, by their words."""

import itertools
import unicodedata
from collections import Counter, defaultdict
from collections.abc import Sequence

from zmqchat.features.replies import words
from zmqchat.features.replies.article_text import replace_variable_parts, to_plain
from zmqchat.features.replies.library import pick_language
from zmqchat.features.replies.records import Reply

MAX_COMPARED_CHARS = 1000
_MIN_SHARE_OF_REPLY = 0.75
_MIN_SHARE_OF_ANSWER = 0.4
_INDEXED_TERMS = 6  # the rarest of each text


def fixed_text(text: str) -> str:
    """Return the beginning of a text, without formatting and the parts that are filled in."""
    return replace_variable_parts(to_plain(text[:MAX_COMPARED_CHARS]), "")


class ReplyMatcher:
    """Recognises a reply in an answer, also with a greeting or a few changed words.

    Texts that the ``previous`` matcher knows are not parsed again.
    """

    def __init__(self, replies: Sequence[Reply], previous: ReplyMatcher | None = None) -> None:
        self.replies = replies
        known = previous.terms_by_text if previous else {}
        self.terms_by_text: dict[str, frozenset[str]] = {
            text: known[text] if text in known else frozenset(words.split(fixed_text(text)))
            for reply in replies
            for text in reply.texts.values()
        }
        self._texts = [
            (reply, self.terms_by_text[text]) for reply in replies for text in reply.texts.values()
        ]
        counts = Counter(itertools.chain.from_iterable(terms for _, terms in self._texts))
        self._by_term: dict[str, list[int]] = defaultdict(list)
        for number, (_, terms) in enumerate(self._texts):
            for term in sorted(sorted(terms), key=counts.__getitem__)[:_INDEXED_TERMS]:
                self._by_term[term].append(number)

    def find(self, answer: str) -> Reply | None:
        sent = set(words.split(answer[:MAX_COMPARED_CHARS]))
        best, best_overlap = None, 0.0
        for number in {number for term in sent for number in self._by_term.get(term, ())}:
            reply, terms = self._texts[number]
            shared = len(sent & terms)
            needed = max(_MIN_SHARE_OF_REPLY * len(terms), _MIN_SHARE_OF_ANSWER * len(sent))
            if shared >= needed and (overlap := shared / len(sent | terms)) > best_overlap:
                best, best_overlap = reply, overlap
        return best


def choose_language(reply: Reply, question: str, chat_language: str | None) -> str:
    """Prefer the question's script, then the chat's language, then the most shared words."""
    script, asked = _main_script(question), set(words.split(question))
    texts = {tag: text[:MAX_COMPARED_CHARS] for tag, text in reply.texts.items()}
    texts = {tag: text for tag, text in texts.items() if _main_script(text) == script} or texts
    shared = {tag: len("".join(asked.intersection(words.split(texts[tag])))) for tag in texts}
    likely = sorted((tag for tag in texts if shared[tag] > 2), key=lambda tag: -shared[tag])
    return pick_language(reply.with_texts(texts), chat_language, *likely)


def _main_script(text: str) -> str:
    names = Counter(unicodedata.name(one, "")[:4] for one in text[:100] if one.isalpha())
    if names["HIRA"] or names["KATA"]:
        return "Japanese"
    names["CJK "] *= 4  # a character is about a word
    return names.most_common(1)[0][0]
