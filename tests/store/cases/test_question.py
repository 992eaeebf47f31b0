"""The rule for a question, with the examples that the pages also test."""

import json
from pathlib import Path

from zmqchat.features.email.text.signatures import is_no_signature
from zmqchat.store.cases.thanks import ends_with_question, is_question, list_phrases

EXAMPLES = json.loads(
    (Path(__file__).parents[2] / "protocol/typed_examples/question.json").read_text("utf-8")
)


def test_a_question_has_a_mark_or_a_question_word():
    asking = EXAMPLES["questions"] + EXAMPLES["words"]
    assert list(filter(is_question, asking + EXAMPLES["others"])) == asking


def test_the_examples_have_every_word_so_that_the_pages_need_it_too():
    assert EXAMPLES["words"] == list_phrases("asking")


def test_only_the_last_mark_or_word_ends_a_question():
    ending, others = ["Why?", "退款？", "جاهز؟", "可以退货吗"], ["", "Why? No", "怎么下单"]
    assert list(filter(ends_with_question, ending + others)) == ending


def test_a_question_is_no_signature_but_a_link_or_a_disclaimer_may_be():
    visible = ["Why? I paid", "还有货？谢谢", "发货了吗", "P.S. two more"]
    others = ["https://shop.example/?from=mail", "请检查附件是否有病毒。"]
    assert list(filter(is_no_signature, visible + others)) == visible
