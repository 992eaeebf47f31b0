"""Generates message texts whose words follow Zipf's law, the same ones on every run.

The most common English words are real. The others are made of the same letter pairs, so that a rare
word consists of common pairs, as in a real language.
"""

import collections
import functools
import itertools
import random

ENGLISH_WORDS = 50_000
CHINESE_WORDS = 10_000
CHINESE_SHARE = 0.1  # of the messages
NUMBER_SHARE = 0.03  # of the English messages, which end with an order number
WORDS_PER_MESSAGE = (1, 13)

_ENGLISH = """the you to is my it for and order can your have that this please we will with not
thanks hello in of on be help was me do has are when what how delivery from would if but yes no
there been get just still check number today address refund sorry payment account need know about
received return item shipping email send time days should could tracking package again back size
cancel change wrong problem week card price arrive already invoice morning moment question product
available discount tomorrow customer service warehouse damaged replacement confirm quickly
exchange voucher""".split()  # noqa: SIM905 - a list would take a hundred lines
_CHINESE = ["您好", "订单", "谢谢", "发货", "请问", "可以", "退款", "快递", "地址", "收到"]


@functools.cache
def english() -> list[str]:
    """Return the English words, the most common first."""
    following = collections.defaultdict(list)
    for word in _ENGLISH:
        for letter, after in itertools.pairwise(f" {word} "):
            following[letter].append(after)
    chance = random.Random(1)
    words = dict.fromkeys(_ENGLISH)
    while len(words) < ENGLISH_WORDS:
        word = " "
        while (letter := chance.choice(following[word[-1]])) != " ":
            word += letter
        if 4 <= len(word) - 1 <= 11:
            words[word[1:]] = None
    return list(words)


@functools.cache
def chinese() -> list[str]:
    """Return the Chinese words, the most common first."""
    characters = [*"".join(_CHINESE), *map(chr, range(0x4E00, 0x9000, 6))]
    chance, weights = random.Random(2), _zipf(len(characters))
    words = dict.fromkeys(_CHINESE)
    while len(words) < CHINESE_WORDS:
        words["".join(chance.choices(characters, cum_weights=weights, k=2))] = None
    return list(words)


def texts(count: int, seed: int = 0) -> list[str]:
    """Return texts; a longer list begins with the shorter one."""
    chance = random.Random(seed)
    english_weights, chinese_weights = _zipf(ENGLISH_WORDS), _zipf(CHINESE_WORDS)

    def text() -> str:
        length = chance.randint(*WORDS_PER_MESSAGE)
        if chance.random() < CHINESE_SHARE:
            return "".join(chance.choices(chinese(), cum_weights=chinese_weights, k=length)) + "。"
        words = chance.choices(english(), cum_weights=english_weights, k=length)
        if chance.random() < NUMBER_SHARE:
            words.append(str(chance.randrange(10**7, 10**8)))
        return " ".join(words)

    return [text() for _ in range(count)]


def _zipf(count: int) -> list[float]:
    return list(itertools.accumulate(1 / rank for rank in range(1, count + 1)))
