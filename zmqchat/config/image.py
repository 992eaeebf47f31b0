"""The configuration of a container that has none: one node on port 8000 of every interface."""

import json
import os

from msgspec.structs import asdict, replace

from zmqchat.config.environment import NODES_VARIABLE, URL_VARIABLE, enables_join, variable_name
from zmqchat.config.loading import default_config
from zmqchat.config.schema import Config
from zmqchat.config.sections.network import Node
from zmqchat.errors import ConfigError

IMAGE_VARIABLE = "ZMQCHAT_IN_IMAGE"  # set by the Dockerfile
PORT = 8000
USER_ID = 10001


class NodeWithoutUrl(Node, frozen=True):
    """A node that cannot know where its port is published. Its ``url`` is only a guess."""


def lacks_url(config: Config) -> bool:
    return any(isinstance(node, NodeWithoutUrl) for node in config.nodes)


def describe_missing_url(config: Config) -> str:
    url = config.mail.url or config.nodes[0].url
    return f"{URL_VARIABLE} is not set: e-mails link to {url}, wherever the port is published"


def is_in_image() -> bool:
    return bool(os.environ.get(IMAGE_VARIABLE))


def variables_define_cluster() -> bool:
    """Whether a variable is set with which a node starts even outside the image."""
    names = (NODES_VARIABLE, variable_name("database"))
    return any(map(os.environ.get, names)) or enables_join(os.environ)


def load_defaults(
    warnings: list[str] | None = None,
    *,
    read_keys: bool = True,
    sources: dict[str, str] | None = None,
) -> Config:
    """Like `default_config`, with the image's node."""
    node = {"name": "n1", "http": f"*:{PORT}"}
    if not os.environ.get(URL_VARIABLE):
        node["url"] = f"http://localhost:{PORT}"
    # With this variable, an invalid value in any other is an error instead of being ignored.
    environ = {**os.environ, NODES_VARIABLE: json.dumps([node])}
    try:
        config = default_config("", environ, warnings, read_keys=read_keys, sources=sources)
    except ConfigError as error:
        raise ConfigError(str(error).replace(f"{NODES_VARIABLE}[0].url", URL_VARIABLE)) from None
    if sources is not None:
        del sources["nodes"]
    if config.url:
        return config
    return replace(config, nodes=[NodeWithoutUrl(**asdict(config.nodes[0]))])
