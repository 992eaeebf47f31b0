"""The details of a rendered article."""

import pytest

from tests.web.one_node import config_of
from zmqchat.config import Auth, Site
from zmqchat.config.sections.support import Hours
from zmqchat.features.help_centre.centres import HelpCentre
from zmqchat.features.help_centre.view import HelpView
from zmqchat.features.replies.records import Reply


@pytest.mark.parametrize(("zone", "day"), [("Pacific/Auckland", "2 March"), ("UTC", "1 March")])
def test_the_date_is_in_the_sites_time_zone(tmp_path, zone, day):
    site = Site("shop", hours=Hours(time_zone=zone, weekdays="9:00-17:00"))
    config = config_of(tmp_path, auth=Auth(mode="accounts", sites=[site]))
    updated = {"en": "2027-03-01T23:30:00.000Z"}
    article = Reply(name="Returns", texts={"en": "30 days"}, slug="returns", updated=updated)
    view = HelpView(config, HelpCentre(site, [article], []), "en", "https://chat.example")
    assert f"{day} 2027" in view.article(article).decode()
