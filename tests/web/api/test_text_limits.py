"""Texts of the largest stated size are accepted, in any script."""

from tests.support.accounts import error_of
from tests.web.teams import call, request, start_conversation, two_teams
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES
from zmqchat.web.api.desk import MAX_TEXT_CHARS


async def test_edits_notes_and_reminders_at_their_limits(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ben", "support")
        path, longest = f"/api/conversations/{here['ben'].user}", "é" * (MAX_MESSAGE_BYTES // 2)
        edited = await call(here, "ben", f"{path}/messages/1", {"act": "edit", "msg": longest})
        assert edited["msg"] == longest

        for url, fields, key in (
            (f"{path}/entries", {}, "msg"),
            (f"{path}/case", {"act": "snooze"}, "msg"),
        ):
            await call(here, "sam", url, fields | {key: "退" * MAX_TEXT_CHARS})
            refused = await request(here, "sam", url, fields | {key: "x" * (MAX_TEXT_CHARS + 1)})
            assert error_of(refused)[1] == "message_too_large"
