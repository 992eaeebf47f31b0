"""Folders beside an account's inbox."""

import copy
import shutil

from tests.support.mail_servers.accounts import Account
from tests.support.mail_servers.configuration import OWNER_ID


def add_folder(account: Account, name: str = "Sent") -> Account:
    """Create a folder. Return the account with that folder in place of its inbox."""
    folder, draft = copy.copy(account), account.maildir / "unfinished"
    for part in (".", "new", "cur", "tmp"):
        (draft / part).mkdir()
        shutil.chown(draft / part, OWNER_ID, OWNER_ID)
    folder.maildir = draft.rename(account.maildir / f".{name}")
    return folder
