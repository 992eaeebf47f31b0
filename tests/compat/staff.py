"""Accounts that a release creates itself; this version would migrate its database."""

from tests.support.accounts import PASSWORD, sign_in
from tests.support.releases import run


async def add_staff(source, cluster, program=("-m", "zmqchat")):
    """Return an admin and an agent by name, signed in."""
    staff = {}
    for name, role in (("root", "admin"), ("anna", "agent")):
        options = (f"--role={role}", "--password-stdin", f"--config={cluster.config_file}")
        run(source, *program, "user", "add", name, *options, stdin=PASSWORD)
        staff[name] = await sign_in(cluster.urls[0], name)
    return staff
