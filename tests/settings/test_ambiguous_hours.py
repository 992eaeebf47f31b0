"""The API refuses hours that may lack a "pm"; stored ones keep their meaning."""

from tests.settings.admin import admin_node
from zmqchat.config.cards import CardId, with_values
from zmqchat.settings.sections import new_card


async def test_new_hours_must_be_unambiguous(tmp_path):
    async with admin_node(tmp_path) as admin:
        problems = await admin.problems("support/-", changes={"hours.mon": "9:00-5:00"})
        assert problems == {"hours.mon": "invalid"}
        card = await admin.change("support/-", {"hours.mon": "9am-5am", "hours.tue": "22:00-6:00"})
        assert card["values"]["hours.mon"] == "09:00-05:00"
        assert card["values"]["hours.tue"] == "22:00-6:00"


def test_stored_hours_are_shown_so_that_they_can_be_sent_back():
    card = new_card(CardId("support"))
    card.config = with_values(card.config, {"hours.mon": "9:00-5:00"})
    assert card.values["hours.mon"] == "09:00-05:00"
