"""Parcels of chat frames."""

from hypothesis import given
from hypothesis import strategies as st

from zmqchat.mesh.parcel import PARCEL_BYTES, is_parcel, pack, unpack
from zmqchat.protocol.mesh_codec import Codec
from zmqchat.protocol.mesh_frames import Audience, ChatFrame, ChatKind

frames = st.lists(st.binary(max_size=300).map(b"m/\1".__add__), min_size=1, max_size=20)


@given(frames)
def test_pack_and_unpack_round_trip(given_frames: list[bytes]) -> None:
    """A single frame is sent unchanged, and no parcel is much larger than the limit."""
    parts = pack(given_frames * 5)
    received = [frame for part in parts for frame in (unpack(part) if is_parcel(part) else [part])]
    assert received == given_frames * 5
    assert max(map(len, parts)) < PARCEL_BYTES + 1000
    assert len(parts) <= 1 + sum(map(len, received)) // PARCEL_BYTES
    assert pack(given_frames[:1]) == given_frames[:1]


@given(frames, st.integers(0), st.binary(max_size=40))
def test_damaged_parcel_is_not_read_past_its_end(
    given_frames: list[bytes], cut: int, rest: bytes
) -> None:
    part = pack([*given_frames, b"m/\1last"])[0]
    damaged = part[: 3 + cut % (len(part) - 3)] + rest
    assert sum(map(len, unpack(damaged))) <= len(damaged)


def test_a_frame_is_never_taken_for_a_parcel() -> None:
    """They differ in the byte where a frame has its version."""
    chat = ChatFrame(ChatKind.MESSAGE, Audience.ALL, "c", 1, b"{}")
    assert not is_parcel(Codec("c", 1, 1).encode_chat(chat))
