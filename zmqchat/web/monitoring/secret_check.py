"""Keeps a node from joining nodes with another cluster secret, whose visitors it would refuse."""

import secrets
from collections.abc import Sequence
from http import HTTPStatus

from zmqchat.config import Config
from zmqchat.config.environment import PREVIOUS_SECRET_VARIABLE, SECRET_VARIABLE
from zmqchat.errors import StartError
from zmqchat.protocol.tokens import Tokens
from zmqchat.settings.encryption import SecretCipher
from zmqchat.store.database import Store
from zmqchat.store.db import key_values, nodes, secret_fingerprints
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import NodeRecord
from zmqchat.store.db.secret_fingerprints import is_compatible
from zmqchat.web.monitoring.node_client import NodeResponse, request_all

STARTING_MS = 30_000  # a node that registered this recently may not respond yet
# Unlike /api/node, this verifies a token even if the request comes from an operator's address.
PATH = "/readyz"


class SecretCheck:
    """The check for the node ``name``; ``secret`` is None if ``ZMQCHAT_SECRET`` is not set."""

    def __init__(
        self, store: Store, config: Config, name: str, secret: bytes | None, previous: bytes | None
    ) -> None:
        self._store = store
        self._config = config
        self._name = name
        self._secret = secret
        self._previous = previous
        self._checked: set[tuple[int, int]] = set()

    async def before_registering(self) -> None:
        """Raise `StartError` if a running node has another secret. Changes nothing.

        A node that has crashed is still registered, so only a response proves that it runs.
        """
        others = await self._read_unchecked()
        # Read after the nodes: one that uses the database's secret stores it before it registers.
        stored = await self._store.read(key_values.get, key_values.CLUSTER_SECRET)
        secret = self._secret or (bytes.fromhex(stored) if stored else secrets.token_bytes(32))
        own = SecretCipher(secret, self._previous).fingerprints
        suspects = [node for node, theirs in others.items() if not is_compatible(own, theirs)]
        if not suspects:
            return
        now_ms = await self._store.time_ms()
        header = Tokens(secret, self._config.cluster).command_header(now_ms)
        responses = await request_all(suspects, PATH, header, tls=self._config.tls)
        self._refuse(
            [
                response.node.name
                for response in responses
                if response.refusal == HTTPStatus.UNAUTHORIZED
                or (others[response.node] and _runs(response, now_ms))
            ]
        )

    async def after_registering(self, own: Sequence[str]) -> None:
        """Raise `StartError` if a node with another secret has started at the same moment."""
        others = await self._read_unchecked()
        self._refuse(
            [
                node.name
                for node, theirs in others.items()
                if theirs and not is_compatible(own, theirs)
            ]
        )

    async def _read_unchecked(self) -> dict[NodeRecord, list[str]]:
        others = {
            node: fingerprints
            for node, fingerprints in (await self._store.read(_read_running)).items()
            if node.name != self._name and (node.number, node.incarnation) not in self._checked
        }
        self._checked |= {(node.number, node.incarnation) for node in others}
        return others

    def _refuse(self, names: list[str]) -> None:
        if not names:
            return
        own = f"{SECRET_VARIABLE} differs from the secret of"
        if self._secret is None:
            own = f"{SECRET_VARIABLE} is not set, but is set on"
        raise StartError(
            f"{self._name}: {own} the running nodes ({', '.join(names)}); give all nodes the same"
            " value. To change the secret, stop all nodes first, or rotate it with"
            f" {PREVIOUS_SECRET_VARIABLE}; see docs/operators/secrets.md"
        )


def _runs(response: NodeResponse, now_ms: int) -> bool:
    is_starting = response.timed_out and now_ms < response.node.incarnation + STARTING_MS
    return is_starting or response.refusal is not None or not response.problem


def _read_running(database: Database) -> dict[NodeRecord, list[str]]:
    return {
        node: secret_fingerprints.get_for_node(database, node)
        for node in nodes.list_registered(database)
        if node.http
    }
