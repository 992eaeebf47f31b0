"""Uploads of sound and video: their types, and the removal of their metadata."""

import struct

import pytest
from hypothesis import given
from hypothesis import strategies as st

from tests.support.recordings import LOCATION, MOV, WEBM, wav
from zmqchat.errors import Refused
from zmqchat.protocol.file_types import FILE_TYPES
from zmqchat.web.uploads.incoming_file import IncomingFile
from zmqchat.web.uploads.mp4 import Mp4Filter

TIME = b"TIME"
SAMPLES = b"samples" * 20
WEBM_SOUND = WEBM.replace(b"\x85V_VP8", b"\x86A_OPUS")


def box(kind, *content):
    body = b"".join(content)
    return struct.pack(">I4s", 8 + len(body), kind) + body


def track(kind):
    media = box(b"mdia", box(b"mdhd", b"\1\0\0\0", TIME * 4), box(b"hdlr", bytes(8), kind))
    return box(b"trak", media, box(b"meta", LOCATION))


def mp4(*kinds, brand=b"mp42"):
    """Create a file with a location wherever cameras store one."""
    header = box(b"mvhd", bytes(4), TIME * 2, b"scale and duration")
    movie = box(b"moov", header, *map(track, kinds), box(b"udta", box(b"\xa9xyz", LOCATION)))
    data = struct.pack(">I4sQ", 1, b"mdat", 16 + len(SAMPLES)) + SAMPLES
    return box(b"ftyp", brand, bytes(4)) + data + movie + box(b"uuid", bytes(16), LOCATION)


def upload(content, mime="", name="", allowed=FILE_TYPES):
    incoming = IncomingFile(mime, name, allowed, len(content))
    stored = b"".join([*incoming.feed(content), *incoming.finish()])
    return incoming.file_type.mime, stored


def filtered(content, step):
    file_filter = Mp4Filter()
    parts = [file_filter.feed(content[at : at + step]) for at in range(0, len(content), step)]
    return b"".join(parts) + file_filter.finish()


def test_the_tracks_decide_between_sound_and_video():
    for content, mime, name, detected in (
        (mp4(b"vide", b"soun"), "audio/mp4", "a.m4a", "video/mp4"),
        (mp4(b"soun"), "video/mp4", "WhatsApp Audio.mp4", "audio/mp4"),
        (mp4(b"soun", b"vide", brand=b"M4A "), "", "", "audio/mp4"),
        (MOV, "video/mp4", "a.mp4", "video/quicktime"),
        (WEBM, "", "", "video/webm"),
        (WEBM_SOUND, "video/webm", "a.webm", "audio/webm"),
        (wav()[:1000], "audio/x-wav", "", "audio/wav"),
        (b"#!AMR\n" + (b"\x3c" + bytes(31)) * 50, "voice/amr", "", "audio/amr"),
    ):
        assert upload(content, mime, name)[0] == detected


def test_a_list_without_videos_refuses_them_under_any_label():
    allowed = {mime for mime in FILE_TYPES if not mime.startswith("video/")}
    assert upload(mp4(b"soun"), "video/mp4", "a.mp4", allowed)[0] == "audio/mp4"
    for mime in ("video/mp4", "audio/mp4"):
        with pytest.raises(Refused, match=r"video/mp4 is not allowed by files\.types"):
            upload(mp4(b"vide"), mime, "a.m4a", allowed)


@pytest.mark.parametrize("step", [1, 7, 10_000])
def test_places_and_times_are_removed_and_nothing_moves(step):
    content = mp4(b"vide", b"soun")
    stored = filtered(content, step)
    assert LOCATION not in stored
    assert TIME not in stored
    assert len(stored) == len(content)
    for kept in (SAMPLES, b"scale and duration", b"vide", b"soun"):
        assert stored.index(kept) == content.index(kept)


def test_a_real_video_loses_its_location():
    assert LOCATION in MOV
    assert LOCATION not in upload(MOV)[1]


def test_a_file_of_many_small_fragments_is_kept():
    fragments = (box(b"moof", b"index") + box(b"mdat", b"sound")) * 1000
    stored = upload(mp4(b"soun") + fragments)[1]
    assert stored.endswith(fragments)
    assert LOCATION not in stored


@given(st.integers(0, len(MOV)), st.binary(max_size=16), st.integers(1, 2000))
def test_a_damaged_file_keeps_its_size(at, damage, step):
    content = MOV[:at] + damage + MOV[at + 4 :]
    assert len(filtered(content, step)) == len(content)


def test_a_location_is_removed_from_a_short_last_box():
    content = box(b"ftyp", b"mp42", bytes(4)) + box(b"udta", box(b"\xa9xyz", b"+52.5+013.4/"))
    stored = filtered(content, 7)
    assert (len(stored), b"+52.5" in stored) == (len(content), False)
