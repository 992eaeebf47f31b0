"""Pasting into an article, and its tables."""

import pytest
from playwright.sync_api import expect

from tests.pages.settings.forms import click, open_as
from tests.support.browser.accessibility import is_accessible
from zmqchat.features.replies import queries

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

WEB_PAGE = """<h1>Delivery</h1>
<p>See <a href="https://shop.example/?a=1&amp;b">our <i>terms</i></a>.
<img src="{url}/van.png"></p><ul><li><b>Tracked</b> parcels<li>No boxes</ul>
<table><tr><th>Region<th>Days<th>Price<th>Carrier<th>Insurance
<tr><td>UK<td>2<td>&pound;3.50<td rowspan=2>Parcelforce<td>included
<tr><td>EU<td>5-8<td><s>£12.00</s> £9.00<td>optional</table>"""
ARTICLE = """## Delivery

See [our terms](https://shop.example/?a=1&b).

- **Tracked** parcels
- No boxes

| Region | Days | Price | Carrier | Insurance |
| --- | --- | --- | --- | --- |
| UK | 2 | £3.50 | Parcelforce | included |
| EU | 5-8 | ~~£12.00~~ £9.00 | Parcelforce | optional |"""

WORD_ITEM = """<p class=MsoListParagraph style='mso-list:l0 level1 lfo1'><![if !supportLists]><span
style='mso-list:\nIgnore'>{}<span>&nbsp; </span></span><![endif]>Pack\nit<o:p></o:p></p>\n"""
GOOGLE_DOCS = """<meta charset="utf-8"><b style="font-weight:normal;"><ol start=3><li><p><span
style="font-weight:700">a </span><span>b</span></p></li><ul><li>c</li></ul><li>d</li></ol></b>"""
SHEET = """<style><!--td {color:red}--></style><table><col width=64><!--StartFragment-->
<tr><td>S|M</td><td></td><td x:num>9<br>cm</td></tr>
<tr><td>L</td><td colspan=2>-</td></tr></table>"""
CONVERSIONS = {
    WORD_ITEM.format("·") + WORD_ITEM.format("2)"): "- Pack it\n2. Pack it",
    GOOGLE_DOCS: "3. **a** b\n  - c\n4. d",
    SHEET: "|  |  |  |\n| --- | --- | --- |\n| S\\|M |  | 9 cm |\n| L | - |  |",
    "<table><tr><td>one &#x63;ell</td></tr></table>": "one cell",
    "un<b>believ</b>able <a href='file:///a'>x</a><script>'<p>'</script>": "unbelievable x",
    "<b>&unknown;</b>": "",
    "<div>a" * 300: "",
}


def test_a_copied_page_becomes_an_article(browser, windows, staff):
    page = open_as(windows, staff, "Greta", "/settings/replies")
    page.set_viewport_size({"width": 1280, "height": 720})
    page.get_by_label("Title").fill("Delivery")
    with browser.new_context() as context:
        source = context.new_page()
        source.set_content(WEB_PAGE.format(url=staff.urls[0]))
        source.keyboard.press("Control+A")
        source.keyboard.press("Control+C")
        requests = []
        page.on("request", lambda request: requests.append(request.url))
        text = page.get_by_label("Reply in English")
        for keys, value in (("V", ARTICLE), ("Z", ""), ("Shift+Z", ARTICLE)):
            text.press(f"Control+{keys}")
            expect(text).to_have_value(value)
    expect(page.locator(".reply-preview td s")).to_have_text("£12.00")
    section = page.get_by_label("Help centre section").bounding_box()
    assert section["y"] + section["height"] <= page.locator(".reply-footer").bounding_box()["y"]
    click(page, "Publish for customers")
    expect(page.locator(".reply-status")).to_contain_text("Published.")
    is_accessible(page)
    assert not [url for url in requests if "van.png" in url]
    convert = """async (all) =>
        all.map((await import("/pages/shell/replies/pasted-text.js")).fromHtml)"""
    assert page.evaluate(convert, list(CONVERSIONS)) == list(CONVERSIONS.values())

    address = page.get_by_role("link", name="View").evaluate("(link) => link.href")
    page.set_viewport_size({"width": 360, "height": 700})
    page.goto(address)
    expect(page.get_by_role("columnheader")).to_have_count(5)
    assert page.evaluate("document.documentElement.scrollWidth") <= 360
    is_accessible(page)
    page.get_by_role("searchbox").fill("parcelforce")
    page.keyboard.press("Enter")
    expect(page.get_by_role("link", name="Delivery")).to_be_visible()


def test_a_stored_text_gets_tables_only_when_it_is_edited(windows, staff):
    old = "| ~~a~~ | `~~b~~` |\n| - | - |\n| - | - |"
    with staff.transactions() as transactions:
        queries.save(transactions, "Bars", {"en": old})
    page = open_as(windows, staff, "Greta", "/settings/replies")
    page.get_by_role("button", name="Bars").click()
    page.get_by_label("Title").fill("Old bars")
    with page.expect_request(
        lambda one: one.method == "POST" and one.url.endswith("/replies")
    ) as saved:
        click(page, "Save")
    assert saved.value.post_data_json["texts"] == {"en": old}
    expect(page.locator(".reply-status")).to_contain_text("Saved.")
    page.get_by_label("Reply in English").press("Control+End")
    click(page, "Table")
    page.keyboard.type("Size")
    expect(page.locator(".reply-preview th")).to_have_text(["a", "~~b~~", "Size", "Column 2"])
    expect(page.locator(".reply-preview td")).to_have_count(6)
