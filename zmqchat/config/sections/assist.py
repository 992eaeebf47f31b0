"""The ``assist`` section of nodes.yaml; see `schema`."""

from typing import Annotated, Literal

import msgspec
from msgspec import Meta

from zmqchat.config.formats import FILE, HTTP_URL, ValueFormat
from zmqchat.config.key_specs import EDITABLE


def _with_scheme(text: str) -> str:
    text = text.strip()
    return f"https://{text}" if text and "//" not in text else text


_ENDPOINT = ValueFormat(
    "a URL of at most 255 characters, such as https://api.example.com/v1",
    lambda text: HTTP_URL.is_valid(text) and len(text) <= 255,
    normalize=_with_scheme,
    secret=True,
)
_MODEL = ValueFormat(
    "a model name of at most 255 characters",
    lambda text: 1 <= len(text) <= 255 and text.isprintable(),
    normalize=str.strip,
)


class AssistConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """A language model that helps agents, and chooses first answers; see docs/owners/assist.md."""

    url: Annotated[
        str | None,
        _ENDPOINT,
        EDITABLE,
        "Address of an OpenAI-compatible API. It receives customers' text when an agent asks, and"
        " for first answers.",
    ] = None
    model: Annotated[str | None, _MODEL, EDITABLE, "Name of the model at that address."] = None
    secret_file: Annotated[
        str | None,
        FILE,
        "File containing the API key, if one is needed. The path is relative to nodes.yaml.",
    ] = None
    first_answers: Annotated[
        Literal["off", "when_away", "always"],
        EDITABLE,
        "When the chat answers with a passage of a published article, which the model chooses."
        " when_away: while no agent is available. Unless off, customers' messages go to the model"
        " without an agent's request.",
    ] = "off"
    daily_limit: Annotated[
        int,
        Meta(ge=1, le=1_000_000),
        EDITABLE,
        "Translations, drafts, summaries and requests for first answers per day (UTC), in total.",
    ] = 1000
    timeout_s: Annotated[
        int,
        Meta(ge=1, le=600),
        EDITABLE,
        "Seconds for a whole translation, draft, summary or test. A proxy in front of the nodes"
        " must wait longer.",
    ] = 60
    internal: Annotated[
        bool, "Allow http://, and an address on this machine or in a private network."
    ] = False
