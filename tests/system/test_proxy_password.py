"""The documented nginx configuration, with a password before the staff's pages."""

import contextlib
import re
from http.client import HTTPSConnection

import pytest

from tests.support.balancers import DEPLOY, GUIDE, BalancedCluster, require_program
from tests.support.nginx import PROXY_CREDENTIALS, PROXY_PASSWORD, PROXY_USER
from tests.support.processes import PATIENCE_S
from zmqchat.web.app import ACCOUNTS_MODE_PAGES

RECIPE = (DEPLOY / "nginx-password.conf").read_text()
STAFF_PATHS = ("/desk/c/ann", "/settings/mail", "/sign-in", "/preview")
PUBLIC_PATHS = ("/", "/mail", "/widget.js", "/widget-look.js", "/client.js", "/livez")


class ProtectedCluster(BalancedCluster):
    """Its nginx includes the recipe, as the guide says."""

    def _write_site(self, text, replacements):
        (include,) = re.findall(r"`(include \S+;)`", GUIDE.read_text())
        recipe, passwords = self.folder / "password.conf", self.folder / "passwords"
        passwords.write_text(f"{PROXY_USER}:{{PLAIN}}{PROXY_PASSWORD}\n")
        recipe.write_text(RECIPE.replace("/etc/nginx/zmqchat.passwords", str(passwords)))
        added = {"ssl_protocols": f"{include} ssl_protocols"}
        added["/etc/nginx/zmqchat-password.conf"] = str(recipe)
        return super()._write_site(text, replacements | added)


def get_status(cluster, path, **headers):
    connection = HTTPSConnection("localhost", cluster.port, context=cluster.tls, timeout=PATIENCE_S)
    with contextlib.closing(connection):
        connection.request("GET", path, headers=headers)
        return connection.getresponse().status


def test_the_recipe_names_every_page_of_the_staff():
    (protected,) = re.findall(r"location ~ (\S+)", RECIPE)
    paths = [pattern.partition("(")[0] for pattern in ACCOUNTS_MODE_PAGES]
    assert [path for path in paths if not re.match(protected, path)] == ["/mail"]  # for customers


@pytest.mark.cluster
def test_only_the_staff_needs_the_password(tmp_path):
    with ProtectedCluster(tmp_path, require_program("nginx")) as cluster:
        for path in STAFF_PATHS:
            assert get_status(cluster, path) == 401, path
            assert get_status(cluster, path, Authorization=PROXY_CREDENTIALS) == 200, path
        for path in PUBLIC_PATHS:
            assert get_status(cluster, path) == 200, path
