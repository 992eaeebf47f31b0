"""An operator follows the guide while a chat continues. Runs on the machine of an empty cluster.

Lines that begin with ``measured`` have the figures of docs/operators/performance.md.
"""

import itertools
import os
import sys
import time

from tests.support.browser import chromium
from tests.support.browser.pages import Windows
from tests.support.processes import PATIENCE_S, wait_until
from tests.system.containers.machine import attempt, run
from tests.system.kubernetes import backups, database, guide, pods
from tests.system.kubernetes.chat import URL, Chat
from tests.system.kubernetes.cluster.layout import IMAGE, NEXT_IMAGE
from tests.system.kubernetes.guide import follow, read_commands
from tests.system.kubernetes.steady_requests import steady_requests

NODES, SCALED_NODES = 3, 4
UPDATES = 5
OUTAGE_S = 120
REST_CALL = f"{URL}/api/conversations"


def report(event, result):
    sys.stdout.write(f"measured: {event}: {result}; load average {os.getloadavg()[0]:.1f}\n")


def report_waits(event, chat):
    waits = chat.wait_for_delivery()
    report(event, f"longest wait {max(waits):.2f} s, of {len(waits)} messages")
    chat.reload()


def check():
    """A killed pod, or a busy machine, is reported for a while."""
    (commands,) = read_commands("Check")
    wait_until(
        lambda: attempt(commands).returncode == 0,
        "a status without problems",
        state=lambda: run("kubectl get pods"),
        within_s=2 * PATIENCE_S,
        every_s=5,
    )


def update(chat):
    (commands,) = read_commands("Update")
    with steady_requests((f"{URL}/widget.js", REST_CALL), chat.agent_cookies) as outcomes:
        for image in itertools.islice(itertools.cycle((NEXT_IMAGE, IMAGE)), UPDATES):
            old_pods = set(pods.list_nodes())
            with chat.talking():
                follow(commands.replace(NEXT_IMAGE, image))
                pods.wait_until_settled(NODES)
            report_waits("update", chat)
            assert not old_pods & set(pods.list_nodes())
    failures = [outcome for outcome in outcomes if outcome != 200]
    report(f"{UPDATES} updates", f"{len(failures)} of {len(outcomes)} requests failed")
    assert outcomes
    assert not failures, failures


def scale(chat):
    with chat.talking():
        follow(*read_commands("Scale"))
        pods.wait_until_settled(SCALED_NODES)
    report_waits("scaling", chat)


def lose_database(chat):
    database.stop()
    end = time.monotonic() + OUTAGE_S
    old_pods = set(pods.list_nodes())
    run(f"kubectl delete pod {chat.find_pod('customer')} --wait=false")
    while time.monotonic() < end:  # the duration is what is tested
        chat.send()
        time.sleep(OUTAGE_S / 12)
    waiting = pods.list_nodes()
    (new_pod,) = set(waiting) - old_pods
    assert "running" in pods.container(waiting[new_pod])["state"]
    assert run(f"curl -so /dev/null -w '%{{http_code}}\\n' {URL}/").strip() in ("404", "503")

    database.start()
    pods.wait_until_settled(SCALED_NODES)
    report_waits(f"{OUTAGE_S} s without the database", chat)
    assert set(pods.list_nodes()) == set(waiting)
    assert pods.count_restarts() == 0


def break_pods(chat):
    for signal, side in itertools.product(("SIGKILL", "SIGSTOP"), chat.pages):
        with chat.talking():
            pods.signal_until_restart(chat.find_pod(side), signal)
            pods.wait_until_settled(SCALED_NODES)
        report_waits(f"{signal} for the {side}'s pod", chat)


def restore(chat):
    """The pod that makes this backup has replaced the first one, and inherited its SSH key."""
    backups.back_up()
    saved = {side: chat.list_sent(side) for side in chat.pages}
    chat.send()
    chat.wait_for_delivery()
    backups.restore_in_new_pod()
    assert {side: database.list_messages(side) for side in saved} == saved
    check()
    backups.restore_on_new_cluster(NODES)
    assert {side: database.list_messages(side) for side in saved} == saved
    report("restore", f"{sum(map(len, saved.values()))} messages, each once and in order")


def main():
    link = guide.install()
    with chromium() as browser, backups.offsite_target():
        windows = Windows(browser)
        windows.context = {"ignore_https_errors": True}
        chat = Chat(windows, link)
        check()
        for step in (update, scale, lose_database, break_pods, restore):
            step(chat)
        windows.named_customer(URL, "Ben", "Are you back?")
        check()


if __name__ == "__main__":
    main()
