"""Nodes that list one website, which runs its own chat."""

from contextlib import contextmanager

from tests.support.browser.sites import SECRET
from tests.support.browser.staff import Staff
from tests.support.cluster_processes import ClusterProcesses


@contextmanager
def shop_nodes(folder, *origins, nodes=1, **options):
    (folder / "shop.secret").write_text(SECRET)
    site = {"name": "shop", "secret_file": "shop.secret", "origins": list(origins)}
    auth = {"mode": "accounts", "sites": [site]}
    with ClusterProcesses(folder, nodes=nodes, auth=auth, **options) as cluster:
        yield Staff(cluster)
