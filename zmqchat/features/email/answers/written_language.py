"""Guesses the language of a text, by comparing its character n-grams with our own translations."""

import functools
import math
import re

from zmqchat.i18n.catalogues import cleared_with_languages, languages, read_catalogue
from zmqchat.i18n.language_files import plural_forms

MAX_TEXT_CHARS = 300
_MIN_TEXT_BYTES = 20
_MAX_GRAM_CHARS = 4
_UNSEEN_SHARE = 2e-5  # the frequency that is assumed for an n-gram which a sample lacks
# Differences of log likelihoods: to the next language, and to the expected one.
_MIN_LEAD = 10
_MIN_LEAD_OVER_EXPECTED = 30
_MIN_LEAD_PER_GRAM = 0.3  # over the expected one; long lists of names reach any fixed lead
_NO_WORDS = re.compile(r"\{\w+\}|(?<![!-~])[!-~]*[@/0-9][!-~]*|[!-@\[-`{-~]")


def guess_language(text: str, expected: str) -> str:
    """Return the code of a language file, or "" if in doubt. Slow: call it in a thread."""
    text = _normalize(text[:MAX_TEXT_CHARS])
    if len(text.encode()) < _MIN_TEXT_BYTES:
        return ""
    sizes = range(1, _MAX_GRAM_CHARS + 1)
    grams = {text[start : start + size] for start in range(len(text)) for size in sizes}
    scores = {code: _score(grams, _read_sample(code)) for code in languages("mail")}
    best = max(scores, key=scores.__getitem__)
    leads = {
        code: scores[best] - score
        for code, score in scores.items()
        if code.partition("-")[0] != best.partition("-")[0]
    }
    if expected not in leads:
        return expected
    needed = max(_MIN_LEAD_OVER_EXPECTED, _MIN_LEAD_PER_GRAM * len(grams))
    return best if leads[expected] >= needed and min(leads.values()) >= _MIN_LEAD else ""


def _score(grams: set[str], sample: str) -> float:
    return math.fsum(math.log(sample.count(gram) / len(sample) + _UNSEEN_SHARE) for gram in grams)


@cleared_with_languages
@functools.cache
def _read_sample(code: str) -> str:
    phrases = (one for name in ("common", "mail") for one in read_catalogue(code, name).values())
    return _normalize(" ".join(text for one in phrases for text in plural_forms(one).values()))


def _normalize(text: str) -> str:
    return f" {' '.join(_NO_WORDS.sub(' ', text).lower().split())} "
