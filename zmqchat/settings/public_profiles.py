"""The first names and pictures that customers may see, if an admin and the agent opt in."""

import itertools
from collections import defaultdict
from collections.abc import Iterable

from zmqchat.protocol.search_text import fold_letters
from zmqchat.protocol.server_events import PublicProfile
from zmqchat.protocol.signs import fold_signs
from zmqchat.store.accounts.teams import StaffMember
from zmqchat.store.db.records import PICTURE_PATH

# Arabic words that form one given name with the next word, or with the previous one.
_COMPOUND_STARTS = frozenset(fold_letters("عبد أبو أم أمة").split())
_COMPOUND_ENDS = frozenset(fold_letters("الله الدين").split())


def first_name(display_name: str) -> str:
    """Return the first word that is not a title or an initial, or the compound that it starts.

    The agent has agreed to show only her first name. So, unlike a customer's name in a greeting,
    it is shortened in every script. Only an ASCII dot marks a title, since skipping a word could
    reveal the family name.

    >>> [first_name(name) for name in ("Dr. Ana Ruiz", "Ben, Sales", "王芳", "J. R.")]
    ['Ana', 'Ben', '王芳', 'J. R.']
    """
    for part in display_name.split(","):
        words = list(itertools.dropwhile(lambda word: word.endswith("."), part.split()))
        if words:
            name = " ".join(words[: _count_compound_words(words)])
            return name[: len(fold_signs(name).partition(",")[0])] or name
    return display_name


def _count_compound_words(words: list[str]) -> int:
    for count, (word, following) in enumerate(itertools.pairwise(map(fold_letters, words)), 1):
        if word not in _COMPOUND_STARTS and following.partition("،")[0] not in _COMPOUND_ENDS:
            return count
    return len(words)


def public_profiles(staff: Iterable[StaffMember]) -> dict[str, PublicProfile]:
    """Return the profiles of the agents who have opted in, by display name.

    Messages carry only the display name. If several agents share a name, all of them must opt in,
    and no picture is shown.
    """
    by_name = defaultdict(list)
    for member in staff:
        by_name[member.display_name].append(member)
    profiles = {}
    for name, members in sorted(by_name.items()):
        if all(member.is_public and member.active for member in members):
            picture = members[0].picture if len(members) == 1 else None
            profiles[name] = PublicProfile(first_name(name), picture and PICTURE_PATH + picture)
    return profiles
