"""Verification of a channel's webhooks, which the standard's own library signs here."""

from datetime import UTC, datetime, timedelta

import pytest
from standardwebhooks import Webhook

from zmqchat.client import Refused, read_bridge_event

SECRET = "whsec_" + "a+/1" * 8 + "AA=="
BODY = '{"id": "1", "kind": "future", "channel": "app", "text": "é", "new": 1}'.encode()


def signed(body=BODY, secret=SECRET, age_s=0):
    time = datetime.now(UTC) - timedelta(seconds=age_s)
    return {
        "webhook-id": "1",
        "WEBHOOK-TIMESTAMP": str(int(time.timestamp())),
        "Webhook-Signature": "v1,other " + Webhook(secret).sign("1", time, body.decode()),
    }


def test_unknown_kinds_and_fields_are_accepted():
    assert read_bridge_event(f"{SECRET}\n", signed(), BODY).text == "é"


def test_invalid_signatures_are_refused():
    for headers in (
        {},
        signed(b"{}"),
        signed(secret="whsec_AAAA"),
        signed(age_s=600),
        signed(age_s=-600),
        signed() | {"webhook-id": "2"},
        signed() | {"Webhook-Signature": "v1,é"},
        *(signed() | {"WEBHOOK-TIMESTAMP": text} for text in ("²", "9" * 5000, "now")),
    ):
        with pytest.raises(Refused, match="signature"):
            read_bridge_event(SECRET, headers, BODY)


@pytest.mark.parametrize("secret", ["", "whsec_", "whsec_é", "not base64"])
def test_an_invalid_secret_is_reported(secret):
    with pytest.raises(ValueError, match="expected whsec_"):
        read_bridge_event(secret, signed(), BODY)


def test_a_parsed_body_is_reported():
    with pytest.raises(TypeError, match="body: expected bytes, got dict"):
        read_bridge_event(SECRET, signed(), {})
