"""Validates the accounts in nodes.yaml by their kinds, without a database."""

from collections.abc import Iterator

from zmqchat.config import Config
from zmqchat.config.cards import CardId
from zmqchat.config.secrets import read_messenger_secrets
from zmqchat.config.sections.messengers import parse_secrets
from zmqchat.features.messengers.accounts import fields, identities
from zmqchat.features.messengers.accounts.resolving import Kinds
from zmqchat.features.messengers.interface.kinds import MessengerKind
from zmqchat.settings.sections import Card


def find_errors(config: Config, kinds: Kinds, *, read_secrets: bool) -> Iterator[str]:
    """Raises `ConfigError` if a secrets file cannot be read."""
    unknown_kind = f"unknown kind; expected one of {', '.join(kinds)}"
    for name in sorted(config.messenger_urls.keys() - kinds):
        yield f"messenger_urls.{name}: {unknown_kind}"
    secrets = read_messenger_secrets(config) if read_secrets else {}
    paths: dict[str, str] = {}  # by identity
    for index, account in enumerate(config.messengers):
        path, secret = f"messengers[{index}]", secrets.get(account.id)
        card = Card(CardId("messenger", account.id), account, in_file=True, secret=secret)
        if (class_ := kinds.get(account.kind)) is None:
            yield f"{path}.kind: {unknown_kind}"
        elif errors := list(_field_errors(config, class_.kind, card)):
            yield from (f"{path}.{error}" for error in errors)
        elif secret is not None:
            identity = identities.identify(class_, fields.read_values(class_.kind, card))
            if identities.is_unique(identity) and paths.setdefault(identity, path) != path:
                yield f"{path}: the same account as {paths[identity]}"


def _field_errors(config: Config, kind: MessengerKind, card: Card) -> Iterator[str]:
    """Without a secrets file, an admin enters the secrets in the browser."""
    secrets = [field.name for field in kind.fields if field.is_secret]
    options = [field.name for field in kind.fields if not field.is_secret]
    for name in card.config.options:
        if name in secrets:
            yield f"options.{name}: is a secret; move it to secrets_file"
        elif name not in options:
            yield f"options.{name}: unknown option; expected {', '.join(options) or 'none'}"
    if parse_secrets(card.secret or b"").keys() - secrets:
        yield f"secrets_file: unknown name; expected {', '.join(secrets)}"
    values, trusted = fields.read_values(kind, card), fields.trusted_origins(kind, card, config)
    for name, _, text in fields.find_problems(kind, values, trusted):
        if name in options:
            yield f"options.{name}: {text}"
        elif card.secret is not None:
            yield f"secrets_file: {name}: {text}"
