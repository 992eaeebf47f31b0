"""Rendering and searching the texts of replies."""

import random

import pytest

from zmqchat.features.replies import article_text, words
from zmqchat.features.replies.records import Reply

URL = "/api/pictures/" + "a" * 32
TEXTS = {
    "Delivery": {"en": "Hi {name}, shipping takes two days.", "de": "Keine Versandkosten."},
    "Returns": {
        "en": "Within 30 days of delivery.",
        "zh": "三十天内可以退货",
        "ru": "Возврат товара",
    },
    "Sizes": {"de": "Die Größe", "hi": "सही माप चुनें", "ar": "جدول المقاسات", "th": "ตารางขนาดเสื้อ"},
}
REPLIES = [Reply.from_texts(name, texts) for name, texts in TEXTS.items()]


def test_headings_pictures_and_code():
    text = f'**A**\n<b>\n\nB\n## <i>\n!["x]({URL})\n1. a\n2. b\n```\n## code\n```'
    assert article_text.to_html(text).replace(' dir="auto"', "") == (
        "<p><strong>A</strong><br>&lt;b&gt;</p><p>B</p><h2>&lt;i&gt;</h2>"
        f'<img src="{URL}" alt="&quot;x" loading="lazy">'
        '<ol><li value="1">a</li><li value="2">b</li></ol><pre dir="ltr">## code</pre>'
    )
    assert article_text.to_plain(text) == "A\n<b>\n\nB\n<i>\n1. a\n2. b\n## code"
    assert "<img" not in article_text.to_html(f"![x](https://other.example{URL})")


@pytest.mark.parametrize(
    ("queries", "names"),
    [
        ("delivery deli deliveries delivrey dlivery belivery", ["Delivery", "Returns"]),
        ("SHIPPING shiping versand kosten", ["Delivery"]),
        ("怎么退货 退 возврата return", ["Returns"]),
        ("grosse माप مقاسات ขนาด", ["Sizes"]),
        ("name ?! 31 giraffe", []),
    ],
)
def test_search(queries, names):
    for query in queries.split():
        assert [reply.name for reply, _ in words.rank(REPLIES, query)] == names, query


def test_the_score_is_the_share_of_the_query():
    assert words.rank(REPLIES, "sizes")[0][1] == 1
    assert words.rank(REPLIES, "giraffe sizes")[0][1] == 0.5


def test_results_do_not_depend_on_the_libraries_searched_before(monkeypatch):
    chance = random.Random(0)
    terms = ["delivery", "deliveries", "delivrey", "return", "returns", "size", "giraffe", "退货"]
    library, searches = {}, []
    monkeypatch.setattr(words, "_indexes", [])
    for _ in range(200):
        name = chance.choice("abcdef")
        library[name] = Reply.from_texts(name, {"en": " ".join(chance.sample(terms, 2))})
        among = [reply for reply in library.values() if chance.random() < 0.8]
        query = " ".join(chance.sample(terms, 3))
        searches.append((among, query, words.rank(among, query)))
    for among, query, found in searches:
        words._indexes.clear()
        assert words.rank(among, query) == found
