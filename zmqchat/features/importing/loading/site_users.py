"""Gives a contact's history to the site user whose id it has, without skipping any message.

Seqs have no gaps, so nothing can go before a stored message. Records that don't fit into the user's
conversation get a separate one, with a proven link to her. That can happen again in a later run, so
a contact may have several conversations, each with its own origin. Only the last gets new records.
"""

import itertools

from zmqchat.features.importing.format.report import Caution
from zmqchat.features.importing.loading import keys, targets
from zmqchat.features.importing.loading.context import Context
from zmqchat.features.importing.loading.numbering import Fate, Numbering
from zmqchat.features.importing.loading.profiles import Profile
from zmqchat.features.importing.loading.staging import StagedHistory
from zmqchat.features.importing.loading.targets import Target
from zmqchat.features.persons import graph, links
from zmqchat.protocol.names import is_site_user, name_problem


def find_target(context: Context, staged: StagedHistory, profile: Profile) -> Target | None:
    """Return None if the customer was erased.

    Remove from ``staged`` the records that are in the contact's earlier conversations.
    """
    user, first = staged.history.user, targets.find_target(context, staged, profile)
    if first is None or (user and context.is_erased(user)):
        return None
    if context.source.keeps_names:
        return first
    if (found := _list_conversations(context, staged, first)) is None:
        return None
    for earlier in found[:-1]:
        _omit_stored(context, staged, earlier)
    if not user:
        return found[-1]
    if name_problem(user) or targets.is_stranger(context, staged, user):
        return found[-1]._replace(caution=Caution.INVALID_USER_ID)
    if first.origin:
        return _continue(context, staged, found, user)
    own = targets.with_case(context, staged, first._replace(name=user, user=user))
    if _has_history(context, user) or _would_skip(context, staged, own):
        return first._replace(user=user, new_links=(first.name,))
    if context.report.dry_run:
        context.previewed_users.add(user)
    return own


def _list_conversations(
    context: Context, staged: StagedHistory, first: Target
) -> list[Target] | None:
    """Return None if any of them was erased."""
    found = [first]
    for number in itertools.count(1) if first.origin else ():
        further = targets.find_further(context, staged, number)
        if further is None:
            return None
        if further.origin is None:
            break
        found.append(further)
    return found


def _continue(
    context: Context, staged: StagedHistory, found: list[Target], user: str
) -> Target | None:
    """Choose the target of a contact that was imported before."""
    database, target = context.database, found[-1]
    # If the id has changed, two users must not be joined, nor one read the other's messages.
    own = [one.name for one in found if _list_users(context, one.name) <= {user}]
    if target.name not in own or _would_skip(context, staged, target):
        _omit_stored(context, staged, target)
        if staged.has_records:
            if (further := targets.find_further(context, staged, len(found))) is None:
                return None
            target, found = further, [*found, further]
            own.append(target.name)
        else:
            return target._replace(caution=Caution.OTHER_USER, is_left_alone=True)
    own = [name for name in own if name == user or not links.is_separate(database, name, user)]
    proven = graph.find_proven(database, user) | {user}
    return target._replace(
        user=user if target.name in own else "",
        new_links=tuple(name for name in own if name not in proven),
        caution=Caution.OTHER_USER if len(own) < len(found) else None,
    )


def _list_users(context: Context, name: str) -> set[str]:
    return {name} if is_site_user(name) else graph.find_proven(context.database, name)


def _has_history(context: Context, user: str) -> bool:
    """Whether a user has got the history of another contact."""
    is_planned = user in context.pending_names or user in context.previewed_users
    return is_planned or targets.has_origin(context.database, user)


def _would_skip(context: Context, staged: StagedHistory, target: Target) -> bool:
    return target.case is not None and Fate.TOO_OLD in Numbering(context, staged, target).fates


def _omit_stored(context: Context, staged: StagedHistory, target: Target) -> None:
    known = keys.read_all(context.database, target.origin.id) if target.origin else {}
    staged.omit(
        lambda record_id: any(
            context.keys.number(f"{kind} {record_id}") in known for kind in ("message", "entry")
        )
    )
