"""Everything that the process of a run needs."""

import msgspec

from zmqchat.config import Config
from zmqchat.features.importing.runs.state import ImportRun
from zmqchat.features.importing.sources.request import ImportRequest, SourceAccess


class ImportJob(msgspec.Struct, frozen=True):
    """Contains secrets, so it is never stored, logged or put on a command line."""

    run: ImportRun
    request: ImportRequest  # with the token
    access: SourceAccess
    config: Config  # with the stored settings
    actor: str
