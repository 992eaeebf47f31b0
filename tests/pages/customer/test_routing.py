"""What the customer page sends for routing to a team."""

import pytest

from tests.support.browser import sites
from tests.support.browser.traffic import Traffic
from zmqchat.protocol.client_events import Key

pytestmark = [pytest.mark.browser, pytest.mark.cluster]


def test_only_the_url_parts_that_rules_name_are_sent(windows, admin_shop):
    (shop, staff), traffic = admin_shop, Traffic()
    admin = staff.peer(windows, sites.AGENT)
    rules = {"name": "Billing", "pages": ["/?page=billing#/café", "/?page=other"]}
    admin.request("/api/settings/team/billing", {"changes": rules})
    address = shop.origin + shop.page(lang="de")
    suffix = "?token=secret&page=billing#/café/secret%"
    widget = sites.Widget(windows.page(address + suffix, prepare=traffic.prepare))
    widget.launcher.click()
    widget.say("Hallo")
    route = traffic.sent(Key.MESSAGE)[0]["route"]
    assert route["page"] == f"{address}?page=billing#%2Fcaf%C3%A9"
    assert (route["language"], route["browserLanguage"][:2]) == ("de", "en")
    assert route["shownLanguage"] == "de"
    assert admin.request("/api/conversations")[0]["case"]["team"] == "billing"
