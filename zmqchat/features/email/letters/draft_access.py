"""What an author can still do with a draft after losing access to its conversation."""

from msgspec.structs import replace

from zmqchat.features.email.letters.content import LetterContent
from zmqchat.settings.teams import TeamDirectory
from zmqchat.store.cases import topics
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.visibility import Viewer, may_see


def may_send(teams: TeamDirectory, author: str, team: str | None, assignee: str | None) -> bool:
    account = teams.staff.get(author)  # "open" mode needs no accounts
    is_active = account is None or account.active
    return is_active and may_see(teams.viewer_for(author), team, assignee)


def restrict(database: Database, viewer: Viewer, content: LetterContent) -> LetterContent:
    if content.conversation is None or not viewer.restricted:
        return content
    row = topics.find_conversation(database, content.conversation)
    if row is not None and may_see(viewer, row.team, row.assignee):
        return content
    return keep_own_words(content)


def keep_own_words(content: LetterContent) -> LetterContent:
    """Remove the texts taken from a conversation. A draft stores no quote and no copied file."""
    if content.conversation is None:
        return content
    # An edited text becomes empty: None would bring back the parts that the author has deleted.
    forwarded_text = None if content.forwarded_text is None else ""
    return replace(content, subject="", forwarded_text=forwarded_text)
