"""Web push encryption, VAPID tokens and the validation of subscriptions."""

from unittest import mock

import jwt
import pytest
from cryptography.hazmat.primitives.asymmetric import ec
from jwt.utils import base64url_decode, base64url_encode

from zmqchat.errors import Refused
from zmqchat.protocol import web_push

# From RFC 8291, section 5.
P256DH = "BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4"
AUTH = "BTBZMqHH6r4Tts7J_aSIgg"
SENDER_KEY = "yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw"
SALT = "DGv6ra1nlYgDCS1FRnbzlw"
BODY = (
    "DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27ml"
    "mlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_yl95bQpu6cVPT"
    "pK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN"
)


def test_encryption_matches_the_rfc():
    key = ec.derive_private_key(int.from_bytes(base64url_decode(SENDER_KEY)), ec.SECP256R1())
    with (
        mock.patch.object(ec, "generate_private_key", return_value=key),
        mock.patch("http_ece.os", urandom=lambda _: base64url_decode(SALT)),
    ):
        body = web_push.encrypt(b"When I grow up, I want to be a watermelon", P256DH, AUTH)
    assert base64url_encode(body).decode() == BODY


def test_a_token_names_the_origin_and_is_reused_for_an_hour():
    key, contact = web_push.generate_key(), "mailto:chat@shop.example"
    first, second, third = (
        web_push.authorization(key, f"https://Push.example:443/{now_s}", contact, now_s)
        for now_s in (0, 3599, 3600)
    )
    assert first == second != third
    token = first.removeprefix("vapid t=").partition(",")[0]
    claims = jwt.decode(token, options={"verify_signature": False})
    assert claims == {"aud": "https://push.example", "sub": contact, "exp": 12 * 3600}


@pytest.mark.parametrize(
    ("field", "value"),
    [
        ("endpoint", "http://push.example/1"),
        ("endpoint", "https://user:password@push.example/1"),
        ("endpoint", "https://push.example/1\r\nHost: other"),
        ("endpoint", "https://[1]/1"),
        ("endpoint", "https://push.example:99999/1"),
        pytest.param("endpoint", "https://push.example/" + "1" * 3000, id="too long"),
        ("p256dh", P256DH[:-4]),
        ("p256dh", P256DH.replace("x", "y")),
        ("auth", ""),
        ("auth", "é" * 22),
    ],
)
def test_an_invalid_subscription_is_rejected_by_field(field, value):
    valid = {"endpoint": "https://push.example/w/?token=a%2b:1", "p256dh": P256DH, "auth": AUTH}
    web_push.check_subscription(**valid, allow_http=False)
    with pytest.raises(Refused, match=f"{field}: expected") as refusal:
        web_push.check_subscription(**valid | {field: value}, allow_http=False)
    assert refusal.value.field == field
