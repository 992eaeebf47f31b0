"""Voice messages and videos in the conversation."""

import re

import pytest
from playwright.sync_api import expect

from tests.support.browser.accessibility import is_accessible
from tests.support.browser.attachments import choose, enter, send
from tests.support.recordings import DURATION_S, WEBM, wav

pytestmark = [pytest.mark.browser, pytest.mark.cluster]

NODES = 2
VIDEO = {"name": "clip.webm", "mimeType": "video/webm", "buffer": WEBM}
LINKS = "**/playback"


def player_in(page, name):
    return page.log.get_by_role("group", name=name)


def plays(player, beyond_s=0):
    media = player.locator("audio, video").element_handle()
    condition = f"media => !media.paused && !media.seeking && media.currentTime > {beyond_s}"
    player.page.wait_for_function(condition, arg=media)


def test_recordings_play_on_request_and_continue(windows, staff):
    customer = enter(windows, staff.urls, "Mario")
    desk = staff.desk(windows, staff.hire("Anna"), node=1)
    desk.select("Mario")
    requests = []
    desk.page.on("request", lambda request: requests.append(request.url))
    choose(customer, {"name": "voice.wav", "mimeType": "audio/wav", "buffer": wav()}, VIDEO)
    send(customer)
    voice, video = player_in(desk, "voice.wav"), player_in(desk, "clip.webm")
    expect(voice).to_contain_text("4.8 MB")
    expect(video).to_be_visible()
    is_accessible(desk.page)
    assert not [url for url in requests if "/api/files/" in url]

    voice.get_by_role("button", name="Play").press("Enter")
    plays(voice)
    voice.get_by_role("slider", name="Position").fill(str(DURATION_S // 2))
    plays(voice, DURATION_S // 2)
    send(customer, "did you hear it?")
    desk.sees("did you hear it?")
    plays(voice, DURATION_S // 2)

    # A URL that has stopped working is replaced.
    audio = voice.locator("audio")
    with desk.page.expect_response(LINKS):
        audio.dispatch_event("error")
    expect(voice).to_have_attribute("data-player", "ready")
    assert audio.evaluate("audio => audio.currentTime") >= DURATION_S // 2
    plays(voice, DURATION_S // 2)
    voice.get_by_role("button", name="Speed").click()
    expect(audio).to_have_js_property("playbackRate", 1.5)

    video.get_by_role("button", name="Play").press("Enter")
    plays(video)
    expect(video.locator("video")).to_be_focused()
    expect(voice.get_by_role("button", name="Play")).to_be_visible()
    player_in(customer, "clip.webm").get_by_role("button", name="Play").click()
    plays(player_in(customer, "clip.webm"))


def test_a_file_that_cannot_be_decoded_can_be_saved(windows, staff):
    customer = enter(windows, staff.urls, "Paula")
    choose(customer, {"name": "voice.ogg", "mimeType": "audio/ogg", "buffer": b"OggS" + bytes(99)})
    send(customer)
    voice = player_in(customer, "voice.ogg")
    customer.page.set_viewport_size({"width": 320, "height": 600})
    expect(voice.get_by_role("button", name="Save")).to_be_in_viewport(ratio=1)
    voice.get_by_role("button", name="Play").press("Enter")
    expect(voice.get_by_role("alert")).to_have_text(re.compile("cannot play this file"))
    expect(voice.get_by_role("button")).to_be_focused()
    with customer.page.expect_download() as saved:
        customer.page.keyboard.press("Enter")
    assert saved.value.suggested_filename == "voice.ogg"
