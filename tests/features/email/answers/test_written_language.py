"""The guess of a mail's language."""

import pytest

from zmqchat.features.email.answers.written_language import guess_language


@pytest.mark.parametrize(
    ("text", "language"),
    [
        ("Hallo, wo ist mein Zelt? Ich warte seit einer Woche.", "de"),
        ("Bonjour, je n'ai pas reçu ma commande. Pouvez-vous vérifier ?", "fr"),
        ("Hola, todavía no he recibido mi pedido. ¿Cuándo llega?", "es"),
        ("Hello, where is my tent? I have waited for a week.", "en"),
        ("Здравствуйте, где мой заказ? Я жду уже неделю.", "ru"),
        ("注文した商品がまだ届いていません。", "ja"),
        ("你好，我的订单还没有到，请问什么时候发货？", "zh"),
        ("OK", ""),
        ("ZX-4800 https://shop.example/de/bestellung ann@home.example", ""),
    ],
)
def test_guess(text, language):
    assert guess_language(text, "sv") == language


def test_a_foreign_name_does_not_decide():
    assert guess_language("Where is my order? Thanks, Jürgen Müller", "en") in ("en", "")
