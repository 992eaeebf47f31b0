"""The parser of incoming e-mail, with its separate process and limits, for blocking code."""

import asyncio

from zmqchat.config import Config
from zmqchat.features.email.reading.mail import Mail, OwnGroups
from zmqchat.features.email.reading.worker import MailParser
from zmqchat.features.importing.format.errors import BadImport


class BlockingMailParser:
    """Use it in a thread without a running event loop."""

    def __init__(self, config: Config, groups: OwnGroups) -> None:
        self._groups = groups
        self._runner = asyncio.Runner(loop_factory=asyncio.new_event_loop)
        self._parser: MailParser | None = None
        self._mask_cards = config.masking.card_numbers
        self._hosts = config.public_hosts(config.mail.url)
        self._language = config.site_languages(None)[0]

    def parse(self, raw: bytes, size: int) -> Mail:
        self._parser = parser = self._parser or MailParser()
        parsed: list[Mail] = []

        async def parse() -> None:  # without a result, which `Runner` would format as text
            parsed.append(
                await parser.parse(
                    raw,
                    mask_cards=self._mask_cards,
                    hosts=self._hosts,
                    size=size,
                    language=self._language,
                    groups=self._groups,
                )
            )

        try:
            self._runner.run(parse())
        except OSError as error:
            raise BadImport(str(error)) from None
        return parsed.pop()

    def close(self) -> None:
        parser, self._parser = self._parser, None
        if parser is not None:
            self._runner.run(parser.close())
        self._runner.close()
