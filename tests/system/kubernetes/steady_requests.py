"""Requests through the ingress at a steady rate, none of which is retried."""

import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager

import requests

from tests.support.processes import PATIENCE_S

PAUSE_S = 0.1


@contextmanager
def steady_requests(urls, cookies):
    """Repeat each request during the block. Yield a list that gets each status or exception."""
    outcomes, done = [], threading.Event()

    def repeat(url):
        with requests.Session() as session:
            while not done.wait(PAUSE_S):
                try:
                    response = session.get(url, cookies=cookies, timeout=PATIENCE_S)
                    outcomes.append(response.status_code)
                except requests.RequestException as error:
                    outcomes.append(error)

    with ThreadPoolExecutor(len(urls)) as pool:
        senders = [pool.submit(repeat, url) for url in urls]
        try:
            yield outcomes
        finally:
            done.set()
    for sender in senders:
        sender.result()
