"""The format of objects."""

import dataclasses

import pytest
from cryptography.hazmat.primitives.ciphers.aead import AESGCM

from zmqchat.store.messages import files
from zmqchat.store.objects import sealing
from zmqchat.store.objects.sealing import ObjectDamagedError, Pointer, seal, unseal


def test_the_format_never_changes():
    sealed = AESGCM(bytes(32)).encrypt(bytes(11) + b"\x01", b"end", b"zmqchat file 1 262147")
    pointer = Pointer("name", "00" * 32, 262_147)
    assert seal(pointer, 1, b"end") == sealed
    assert pointer.locate(1, 4) == range(262_160, 262_179)
    assert sealing.CHUNK_BYTES == files.CHUNK_BYTES


def test_a_chunk_opens_only_unchanged_and_in_its_place():
    pointer = Pointer.generate(4)
    sealed = seal(pointer, 0, b"tent")
    assert unseal(pointer, 0, sealed) == b"tent"
    for args in (
        (pointer, 1, sealed),
        (pointer, 0, sealed[:-1]),
        (pointer, 0, b""),
        (Pointer.generate(4), 0, sealed),
        (dataclasses.replace(pointer, size=5), 0, sealed),
    ):
        with pytest.raises(ObjectDamagedError):
            unseal(*args)


def test_a_pointer_does_not_print_its_secret():
    pointer = Pointer.generate(1)
    assert pointer.secret not in repr(pointer)
