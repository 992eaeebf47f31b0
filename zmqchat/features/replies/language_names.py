"""Recognises a language as people write it in a spreadsheet."""

import functools
import re

from zmqchat.config.formats import LANGUAGE
from zmqchat.i18n.catalogues import cleared_with_languages, languages
from zmqchat.protocol.search_text import fold_letters

# A tag, its ISO 639-2 codes, and names. The language files add each language's own name.
_NAMES = """
ar ara arabic; bg bul bulgarian; bn bengali; ca catalan; cs ces cze czech; da dan danish;
de deu ger german allemand aleman 德语; el ell gre greek;
en eng english englisch anglais ingles 英语 英文; es spa spanish spanisch espagnol; et estonian;
fa fas persian farsi; fi fin finnish; fr fra fre french franzosisch frances 法语; he heb hebrew;
hi hin hindi; hr hrv croatian; hu hun hungarian; id ind indonesian;
it ita italian italienisch italien; ja jpn japanese 日语; ko kor korean; lt lit lithuanian;
lv lav latvian; ms msa malay; nb nob nor norwegian; nl nld dut dutch niederlandisch; pl pol polish;
pt por portuguese portugues; ro ron rum romanian; ru rus russian; sk slk slo slovak;
sl slv slovenian; sr srp serbian; sv swe swedish; th tha thai; tr tur turkish; uk ukr ukrainian;
ga gle irish; is isl icelandic; mt mlt maltese; ur urd urdu; vi vie vietnamese;
zh zho chi chinese 中文 chinese-simplified simplified-chinese;
zh-tw chinese-traditional traditional-chinese;
pt-br portuguese-brazil brazilian-portuguese; en-us english-us; en-gb english-uk
"""


def parse_language(text: str) -> str | None:
    """Return the tag for a tag, a three-letter code or a name.

    >>> [parse_language(one) for one in ("pt_BR", "ENG", "German", "Français", "Klingon")]
    ['pt-br', 'en', 'de', 'fr', None]
    """
    key = _to_key(text)
    return _tags_by_name().get(key) or (key if LANGUAGE.is_valid(key) else None)


def _to_key(name: str) -> str:
    return "-".join(re.findall(r"[^\s_()-]+", fold_letters(name[:60])))


@cleared_with_languages
@functools.cache
def _tags_by_name() -> dict[str, str]:
    listed = {name: tag for tag, *names in map(str.split, _NAMES.split(";")) for name in names}
    return listed | {_to_key(language.name): tag for tag, language in languages().items()}
