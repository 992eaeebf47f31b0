"""The settings of a benchmark."""

from collections.abc import Sequence
from typing import NamedTuple

from tests.tools.bench.builds import CHECKOUT, Build


class Settings(NamedTuple):
    """Set by the command line and the scenario."""

    seconds: float = 5.0  # per phase
    messages: int = 10_000_000  # maximum per phase
    warm_up: int = 20_000  # messages before an unpaced phase, to warm up JIT compilers
    topology: str = "direct"
    client_ids: str = "growing"  # or "random", or "none": then nothing is acknowledged
    texts: str = "varied"  # or "same", which is unrealistically cheap to index
    auth: str = "open"  # or "accounts"
    stored: int = 0  # messages stored beforehand
    rates: Sequence[int] = (1000, 2000, 5000)  # messages per second
    connects: int = 2000
    agents: int = 200  # sessions of the desk in the fan-out
    old_mails: int = 100_000  # in the mailbox before it is connected
    mail_mb: int = 25  # of files in a large mail
    mail_rounds: int = 5
    channel_messages: int = 10_000
    import_sizes: Sequence[int] = (100_000, 1_000_000)  # messages per archive
    waiting: int = 20_000  # conversations in the queue
    threads: int = 5000  # of one sender
    attachments_mb: int = 1000  # in the database at the last backup
    nights: int = 14
    nightly_files: int = 100  # that move to the bucket before a refill
    pin: bool = False
    shop: str = ""  # `routing.visibility` of a shop with teams, alerts and a webhook
    webhook: str = ""  # "http" or "https", for a webhook that receives every message
    build: Build = CHECKOUT
