"""Webhook payloads become updates. pywa reads the same payloads, as an independent parser."""

import json

import pytest

from tests.support.messengers.service import MockFile, Shown
from tests.support.messengers.whatsapp import NUMBER_ID, MockWhatsApp
from zmqchat.features.messengers.interface.loose_json import LooseJson
from zmqchat.features.messengers.interface.updates import AddressChange, OutsideUser, Unshown
from zmqchat.features.whatsapp.incoming import read_updates

META = MockWhatsApp()
ITEM = {"product_retailer_id": "tea", "quantity": 2, "item_price": 4.5, "currency": "EUR"}
LINES = [
    (
        "sticker",
        {"id": "1", "mime_type": "image/webp", "sha256": "A", "animated": False},
        ("sticker",),
    ),
    ("reaction", {"message_id": "wamid.1", "emoji": "👍"}, ("reaction", "👍")),
    (
        "location",
        {"name": "Quito", "latitude": 0, "longitude": -78.5},
        ("location", "Quito, 0, -78.5"),
    ),
    (
        "contacts",
        [{"name": {"formatted_name": "Bo"}, "phones": [{"phone": "+1 2"}]}],
        ("contact", "Bo, +1 2"),
    ),
    (
        "order",
        {"catalog_id": "1", "text": "Soon", "product_items": [ITEM]},
        ("order", "2 \u00d7 tea (4.5 EUR)"),
    ),
    ("unsupported", {"type": "poll_creation"}, ("poll",)),
]


@pytest.fixture(scope="module")
def parse():
    import pywa  # noqa: PLC0415 - slow to import

    client = pywa.WhatsApp(phone_id=NUMBER_ID)  # without a token, it cannot make requests
    return lambda payload, name="Message": getattr(pywa.types, name).from_update(client, payload)


def written(kind, content, customer=1, **more):
    message = META.message(customer, kind, content, **more)
    return META.payload(contacts=[META.contact(customer)], messages=[message])


def read(payload):
    return read_updates(LooseJson.decode(json.dumps(payload).encode()), NUMBER_ID, 7)


@pytest.mark.parametrize(("customer", "handle"), [(1, "+491510000001"), (2, "@customer2")])
def test_the_user_id_identifies_a_customer_with_or_without_a_number(parse, customer, handle):
    payload = written(
        "text", {"body": "Grüße 🍵"}, customer, context={"from": "1", "id": "wamid.1"}
    )
    [ours], theirs = read(payload), parse(payload)
    user = theirs.from_user
    assert ours.user == OutsideUser(user.bsuid, user.name, handle, former_address=user.wa_id or "")
    assert (ours.outside_id, ours.text, ours.unshown) == (theirs.id, theirs.text, None)
    assert ours.sent_at_ms == theirs.timestamp.timestamp() * 1000
    assert ours.quoted_id == theirs.reply_to_message.id


@pytest.mark.parametrize("mime", ["image/png", "video/mp4", "audio/ogg; codecs=opus", "text/plain"])
def test_files(parse, mime):
    payload = written(*META.attach(MockFile("a", mime, b""), "" if "audio" in mime else "Look"))
    [ours], theirs = read(payload), parse(payload)
    assert ours.text == (theirs.caption or "")
    assert (ours.files[0].reference, ours.files[0].content_type) == (
        theirs.media.id,
        mime.split(";")[0],
    )


@pytest.mark.parametrize(("kind", "content", "line"), LINES)
def test_other_content_becomes_a_line(parse, kind, content, line):
    payload = written(kind, content)
    assert getattr(parse(payload), kind)
    assert read(payload)[0].unshown == Unshown(*line)


def test_a_future_type_and_an_advertisement_are_named():
    assert read(written("hologram", {}))[0].unshown == Unshown("other", "hologram")
    [message] = read(written("text", {"body": "Price?"}, referral={"headline": "Green tea"}))
    assert (message.text, message.unshown) == ("Price?", Unshown("link", "Green tea"))


