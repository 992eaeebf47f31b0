"""Each rule about typed text gives one result for a text in ASCII, full-width and Arabic forms.

tests/javascript/keyboard-forms.test.mjs does the same for the pages.
"""

import random
import re

import pytest

from zmqchat.config.days_off import normalize_days_off
from zmqchat.config.opening_hours import parse_shifts
from zmqchat.errors import Refused
from zmqchat.features.replies.article_text import split_at_blanks, split_at_placeholders
from zmqchat.features.search.terms import parse_query
from zmqchat.protocol.card_numbers import mask_card_numbers
from zmqchat.protocol.mentions import parse_mentions
from zmqchat.store.cases.thanks import ends_with_question, is_question
from zmqchat.web.auth.second_factor.challenges import FactorAnswer

SAMPLES = 300
# These are independent of `fold_signs`, so that a sign which it lacks fails the test.
FULL_WIDTH = {chr(code): chr(code + 0xFEE0) for code in range(0x21, 0x7F)} | {" ": "\u3000"}
ARABIC = dict(zip("0123456789,;?%.", "٠١٢٣٤٥٦٧٨٩،؛؟٪٫", strict=True))
TO_ASCII = str.maketrans({b: a for forms in (FULL_WIDTH, ARABIC) for a, b in forms.items()})


def retype(text, rng):
    """Return the text in each keyboard's forms, and in a mixture."""
    forms = [[keyboard.get(char, char) for char in text] for keyboard in (FULL_WIDTH, ARABIC)]
    return [*map("".join, forms), "".join(map(rng.choice, zip(text, *forms, strict=True)))]


def generate(template, rng):
    """Choose one option of each ``<a|b>``, and a digit for each ``#``."""
    text = re.sub("<([^>]*)>", lambda group: rng.choice(group[1].split("|")), template)
    return re.sub("#", lambda _: str(rng.randrange(10)), text)


def read_card(text):
    masked = mask_card_numbers(text)
    return masked != text and masked.translate(TO_ASCII)


def read_days_off(text):
    days = normalize_days_off(text)
    return bool(re.fullmatch(r"[0-9-]+(\.\.[0-9-]+)?", days)) and days


def read_code(text):
    code = FactorAnswer("challenge", text).code
    return bool(re.fullmatch("[0-9]{6}", code)) and code


def read_query(text):
    try:
        _, terms = parse_query(text)
    except Refused:
        return None
    return [(term.query.runs, term.is_exact) for term in terms]


def read_mentions(text):
    people = {"tom": "Tom Berg", "a.roy": "Anna Roy", "u1": "山田 太郎", "u2": "أحمد علي"}
    return parse_mentions(text, people, [("Sales 2", ["tom", "u1"])]).recipients


def read_variable_parts(split):
    return lambda text: len(parts := split(text)) > 1 and list(map(len, parts))


TIME = "<#|1#|2#><|:00|:3#|.15|h|:7#><|| am|pm| p.m.>"
DASH = "<-| - | to >"
DAY = "<2027-0#-1#|2027/1#/#|1#.#.2027|2#.1#.|0#-2#>"
QUESTION = "<Order ##|Is it 5%|可以退货吗|هل وصل|届きますか|谢谢><||?|!|.|? |, ok?><|| Thanks>"
BRACES = "<Hi |订单|><{|{|{{|(><?|?|| ><name|First Name|agent|order ##|><||\n><}|}|}}|><, ok?|>"
RULES = {
    "card": (
        read_card,
        "<card |卡号:|بطاقة |><4111|5500|3782>< |-|.||, >####< |-|>1111< |-|>111#"
        "<| 12/2#|, 0#/29><| CVC ###|; cvv: ###|, ###><|.| ok?>",
    ),
    "shifts": (parse_shifts, f"{TIME}{DASH}{TIME}<||, 22:00-23:30|; 23-24|,>"),
    "days off": (read_days_off, f"{DAY}<..| - | to |, >{DAY}"),
    "code": (read_code, "<| >###<| |-><###|##><| >"),
    # The stored index ends a phone number at ٫ but not at a dot, and a query must do the same.
    "query": (
        read_query,
        '<|||Re: |"><订单#####|Order B-##|+44 7700 ######|0171/#######|鈴木一郎|طلب ###|#|?>'
        '<||"|, refund|?| for ##.##>',
    ),
    "question": (is_question, QUESTION),
    "final question": (ends_with_question, QUESTION),
    "mention": (
        read_mentions,
        "<|Done.|ok, |请|li|#|a/|و>@<Tom|tom berg|a.roy|Sales #|山田|أحمد|Tomas|##>"
        "<|, look|?|;|.example|-x|#|さん>",
    ),
    "blank": (read_variable_parts(split_at_blanks), BRACES),
    "placeholder": (read_variable_parts(split_at_placeholders), BRACES),
}


@pytest.mark.parametrize("name", RULES)
def test_a_rule_reads_every_keyboard_alike(name):
    (read, template), rng = RULES[name], random.Random(name)
    recognised = 0
    for _ in range(SAMPLES):
        text = generate(template, rng)
        expected = read(text)
        recognised += bool(expected)
        for typed in retype(text, rng):
            assert read(typed) == expected, (text, typed)
    assert 10 <= recognised <= SAMPLES - 10, "both outcomes must occur"
