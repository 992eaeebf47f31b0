"""The letters that releases 0.5 and 0.6 have accepted leave once, with all their parts."""

import email.policy

import pytest

from tests.compat.letters import (
    ALL_RECIPIENTS,
    HELD,
    RECIPIENTS,
    SCHEDULED,
    check_letters_leave,
    expecting_mails,
    list_letters,
)
from tests.compat.write_stores import restore
from tests.support.releases import V0_5, V0_6

pytestmark = pytest.mark.long


async def test_letters_that_became_due_during_the_upgrade_leave(unmigrated_db, tmp_path):
    restore(unmigrated_db, V0_5)
    await check_letters_leave(unmigrated_db, tmp_path, RECIPIENTS)


async def test_stored_drafts_leave(unmigrated_db, tmp_path):
    restore(unmigrated_db, V0_6)
    await check_letters_leave(unmigrated_db, tmp_path, ALL_RECIPIENTS)


async def test_a_late_save_revives_no_letter_that_has_ended(unmigrated_db, tmp_path):
    restore(unmigrated_db, V0_6)
    late = {"version": "page.1", "content": {"kind": "new", "msg": "Late"}}
    async with expecting_mails(unmigrated_db, tmp_path, []) as shop:
        for key, state in (("delivered-new", "sent"), ("discarded-new", "discarded")):
            letter = await shop.call(f"/api/drafts/{key}", late)
            assert (letter["state"], letter["content"]) == (state, None)


async def test_programs_list_deliver_and_cancel_letters(unmigrated_db, tmp_path):
    restore(db := unmigrated_db, V0_5)
    cancelled = {"later-new", "undo-answer", "undo-forward"}
    delivered = RECIPIENTS.keys() - cancelled
    async with expecting_mails(db, tmp_path, delivered) as shop:
        letters = await list_letters(shop)
        assert {key: one["letter"]["to"] for key, one in letters.items()} == RECIPIENTS
        assert [key for key, one in letters.items() if one["answeredByColleague"]] == [HELD]
        for key in cancelled:
            await shop.call(f"{SCHEDULED}/{key}", {"act": "cancel"})
        for key in delivered:
            for is_repeated in (False, True):
                receipt = await shop.call(f"{SCHEDULED}/{key}", {"act": "deliver"})
                assert receipt["duplicate"] == is_repeated
                assert receipt["message"]["generated"]
        assert await list_letters(shop) == {}

        # The cancelled forward has left its original intact, whose attachments are stored once.
        forward = letters["undo-forward"]
        path = f"/api/conversations/{forward['receiver']}/mails/{forward['letter']['forward']}"
        response = await shop.ask(f"{path}/original")
        original = email.message_from_bytes(response.body, policy=email.policy.default)
        contents = [one.get_content() for one in original.iter_attachments()]
        assert contents == ["six boxes\n" * 1000, "4711"]
