"""The e-mail of a notice mentions no question and no answer."""

from msgspec.structs import replace

from tests.outbound.built_mails import answer, build_and_parse
from zmqchat.outbound.mail.templates import Branding

NOTICE = replace(answer("It has shipped."), interim=True)
SHOP = Branding("Tents")


def test_only_a_mail_with_an_answer_names_a_question():
    assert build_and_parse(NOTICE, branding=SHOP)["Subject"] == "Message from Tents"
    mixed = build_and_parse(NOTICE, answer("Yes."), branding=SHOP)
    assert mixed["Subject"] == "Your question to Tents"


def test_a_notice_without_a_text_is_not_introduced_as_an_answer():
    mail = build_and_parse(replace(NOTICE, msg=""))
    assert "an answer" not in mail.get_body(("plain",)).get_content()
