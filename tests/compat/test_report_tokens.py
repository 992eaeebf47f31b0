"""A report token of the last release has the same rights on old and new nodes."""

import asyncio

import pytest

from tests.support.accounts import ask, bearer
from tests.support.cluster_processes import ClusterProcesses
from tests.support.commands import run_command
from tests.support.releases import by_release, run

pytestmark = [pytest.mark.cluster, pytest.mark.long]


def get(url, token):
    return asyncio.run(ask(url, bearer("weekly", token)))


def test_a_released_token_reads_only_figures_until_it_is_revoked(tmp_path, last_release):
    own_argv = by_release(last_release, ["n2"])
    with ClusterProcesses(tmp_path, own_argv=own_argv, auth={"mode": "accounts"}) as cluster:
        command = ("token", "create", "weekly", "--reports", f"--config={cluster.config_file}")
        token = run(last_release, "-m", "zmqchat", *command).strip()

        def statuses(path):
            return [get(url + path, token).code for url in cluster.urls]

        for path in ("/api/numbers", "/api/numbers/overview", "/api/numbers/now"):
            assert statuses(path) == [200, 200], path
        for path in ("/api/me", "/api/conversations", "/api/numbers/conversations"):
            assert statuses(path) == [403, 403], path
        run_command(cluster, "token", "revoke", "weekly")
        assert statuses("/api/numbers") == [401, 401]
