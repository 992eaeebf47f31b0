"""Texts of the largest stated size are accepted, in any script."""

from tests.support.accounts import error_of
from tests.web.teams import call, request, start_conversation, two_teams
from zmqchat.protocol.client_events import MAX_MESSAGE_BYTES
from zmqchat.web.api.desk import MAX_REMINDER_CHARS


async def test_edits_notes_and_reminders_at_their_limits(tmp_path):
    async with two_teams(tmp_path) as here:
        await start_conversation(here, "ben", "support")
        path, longest = f"/api/conversations/{here['ben'].user}", "é" * (MAX_MESSAGE_BYTES // 2)
        edited = await call(here, "ben", f"{path}/messages/1", {"act": "edit", "msg": longest})
        assert edited["msg"] == longest

        note = f"  {longest[1:]}"
        for url, fields, text in (
            (f"{path}/entries", {}, note),
            (f"{path}/case", {"act": "snooze", "seq": 1}, "退" * MAX_REMINDER_CHARS),
            (f"{path}/case", {"act": "give", "team": "support"}, note),
        ):
            assert (await call(here, "sam", url, fields | {"msg": text}))["entry"]["msg"] == text
            refused = await request(here, "sam", url, fields | {"msg": f"{text}x"})
            assert error_of(refused)[1] == "message_too_large"
