"""Forwards that neither their subject nor a title marks."""

import pytest

from tests.features.email.reading.mails import mail
from zmqchat.features.email.reading.parsing import parse_mail

ANN = "ann@home.example"


@pytest.mark.parametrize(
    ("author", "to", "headers", "kind"),
    [
        ("info@post.example", ANN, {}, "forward"),
        ("info@post.example", ANN, {"Subject": "Re: Tent"}, "forward"),
        ("info@post.example", "Ann", {"Received": "by mx", "In_Reply_To": "<a@b>"}, "forward"),
        ("info@post.example", "a@club.example; b@club.example", {}, "forward"),
        ("orders@shop.example", ANN, {}, "forward"),
        ("orders@shop.example", ANN, {"Subject": "Re: Tent"}, "reply"),
        ("support@shop.example", ANN, {"To": "support+key@shop.example"}, "reply"),
        ("bob@home.example", f"{ANN}; support@shop.example", {}, "reply"),
        ("Shop", ANN, {"Subject": "Re: Tent"}, "reply"),
    ],
)
def test_a_mail_that_the_recipients_have_not_seen_is_a_forward(author, to, headers, kind):
    text = f"Look\n\nFrom: {author}\nSent: 3 March 2025 09:14\nTo: {to}\nSubject: Tent\n\nLost"
    parsed = parse_mail(mail(text, **headers))
    assert (parsed.kind, parsed.text) == (kind, text if kind == "forward" else "Look")
