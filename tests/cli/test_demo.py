"""`zmqchat demo` without a terminal."""

import asyncio
import re
import shlex
import shutil
import signal
import subprocess
import sys

import aiosmtplib
import pytest
import requests

from tests.support.demo import LINK, demo_process, processes_in
from tests.support.processes import PATIENCE_S, wait_until
from zmqchat.demo.mail_sink import serve_mail

PROGRAM = (sys.executable, "-P", "-m", "zmqchat")


@pytest.mark.cluster
def test_the_link_signs_in_repeatedly_and_real_data_is_ignored(tmp_path):
    database = tmp_path / "real.db"
    env = {"ZMQCHAT_DATABASE": f"sqlite:///{database}", "PATH": str(tmp_path)}
    with demo_process(tmp_path, *PROGRAM, **env) as demo:
        website = demo.expect(LINK)[1]
        link = f"{website}/desk"
        assert re.findall(r"http://\S+", demo.output) == [
            f"{website}/{path}" for path in ("shop", "desk", "failover")
        ]
        assert demo.output.endswith("/failover\n")
        assert "Enter" not in demo.output
        for _ in range(2):
            with requests.Session() as browser:
                browser.trust_env = False
                refused = browser.get(link, headers={"Host": "other.example"}, timeout=PATIENCE_S)
                assert (refused.status_code, len(refused.cookies)) == (421, 0)
                node = browser.get(link, timeout=PATIENCE_S).url.partition("/desk")[0]
                account = browser.get(f"{node}/api/me", timeout=PATIENCE_S).json()["data"]
                assert account["role"] == "admin"
        assert demo.stop() == 0
    assert not database.exists()
    command = shlex.split(demo.output.partition("To start your own chat: ")[2])
    assert b" up " in subprocess.check_output([*command, "--help"], env=env, timeout=PATIENCE_S)


@pytest.mark.long
@pytest.mark.cluster
@pytest.mark.parametrize("name", ["SIGINT", "SIGTERM", "SIGHUP"])
def test_two_signals_during_the_start_leave_nothing(tmp_path, name):
    # The tests may run with ignored signals, which the demo would respect.
    with demo_process(tmp_path, "env", "--default-signal", *PROGRAM) as demo:
        wait_until(
            lambda: len(processes_in(tmp_path / "home")) > 2, "nodes", state=lambda: demo.output
        )
        demo.send(signal.Signals[name])
        demo.expect("Stopping .*")
        demo.send(signal.Signals[name])
        assert demo.wait() == 0


@pytest.mark.long
@pytest.mark.cluster
@pytest.mark.parametrize(("name", "code"), [("SIGHUP", 0), ("SIGKILL", -signal.SIGKILL)])
def test_a_frozen_node_ends_with_the_demo(tmp_path, name, code):
    home = tmp_path / "home"
    with demo_process(tmp_path, "env", "--default-signal", *PROGRAM) as demo:
        website = demo.expect(LINK)[1]
        with requests.Session() as browser:
            browser.trust_env = False
            url = f"{website}/failover/nodes/n1/freeze"
            browser.post(url, headers={"Origin": website}, timeout=PATIENCE_S).raise_for_status()
        demo.expect("n1 was frozen .*")
        demo.send(signal.Signals[name])
        assert demo.wait() == code
        wait_until(lambda: not processes_in(home), "no process", state=lambda: processes_in(home))
        if code:  # a killed demo cannot delete its data
            shutil.rmtree(next(home.glob("zmqchat-demo-*")))


async def test_the_mail_sink_accepts_mail_whose_text_looks_like_commands():
    async with await asyncio.start_server(serve_mail, "127.0.0.1", 0) as server:
        host, port = server.sockets[0].getsockname()
        async with aiosmtplib.SMTP(hostname=host, port=port, local_hostname="test") as client:
            for text in ("QUIT\n.\nDATA\n", "Hello"):
                assert await client.sendmail("a@example.com", "b@example.com", text) == ({}, "OK")
