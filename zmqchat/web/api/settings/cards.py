"""REST handlers that read and change settings.

A card is identified by a ``section``, such as "site", and an ``item``, its id in that section.
"""

import secrets
from typing import Annotated, Any, Literal, override

import msgspec

from zmqchat.config.image import is_in_image
from zmqchat.errors import ErrorCode, Refused
from zmqchat.protocol.scopes import Scope
from zmqchat.settings import editing
from zmqchat.settings.parsing import parse_card_id
from zmqchat.settings.sections import Card, SecretOrigin, SecretState, all_sections
from zmqchat.store.accounts import accounts
from zmqchat.web.auth.rights import Right
from zmqchat.web.rest.handler import ApiHandler
from zmqchat.web.rest.operations import operation

_SECRET_RULES = {
    SecretOrigin.ENTERED: "`value` is required",
    SecretOrigin.GENERATED: "`value` must be omitted, since the node generates the secret",
    None: "this card has no secret that can be set here",
}


class SettingsCard(msgspec.Struct, rename="camel"):
    """A group of settings, by dotted path. Paths in ``locked`` are set in nodes.yaml."""

    section: str
    item: str
    version: int
    values: dict[str, Any]
    locked: list[str]
    in_file: bool
    secret: SecretState
    changed_at: int | None
    changed_by: str | None


class SettingsCards(msgspec.Struct, rename="camel"):
    """All settings."""

    cards: list[SettingsCard]
    in_container: bool


class CardChange(msgspec.Struct, forbid_unknown_fields=True):
    """New values by path, and the values that they are meant to replace."""

    changes: dict[str, Any]
    expected: dict[str, Any] = {}


class SecretChange(msgspec.Struct, forbid_unknown_fields=True):
    """A secret issued by another service, and the expected state; an empty value deletes it."""

    value: Annotated[str, msgspec.Meta(max_length=1000)] | None = None
    expected: SecretState | None = None


class ChangedSecret(msgspec.Struct, omit_defaults=True):
    """The changed card. The secret is included only if the node generated it."""

    card: SettingsCard
    secret: str | None = None


class CardsHandler(ApiHandler):
    """Base class of the settings handlers."""

    @property
    def editor(self) -> editing.Editor:
        address = self.services.access.proxies.client_address(self.request)
        return editing.Editor(self.services.settings.sources, self.caller.user, address)

    async def describe(self, *cards: Card) -> list[SettingsCard]:
        authors = {card.row.changed_by for card in cards}
        names = await self.services.store.read(accounts.display_names, authors)
        return [
            SettingsCard(
                section=card.id.section_label,
                item=card.id.item_id,
                version=card.row.version,
                values=card.values,
                locked=card.locked,
                in_file=card.in_file,
                secret=card.secret_state,
                changed_at=card.row.changed_at,
                changed_by=names.get(card.row.changed_by, card.row.changed_by) or None,
            )
            for card in cards
        ]

    async def respond_with_conflict(self, conflict: editing.SettingConflict) -> None:
        (current,) = await self.describe(conflict.card)
        self.refuse(conflict.code, conflict.text, {"card": current})


class SettingsHandler(CardsHandler):
    """Lists the settings cards."""

    @override
    @operation(
        "/api/settings",
        Right.ADMIN,
        "List the settings",
        response=SettingsCards,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def get(self) -> None:
        """Returns the effective values, never secrets.

        `inContainer` is true if the node runs in zmqchat's image.
        """
        settings = self.services.settings
        await settings.reload()
        cards = await self.describe(*settings.merged.cards.values())
        self.respond(SettingsCards(cards, in_container=is_in_image()))


class SettingsCardHandler(CardsHandler):
    """Creates or changes a settings card."""

    @override
    @operation(
        "/api/settings/{section}/{item}",
        Right.ADMIN,
        "Change settings",
        query={"strict": Literal[0, 1]},
        request=CardChange,
        response=SettingsCard,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self, section: str, item: str) -> None:
        """Creates the site, mailbox, webhook, group chat or team if needed. `null` resets a value.

        Name a nested value by its path, as in `{"changes": {"targets.chat_s": 900}}`.

        The sections `site`, `mailbox`, `messenger`, `webhook`, `group_chat` and
        `team` take a name or id as `item`. The others take `-`: `alerts`, `assist`, `auth`, `desk`,
        `files`, `mail`, `masking`, `orders`, `read_log`, `retention`, `routing`, `sso`,
        `suggestions` and `support`. See [their keys](configuration.md).

        The error `invalid_setting` lists `problems` in `data`. If a setting's current value differs
        from its value in `expected`, the error is `setting_conflict`, with the current `card` in
        `data`.

        Commas separate a team's `words`. `strict=1` refuses a comma that may be part of a number,
        as in `1,000`; use it for text that a person has typed.
        """
        body, card_id = self.parse_body(CardChange), parse_card_id(section, item)
        is_strict = bool(self.int_argument("strict"))
        declared = all_sections()[card_id.section]
        if body.changes.keys() & declared.own_keys:
            keys = " and ".join(f"`{key}`" for key in declared.own_keys)
            raise Refused(ErrorCode.BAD_ARGUMENT, f"set {keys} at {declared.own_route}")
        try:
            card = await self.services.store.write(
                editing.change,
                self.editor,
                card_id,
                body.changes,
                body.expected,
                is_strict=is_strict,
            )
        except editing.SettingConflict as conflict:
            await self.respond_with_conflict(conflict)
            return
        await self.services.settings.propagate_change()
        (saved,) = await self.describe(card)
        self.respond(saved)


class SettingsDeleteHandler(CardsHandler):
    """Deletes a settings card."""

    @override
    @operation(
        "/api/settings/{section}/{item}/delete",
        Right.ADMIN,
        "Delete a site, mailbox, messenger, webhook, group chat or team, or reset a section",
        response=None,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self, section: str, item: str) -> None:
        """Items defined in nodes.yaml, and sites with customers, cannot be deleted.

        Neither can the site or team of a mailbox or messenger.
        """
        await self.services.store.write(editing.delete, self.editor, parse_card_id(section, item))
        await self.services.settings.propagate_change()
        self.respond(None)


class SettingsSecretHandler(CardsHandler):
    """Replaces a card's secret."""

    @override
    @operation(
        "/api/settings/{section}/{item}/secret",
        Right.ADMIN,
        "Replace a secret",
        request=SecretChange,
        response=ChangedSecret,
        accounts_only=True,
        scope=Scope.ADMIN,
    )
    async def post(self, section: str, item: str) -> None:
        """For a site or webhook, generates a new secret. For other cards, stores `value`.

        A group chat's `value` is its URL, optionally followed by a line with the signing secret.
        A generated secret is returned only this once. If `expected` differs from the card's
        `secret`, the error is `setting_conflict`, with the current `card` in `data`.
        """
        card_id, body = parse_card_id(section, item), self.parse_body(SecretChange)
        secret, generated = body.value, None
        origin = all_sections()[card_id.section].secret
        if origin is SecretOrigin.GENERATED and secret is None:
            secret = generated = secrets.token_hex(32)
        elif origin is not SecretOrigin.ENTERED or secret is None:
            raise Refused(ErrorCode.BAD_ARGUMENT, f"{card_id.label}: {_SECRET_RULES[origin]}")
        try:
            card = await self.services.store.write(
                editing.set_secret, self.editor, card_id, secret, body.expected
            )
        except editing.SettingConflict as conflict:
            await self.respond_with_conflict(conflict)
            return
        await self.services.settings.propagate_change()
        (saved,) = await self.describe(card)
        self.respond(ChangedSecret(saved, generated))
