"""The switch for masking, and what a customer's page keeps of a card number."""

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import is_saved, open_as

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

LABEL = "Mask card numbers"
STORED = "JSON.stringify([{ ...localStorage }, { ...sessionStorage }])"


def test_the_sender_sees_the_masked_text_and_keeps_no_copy(windows, start):
    staff = start()
    page = open_as(windows, staff, "Greta", "/settings/data")
    page.get_by_label(LABEL).check()
    is_saved(page, LABEL)

    customer = windows.named_customer(staff.urls[0], "Zoe")
    customer.say("my card is 4000 0566 5566 5556")
    customer.sees("my card is •••• 5556")
    expect(customer.log).not_to_contain_text("0566 5566")
    customer.page.wait_for_function(f"() => !{STORED}.includes('0566 5566')")
