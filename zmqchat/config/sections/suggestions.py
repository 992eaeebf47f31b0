"""The ``suggestions`` section of nodes.yaml; see `schema`."""

from typing import Annotated

import msgspec

from zmqchat.config.formats import FILE
from zmqchat.config.key_specs import EDITABLE


class SuggestionsConfig(msgspec.Struct, frozen=True, forbid_unknown_fields=True):
    """The model that finds replies and articles by meaning; see docs/operators/model.md."""

    enabled: Annotated[
        bool,
        EDITABLE,
        "Run the model in every node. It needs the extra 'suggest', and zmqchat model download.",
    ] = False
    model_dir: Annotated[
        str | None,
        FILE,
        "Folder for the model, relative to nodes.yaml. By default, it is 'models' beside an SQLite"
        " database; with a database server, in /var/lib/zmqchat if that exists, and otherwise in"
        " ~/.local/share/zmqchat.",
    ] = None
