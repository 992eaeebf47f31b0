"""E-mails mark a bot's messages, and offer the way to a person."""

import pytest
from msgspec.structs import replace

from tests.outbound.built_mails import LINKS, WHOLE, answer
from zmqchat.outbound.mail.answer_mail import AnswerContent, build_answer_email

BOT = replace(answer("Soon", "Mia"), automatic=True)
NOTICE = replace(BOT, interim=True)
NAMESAKE = answer("Today", "Mia")
HINT = "To reach our team, reply “Talk to a person”."


@pytest.mark.parametrize(
    ("content", "links", "offer"),
    [
        (AnswerContent([BOT]), LINKS, f"Talk to a person: {LINKS.open}"),
        (AnswerContent([BOT, BOT, NOTICE], reads_replies=True), LINKS, HINT),
        (AnswerContent([BOT], written=[BOT], signs=False), None, HINT),
        (AnswerContent([NAMESAKE, BOT]), None, HINT),
        (AnswerContent([BOT, NAMESAKE]), LINKS, ""),
        (AnswerContent([BOT], is_for_person=True), LINKS, ""),
        (AnswerContent([NOTICE]), LINKS, ""),
    ],
)
def test_the_mark_precedes_a_bots_text(content, links, offer):
    mail = build_answer_email(content, **{**WHOLE, "links": links})
    text, page = (mail.get_body([kind]).get_content() for kind in ("plain", "html"))
    assert "[Automatic]\n\nSoon" in text
    assert offer in text
    for body in (text, page):
        assert (body.count("[Automatic]"), body.count("Talk to a person")) == (1, bool(offer))
