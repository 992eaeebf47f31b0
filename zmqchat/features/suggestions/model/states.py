"""The model's state on each node, and the request to download it, as internal cluster values."""

import enum
from collections.abc import Iterable, Sequence

import msgspec

from zmqchat.store.db import key_values
from zmqchat.store.db.dialects.base import Database
from zmqchat.store.db.records import NodeRecord
from zmqchat.store.db.transactions import Transactions

_STATE_PREFIX = "model_state_"  # and a node's number: INCARNATION STATE PROGRESS DETAIL
_REQUESTED_AT = "model_requested_at"
_MAX_VALUE_CHARS = 255


class ModelState(enum.StrEnum):
    """The state of the model. Of several nodes' states, the earliest here is the cluster's."""

    DOWNLOADING = "downloading"
    FAILED = "failed"
    NO_MODEL = "no_model"
    NO_EXTRA = "no_extra"
    LOADING = "loading"
    READY = "ready"
    OFF = "off"


class NodeModelStatus(msgspec.Struct, frozen=True):
    """The model on one node. ``progress`` runs from 0 to 1; ``detail`` describes a problem."""

    name: str
    state: ModelState = ModelState.OFF
    progress: float = 0
    detail: str = ""


class ModelStatus(msgspec.Struct, frozen=True):
    """The model on the node that most needs attention, and on every node."""

    state: ModelState
    progress: float
    detail: str
    nodes: list[NodeModelStatus]


def summarize(nodes: Sequence[NodeModelStatus]) -> ModelStatus:
    # A node without progress may only be waiting for another one on its machine.
    worst = min(nodes, key=lambda node: (list(ModelState).index(node.state), node.progress or 2))
    detail = f"{worst.name}: {worst.detail}" if worst.detail and len(nodes) > 1 else worst.detail
    return ModelStatus(worst.state, worst.progress, detail, list(nodes))


def save(transactions: Transactions, node: NodeRecord, status: NodeModelStatus) -> None:
    value = f"{node.incarnation} {status.state} {status.progress} {status.detail}"
    with transactions.serialized():
        key = f"{_STATE_PREFIX}{node.number}"
        key_values.put(transactions.database, key, value[:_MAX_VALUE_CHARS])


def read(database: Database, nodes: Iterable[NodeRecord]) -> list[NodeModelStatus]:
    values = key_values.with_prefix(database, _STATE_PREFIX)
    return [_parse(node, values.get(f"{_STATE_PREFIX}{node.number}", "")) for node in nodes]


def _parse(node: NodeRecord, value: str) -> NodeModelStatus:
    if not value.startswith(f"{node.incarnation} "):
        return NodeModelStatus(node.name)
    _, state, progress, detail = value.split(" ", 3)
    return NodeModelStatus(node.name, ModelState(state), float(progress), detail)


def request_download(transactions: Transactions) -> None:
    with transactions.serialized() as now_ms:
        key_values.put(transactions.database, _REQUESTED_AT, str(now_ms))


def read_requested_at(database: Database) -> int:
    return int(key_values.get(database, _REQUESTED_AT) or 0)
