"""Creates the reader for a request."""

# Only the chosen reader is loaded.
# ruff: noqa: PLC0415

from pathlib import Path

from zmqchat.config import Config
from zmqchat.features.importing.format.source import Source
from zmqchat.features.importing.sources.request import ImportRequest, SourceAccess
from zmqchat.store.db.transactions import Transactions


def make_source(
    request: ImportRequest, access: SourceAccess, config: Config, transactions: Transactions
) -> Source:
    """The request must have passed `check_request`."""
    paths = [Path(path) for path in access.paths]
    match request.source:
        case "archive":
            from zmqchat.features.importing.sources.archive.source import ArchiveSource

            return ArchiveSource(paths[0])
        case "mbox":
            from zmqchat.features.importing.sources.mbox.source import MboxSource

            return MboxSource(paths, config, transactions, addresses=request.addresses)
        case "tutorial":
            from zmqchat.features.importing.sources.tutorial.source import TutorialSource

            return TutorialSource(
                access.url or f"sqlite:///{paths[0]}",
                table=request.table,
                time_zone=request.time_zone,
                password=request.token,
                desk=config.support.account,
            )
        case "chatwoot":
            from zmqchat.features.importing.sources.chatwoot.source import ChatwootSource

            return ChatwootSource(
                request.url,
                request.token,
                account=request.account,
                site=request.site,
                allow_internal=access.allow_internal,
                proxy=config.outgoing_proxy,
            )
        case "intercom":
            from zmqchat.features.importing.sources.intercom.source import IntercomSource

            return IntercomSource(
                request.token,
                region=request.region,
                site=request.site,
                url=access.url or None,
                allow_internal=access.allow_internal,
                proxy=config.outgoing_proxy,
            )
