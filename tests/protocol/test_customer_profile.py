"""Validation, normalization and SMTP encoding of e-mail addresses."""

import pytest

from zmqchat.protocol.customer_profile import clean_email, is_email, smtp_address


@pytest.mark.parametrize(
    ("typed", "stored", "sent_to"),
    [
        ("zoe@example.com", "zoe@example.com", "zoe@example.com"),
        (" o'neil+shop@Example.co.uk.\n", "o'neil+shop@Example.co.uk", "o'neil+shop@Example.co.uk"),
        ("zoe\u200b@example.com\ufeff", "zoe@example.com", "zoe@example.com"),
        ("ｚｏｅ＠example。com", "zoe@example.com", "zoe@example.com"),
        ("info@straße.de", "info@straße.de", "info@xn--strae-oqa.de"),
        ("info@Bücher.example", "info@bücher.example", "info@xn--bcher-kva.example"),
        ("info@xn--bcher-kva.example", "info@bücher.example", "info@xn--bcher-kva.example"),
        ("i@xn--i-7iq.ws", "i@xn--i-7iq.ws", "i@xn--i-7iq.ws"),
        ("a..b.@docomo.ne.jp", "a..b.@docomo.ne.jp", '"a..b."@docomo.ne.jp'),
        ("chat@my_host.internal", "chat@my_host.internal", "chat@my_host.internal"),
    ],
)
def test_address_is_cleaned_and_encoded(typed: str, stored: str, sent_to: str) -> None:
    assert clean_email(typed) == stored
    assert clean_email(stored) == stored
    assert smtp_address(stored) == sent_to


@pytest.mark.parametrize(
    "text",
    [
        "",
        "zoe",
        "@example.com",
        "zoe@localhost",
        "zoe@example..com",
        "zoe@.example.com",
        "zoe@-example.com",
        "zoe@192.0.2.1",
        "zoe@example.com, ann@example.com",
        "Zoe <zoe@example.com>",
        "a b@example.com",
        "müller@example.com",
        "zoe@exa\u2028mple.com",
        "zoe@example.com\r\nRCPT TO:<ann@example.com>",
        "z" * 65 + "@example.com",
        "zoe@" + "a" * 64 + ".com",
        "zoe@" + "ü" * 60 + ".com",
        "zoe@" + "a." * 130 + "com",
    ],
)
def test_invalid_address_is_rejected(text: str) -> None:
    assert not is_email(text)
    with pytest.raises(ValueError, match="an e-mail address"):
        clean_email(text)
