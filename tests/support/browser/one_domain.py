"""A shop and its chat under one domain. Browsers resolve names under ``localhost`` themselves."""

import contextlib
from collections.abc import Iterator
from pathlib import Path

from tests.support.browser.sites import SECRET, Website, shop_server
from tests.support.cluster_processes import ClusterProcesses
from tests.support.ports import free_ports


def resolve_locally(folder: Path, domain: str) -> tuple[str, str]:
    """Return the environment in which a program finds another domain's shop and chat here."""
    hosts = folder / "hosts"
    # GLib asks for both families at once, and can report the failure of one as the result.
    addresses, names = ("127.0.0.1", "::ffff:127.0.0.1"), ("www", "chat")
    hosts.write_text("".join(f"{one} {name}.{domain}\n" for one in addresses for name in names))
    wrapper = next(Path("/usr/lib").glob("*/libnss_wrapper.so"))
    return f"LD_PRELOAD={wrapper}", f"NSS_WRAPPER_HOSTS={hosts}"


@contextlib.contextmanager
def shop_on_one_domain(
    folder: Path, domain: str = "shop.localhost"
) -> Iterator[tuple[Website, ClusterProcesses]]:
    """Run a site at the domain's ``www``, and one node at its ``chat``."""
    (folder / "shop.secret").write_text(SECRET)
    with shop_server(folder) as shop:
        (port,) = free_ports(1)
        shop.origin = shop.origin.replace("localhost", f"www.{domain}")
        shop.chat = f"http://chat.{domain}:{port}"
        shop.nodes = [shop.chat]
        node = {"name": "n1", "http": f"127.0.0.1:{port}", "url": shop.chat}
        with ClusterProcesses(
            folder,
            nodes=1,
            is_connected=False,  # that check would resolve the name outside a browser
            own_config=lambda _, config: config | {"nodes": [node]},
            auth=shop.settings(),
        ) as cluster:
            yield shop, cluster
