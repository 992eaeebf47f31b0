"""How articles become passages."""

import pytest

from zmqchat.config import Site
from zmqchat.features.first_answers.passages import MAX_PASSAGE_BYTES, SitePassages
from zmqchat.features.help_centre.centres import HelpCentre
from zmqchat.features.replies.records import Reply
from zmqchat.protocol import formatted_text

ORIGIN = "https://chat.example"
URL = f"{ORIGIN}/help/shop/en/returns"
LINK = f"[Returns]({URL})"
PICTURE = "/api/pictures/" + "a" * 32


def split(text, *languages, title="Returns", limit=65_536, **translations):
    texts = {"en": text, **translations}
    article = Reply.from_texts(title, texts, public=True, slug="returns")
    source = SitePassages(HelpCentre(Site("shop"), [article], []), ORIGIN, limit)
    return source.read(article, languages)


def bodies(text):
    return [one.message.removeprefix(f"{LINK}\n\n") for one in split(text)]


def test_an_article_is_split_at_its_headings():
    text = "Within **30** days.\n\n## Abroad\n## EU\n\nFree.\n\nReally.\n\n## Rest\n9 €\n## Empty"
    expected = ["Within **30** days.", "**Abroad**\n**EU**\n\nFree.\n\nReally.", "**Rest**\n9 €"]
    assert bodies(text) == expected
    assert len({one.key for one in split(text)}) == 3


@pytest.mark.parametrize(
    "text",
    [
        "```\n## no heading\n{name}\n```",
        formatted_text.write_table([["Size", "Price"], ["M", "5"]]),
        "1. Print [the form](https://shop.example/form)\n2. Send it",
    ],
)
def test_formatting_stays_word_for_word(text):
    assert bodies(text) == [text]


def test_pictures_become_links_to_the_chats_address():
    text = f"![The label]({PICTURE})\n![]({PICTURE})"
    assert bodies(text) == [f"[The label]({ORIGIN}{PICTURE})\n{ORIGIN}{PICTURE}"]


@pytest.mark.parametrize("gap", ["{name}", "{?order number}"])
def test_a_section_that_an_agent_must_fill_in_is_left_out(gap):
    assert bodies(f"For {gap}\n## Costs\nFree") == ["**Costs**\nFree"]


def test_a_long_passage_is_offered_by_its_link():
    assert bodies("x" * MAX_PASSAGE_BYTES) == ["x" * MAX_PASSAGE_BYTES]
    assert bodies("x" * (MAX_PASSAGE_BYTES + 1)) == [LINK]
    assert [one.message for one in split("x" * 100, limit=120)] == [LINK]


@pytest.mark.parametrize("title", ["Sizes [EU]", "Returns at www.shop.example"])
def test_a_title_that_cannot_be_a_label_stands_above_the_address(title):
    assert split("Free", title=title)[0].message == f"{title}\n{URL}\n\nFree"


def test_her_language_is_taken_if_the_article_has_it():
    (german,), (other,) = (split("Free", tag, de="Gratis") for tag in ("de-AT", "fr"))
    assert german.message == f"[Returns]({ORIGIN}/help/shop/de/returns)\n\nGratis"
    assert (german.language, other.language, german.key) == ("de", "en", other.key)
