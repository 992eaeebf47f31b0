"""The ``files``, ``masking`` and ``retention`` sections of nodes.yaml; see `schema`."""

import re
from typing import Annotated, Any, NamedTuple

import msgspec
from msgspec import Meta

from zmqchat.config.formats import (
    FILE_TYPE,
    Address,
    ValueFormat,
    parse_address,
)
from zmqchat.config.key_specs import EDITABLE
from zmqchat.protocol.file_types import FILE_TYPES, OTHER_TYPE

STORE_VARIABLES = ("ZMQCHAT_FILES_ACCESS_KEY_ID", "ZMQCHAT_FILES_SECRET_ACCESS_KEY")
MAX_STORE_CHARS = 180  # the database records the address in a short column
_BUCKET_ADDRESS = re.compile(r"s3:(https?://([^/@\s]+))((?:/\w[\w.-]*)*)", re.ASCII)


class BucketAddress(NamedTuple):
    """The parts of ``files.store``."""

    endpoint: str
    host: str
    bucket: str  # empty if the host is the bucket's own
    prefix: str

    @property
    def is_secure(self) -> bool:
        return self.endpoint.startswith("https:")

    @property
    def is_loopback(self) -> bool:
        return Address(self.host, 0).is_loopback


def parse_bucket_address(text: str) -> BucketAddress | None:
    if len(text) > MAX_STORE_CHARS or not (match := _BUCKET_ADDRESS.fullmatch(text)):
        return None
    endpoint, authority, path = match.groups()
    bucket, _, prefix = path.removeprefix("/").partition("/")
    server = parse_address(authority) or parse_address(f"{authority}:443")
    if server is None or server.is_wildcard or not server.port:
        return None
    return BucketAddress(endpoint, server.host, bucket, prefix)


_STORE = ValueFormat(
    "s3:https://HOST/BUCKET[/PREFIX] or s3:https://BUCKET.HOST, without credentials,"
    f" up to {MAX_STORE_CHARS} characters",
    lambda text: parse_bucket_address(text) is not None,
    secret=True,
    normalize=lambda text: text.strip().rstrip("/"),
)
_REGION = ValueFormat(
    "a region such as eu-central-1", lambda text: bool(re.fullmatch(r"[\w-]{1,64}", text, re.ASCII))
)


class Files(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """Files that customers and agents may send."""

    types: Annotated[
        list[Annotated[str, FILE_TYPE]],
        EDITABLE,
        "Allowed file types; an empty list disables files. The first bytes of a file determine its"
        " type.",
    ] = msgspec.field(default_factory=lambda: list(FILE_TYPES))
    other_types: Annotated[
        bool | None,
        EDITABLE,
        "Accept types that `types` cannot list, except programs, from agents, e-mail, messengers"
        " and imports. They are only offered as downloads. If unset, they are accepted unless"
        " you have removed a type in the browser, or set `types` in the file.",
    ] = None
    store: Annotated[
        str | None,
        _STORE,
        "S3-compatible bucket to which the contents of sent files are moved, encrypted. Its"
        f" credentials are in the variables {' and '.join(STORE_VARIABLES)}.",
    ] = None
    store_region: Annotated[str, _REGION, "Region of the bucket."] = "us-east-1"
    store_internal: Annotated[
        bool,
        "The bucket is in a private network: allow http://, and do not use `outgoing_proxy`. A"
        " loopback address does not need this.",
    ] = False
    move_after_days: Annotated[
        int, Meta(ge=0, le=36_500), "Days until a sent file is moved to the bucket."
    ] = 7

    def with_other_types(self) -> list[str]:
        """Return the allowed types for every sender but a customer in the chat."""
        is_complete = set(self.types) == set(FILE_TYPES)
        has_others = is_complete if self.other_types is None else self.other_types
        return [*self.types, OTHER_TYPE.mime] if has_others and self.types else self.types


def with_implied_other_types(files: dict[str, Any]) -> dict[str, Any]:
    """Record that an operator has listed every type, which the value cannot show."""
    is_chosen = set(files.get("types", ())) == set(FILE_TYPES)
    return {"other_types": False} | files if is_chosen else files


class Masking(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """What is replaced in new texts before they are stored; see docs/owners/masking.md."""

    card_numbers: Annotated[
        bool, EDITABLE, "Replace payment card numbers, except for their last four digits."
    ] = False


_Days = Annotated[int, Meta(ge=1, le=36_500)] | None


class Retention(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """How long data is retained; by default, forever. One node deletes older data once a day."""

    conversations_days: Annotated[
        _Days, EDITABLE, "Days until messages, notes and customer details are deleted."
    ] = None
    files_days: Annotated[_Days, EDITABLE, "Days until a file is deleted."] = None
    audit_days: Annotated[_Days, EDITABLE, "Days until an audit log entry is deleted."] = None

    @property
    def is_set(self) -> bool:
        """Whether any period is set."""
        return self != Retention()
