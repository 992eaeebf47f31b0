"""A packed original restores its bytes exactly, whatever became of its files."""

import random
import tracemalloc

import pytest

from tests.features.email.reading.mails import file, mail, multipart, part
from zmqchat.features.email.intake import packing
from zmqchat.features.email.reading.parsing import parse_mail
from zmqchat.store.messages.files import CHUNK_BYTES

DATA = random.Random(1).randbytes(700_000)


def make_original(*contents):
    parts = (file(one, "application/pdf", "a.pdf") for one in contents)
    return parse_mail(mail(multipart("mixed", part("See"), *parts))).original


def packed_size(original, *stored):
    files, size = {str(key): content for key, content in enumerate(stored)}, 0
    starts = range(0, len(original), CHUNK_BYTES)
    for start, packed in zip(starts, packing.pack(original, files.items()), strict=True):
        chunk = original[start : start + CHUNK_BYTES]
        if packed:
            assert packing.unpack(packed, lambda key, at, n: files[key][at : at + n]) == chunk
        else:
            assert len(chunk) < 4000, "packing has failed its own check"
        size += len(packed or chunk)
    return size


@pytest.mark.parametrize(
    ("stored", "missing"),
    [
        (DATA, 0),
        (DATA[:2] + b"orientation" + DATA[30_001:], 30_000),
        (DATA[:100] + bytes(50_000) + DATA[50_100:], 50_000),
        (DATA[:400_000], 300_000),
        (DATA[::-1], len(DATA)),
    ],
    ids=["same", "metadata removed", "metadata zeroed", "trailer removed", "other file"],
)
def test_only_what_the_file_lacks_is_stored(stored, missing):
    assert packed_size(make_original(DATA), stored) < missing + 3000


def test_equal_files_and_attached_mails():
    assert packed_size(make_original(DATA, DATA), DATA, DATA) < 5000
    attached = part(make_original(DATA), "message/rfc822")
    parsed = parse_mail(mail(multipart("mixed", part("See"), attached)))
    assert packed_size(parsed.original, parsed.attachments[0].content) < 5000


def test_a_file_may_begin_with_another():
    short = DATA[:500_000]
    assert packed_size(make_original(DATA, short), short, DATA) < 5000
    assert packed_size(make_original(short, DATA), DATA, short) < 5000


@pytest.mark.parametrize("added", [0, 200])
def test_revisions_of_a_file_are_not_confused(added):
    first, second = DATA[:300_000], DATA[:100_000] + DATA[400_000 : 600_000 + added]
    assert packed_size(make_original(first, second), first, second) < 5000
    assert packed_size(make_original(second, first), first, second) < 5000


@pytest.mark.long
def test_only_one_file_is_decoded_at_a_time():
    files = {str(seed): random.Random(seed).randbytes(400_000) for seed in range(10)}
    original = make_original(*files.values())
    tracemalloc.start()
    try:
        assert all(packing.pack(original, files.items()))
        assert tracemalloc.get_traced_memory()[1] < 2_000_000
    finally:
        tracemalloc.stop()


@pytest.mark.long
def test_random_changes_never_alter_the_original():
    chance = random.Random(2)

    def damage(data):
        for _ in range(chance.randrange(4)):
            at, inserted = chance.randrange(len(data) + 1), chance.choice([b"", b"=", b"\n"])
            data = data[:at] + inserted + data[at + chance.choice([0, 1, 78, 2000]) :]
        return data

    for _ in range(60):
        sources = chance.choices([DATA, b"line\n" * 60_000, bytes(9000)], k=3)
        contents = [one[: chance.choice([57, 1024, 5700, 200_001])] for one in sources]
        packed_size(damage(make_original(*contents)), *map(damage, contents))


def test_the_stored_format_is_stable():
    packed = b"\x93\xc4\x01>\x92\x00\xc4\x03abc\x95\x01\xa1k\x01\x02\xc2"
    assert packing.unpack(packed, lambda _, at, size: b"file"[at : at + size]) == b">YWJj\r\nil"