def test_a_button_is_its_label(parse):
    reply = {"type": "button_reply", "button_reply": {"id": "0", "title": "Yes"}}
    payload = written("interactive", reply, context={"from": "1", "id": "wamid.1"})
    assert read(payload)[0].text == parse(payload, "CallbackButton").title


def test_edits_and_deletions(parse):
    original = {"original_message_id": "wamid.1"}
    edit = written("edit", {**original, "message": {"type": "text", "text": {"body": "New"}}})
    [ours], theirs = read(edit), parse(edit, "EditedMessage")
    assert (ours.outside_id, ours.text) == (theirs.original_message_id, theirs.message.text)
    deletion = written("revoke", original)
    [ours], theirs = read(deletion), parse(deletion, "DeletedMessage")
    assert (ours.outside_id, ours.text) == (theirs.original_message_id, None)


@pytest.mark.parametrize(
    ("status", "code", "expected"),
    [
        ("delivered", 0, ("delivered", None)),
        ("played", 0, ("read", None)),
        ("failed", 131047, ("failed", "window_closed")),
        ("failed", 131042, ("failed", "unavailable")),
        ("failed", 131064, ("failed", "too_many")),
        ("failed", 131026, ("failed", "refused")),
    ],
)
def test_statuses(parse, status, code, expected):
    payload = META.status(Shown(META.address(2), "", "wamid.1"), status, "a" * 32, code)
    [ours], theirs = read(payload), parse(payload, "MessageStatus")
    assert (ours.outside_id, ours.part_id) == (theirs.id, theirs.tracker)
    assert (ours.state, ours.reason) == expected


def test_a_batch_is_ordered_by_time_and_each_message_has_its_own_sender():
    messages = [META.message(n, "text", {"body": "Hi"}, timestamp=str(9 - n)) for n in (1, 2, 3)]
    updates = read(META.payload(contacts=[META.contact(2), META.contact(1)], messages=messages))
    assert [one.user.address for one in updates] == [META.address(n) for n in (3, 2, 1)]
    assert [one.user.name for one in updates] == ["", "Customer 2", "Customer 1"]


def test_the_contact_decides_how_a_number_is_spelled():
    message = {"from": "5511987654321", "id": "wamid.1", "type": "text", "text": {"body": "Oi"}}
    [update] = read(META.payload(contacts=[{"wa_id": "551187654321"}], messages=[message]))
    assert update.user.address == "551187654321"


def test_a_new_number_is_no_message():
    system = {
        "type": "user_changed_number",
        "wa_id": "492",
        "user_id": "DE.2",
        "previous_user_id": "DE.1",
    }
    user = OutsideUser("DE.2", handle="+492", former_address="DE.1")
    assert read(written("system", system)) == [AddressChange(user)]


@pytest.mark.parametrize("flag", ["forwarded", "frequently_forwarded"])
def test_a_forwarded_message_is_marked(parse, flag):
    payload = written("text", {"body": "Paid"}, context={flag: True})
    assert parse(payload).forwarded
    assert read(payload)[0].text == "↪ Paid"


def test_ignored_events():
    assert not read(written("reaction", {"message_id": "wamid.1"}))
    assert not read(written("system", {"type": "customer_identity_changed"}))
    assert not read(written("text", {"body": "Hi"}, group_id="1"))
    assert not read_updates(LooseJson(written("text", {"body": "Hi"})), "12345", 0)


@pytest.mark.parametrize("junk", [None, True, 1e999, "\ud800", [[]], {"body": {}}])
def test_a_malformed_message_does_not_affect_the_others(junk):
    good = META.message(1, "text", {"body": "Hi"})
    others = [META.message(2, kind, content) for kind, content, _ in LINES]
    broken = [one | {key: junk} for one in others for key in one]
    updates = read(META.payload(contacts=junk, statuses=[junk], messages=[junk, *broken, good]))
    assert good["id"] in [one.outside_id for one in updates]
