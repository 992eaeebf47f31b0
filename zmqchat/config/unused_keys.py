"""Warnings about keys that have no effect, because the key that switches them on is not set.

A switch that admins can set in the browser is left out: the file alone cannot show its state.
"""

from collections.abc import Iterator

from zmqchat.config.schema import Config
from zmqchat.config.sections.acme import Acme
from zmqchat.config.sections.data import Files
from zmqchat.config.sections.network import Join


def find_unused_keys(config: Config) -> Iterator[str]:
    for path, switch in _list_unused(config):
        yield f"{path}: has no effect without {switch}"


def _list_unused(config: Config) -> Iterator[tuple[str, str]]:
    # A node's mesh endpoint gets no warning: with it, one key changes the topology either way.
    is_direct = config.mesh.topology != "forwarder"
    if config.forwarders and is_direct and not config.is_only_for_forwarders:
        yield "forwarders", "mesh.topology: forwarder"
    if not config.join.enabled and config.join != Join():
        yield "join", "join.enabled: true"
    if not config.acme.enabled and config.acme != Acme():
        yield "acme", "acme.enabled: true"
    if not config.files.store:
        for key in ("store_region", "store_internal", "move_after_days"):
            if getattr(config.files, key) != getattr(Files(), key):
                yield f"files.{key}", "files.store"
    if not config.outgoing_proxy.url:
        for key in ("send_host_names", "backups"):
            if getattr(config.outgoing_proxy, key):
                yield f"outgoing_proxy.{key}", "outgoing_proxy.url"
    if config.auth.mode == "open":
        if config.auth.identity == "required":
            yield "auth.identity", "auth.mode: accounts"
        for key in ("require_second_factor", "passkey_domain"):
            if getattr(config.auth, key):
                yield f"auth.{key}", "auth.mode: accounts"
