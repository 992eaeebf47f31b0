"""Uploads of unanswered visitors stop before the disk's reserve, which mail may still use."""

import pytest

from tests.store.messages.uploading import CHUNK, upload
from tests.store.stores import draft, opened, store_draft
from zmqchat.errors import ErrorCode, Refused
from zmqchat.store.accounts import bots
from zmqchat.store.messages import files
from zmqchat.web.monitoring import disk_space
from zmqchat.web.monitoring.disk_space import DiskSpace

MIB = 2**20
VISITOR = "v-0123456789abcdef@shop"


def leave_free(store, free_bytes):
    store.file_limits = store.file_limits._replace(free_bytes=lambda _: free_bytes)


async def assert_refused(store, *names):
    with pytest.raises(Refused) as refused:
        await upload(store, *names)
    assert refused.value.code is ErrorCode.DISK_FULL


@pytest.mark.parametrize(("reserve", "margin"), [(0, 0), (MIB, MIB), (9000 * MIB, 512 * MIB)])
async def test_the_margin_is_the_reserve_up_to_512_mib(db, reserve, margin):
    async with opened(db, reserved_bytes=reserve) as store:
        leave_free(store, reserve + margin + len(CHUNK))
        await upload(store, VISITOR)
        leave_free(store, reserve + margin + len(CHUNK) - 1)
        await assert_refused(store, VISITOR)


async def test_only_visitors_whom_no_person_has_answered_lose_the_margin(db):
    async with opened(db, reserved_bytes=MIB) as store:
        leave_free(store, MIB + len(CHUNK))
        await store.write(bots.renew, "helper", None)
        await store_draft(store, draft(VISITOR, "Hello"))
        await store_draft(store, draft(VISITOR, "One moment", agent="helper"))
        await store_draft(store, draft("shop:42", "Hello", agent="anna"))
        await assert_refused(store, VISITOR)

        assert await store.read(store.file_limits.has_disk_space, len(CHUNK))  # as for mail
        await upload(store, VISITOR, "anna")
        await upload(store, "shop:43")
        await upload(store, "v-email-0123456789abcdef")
        await store_draft(store, draft(VISITOR, "Send a photo", agent="anna"))
        await upload(store, VISITOR)
        leave_free(store, MIB + len(CHUNK) - 1)
        await assert_refused(store, VISITOR)


async def test_an_upload_that_has_begun_stops_at_the_margin(db):
    async with opened(db, reserved_bytes=MIB) as store:
        leave_free(store, 3 * MIB)
        begun = await store.write(files.begin_upload, VISITOR, VISITOR)
        await store.add_chunk(begun, 0, CHUNK)
        leave_free(store, 2 * MIB)
        with pytest.raises(Refused, match=f"{2 * MIB} are reserved"):
            await store.add_chunk(begun, 1, CHUNK)


def test_the_warning_about_the_disk_names_the_visitors(monkeypatch):
    monkeypatch.setattr(disk_space, "MAX_MARGIN_BYTES", 9 * MIB)
    assert "new visitors cannot send files" in DiskSpace(2 * MIB - 1, MIB).problem
    assert "visitors" not in DiskSpace(2 * MIB, MIB).problem
