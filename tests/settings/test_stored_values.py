"""Cards in the form that earlier releases stored."""

from zmqchat.protocol.webhooks import DEFAULT_WEBHOOK_KINDS
from zmqchat.settings.stored_values import from_stored


def test_the_flag_adds_the_event_case():
    assert from_stored({"events": ["rating"], "case_events": True}) == {
        "events": ["rating", "case"]
    }
    assert from_stored({"case_events": True}) == {"events": [*DEFAULT_WEBHOOK_KINDS, "case"]}
