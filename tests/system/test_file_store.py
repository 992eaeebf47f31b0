"""Fault injection: files stay intact while movers die, the bucket freezes, and moves reverse."""

import asyncio
import itertools
import random
import secrets

import pytest

from tests.features.file_store.moving import only_in, opened_with, read_places, send_file
from tests.features.privacy.persons import erase
from tests.store.messages.uploading import with_file
from tests.store.stores import draft, store_draft
from tests.support.client import fetch, until
from tests.support.cluster_processes import ClusterProcesses, with_constants
from zmqchat.features.email.redirect import file_copies
from zmqchat.features.file_store import feature
from zmqchat.store.objects import pointers
from zmqchat.store.objects.pointers import Direction
from zmqchat.store.objects.sealing import CHUNK_BYTES

pytestmark = pytest.mark.cluster

FILES = 6


def as_eager_mover(name, argv):
    """Give every process its own lease, as if the others were frozen past the end of theirs."""
    return with_constants(feature, MOVE_INTERVAL_S=0.1, LEASE_KEY=secrets.token_hex(8))(name, argv)


class Story:
    """Both nodes move files. One serves the downloads, while the other is killed."""

    def __init__(self, cluster, db, garage, store):
        self.cluster = cluster
        self.db = db
        self.garage = garage
        self.store = store
        self.sent = {}  # file and content, by customer
        self.erased = {}
        self.direction = Direction.BUCKET
        self.server, self.victim = cluster.nodes
        self._customers = (f"customer{number}" for number in itertools.count())

    async def send(self):
        customer = next(self._customers)
        size = random.randint(CHUNK_BYTES, 4 * CHUNK_BYTES)
        self.sent[customer] = await send_file(self.store, customer, size)

    async def forward(self):
        """Copy a file as a forwarded letter does."""
        source, (file, content) = random.choice(list(self.sent.items()))
        (copy,) = await file_copies.prepare(self.store, source, [file])
        customer = next(self._customers)

        def assign(transactions):
            with transactions.write():
                file_copies.assign(transactions.database, [copy], customer)

        await self.store.write(assign)
        await store_draft(self.store, with_file(draft(customer, "forwarded"), copy))
        self.sent[customer] = copy, content

    async def erase(self, customer):
        await asyncio.to_thread(erase, self.db, customer)
        assert (await self.download(customer, self.erased[customer])).code == 404

    def choose_to_erase(self):
        customer = random.choice(list(self.sent))
        self.erased[customer], _ = self.sent.pop(customer)
        return customer

    async def download(self, customer, file, **headers):
        url = self.cluster.url_of[self.server]
        return await fetch(f"{url}/api/files/{customer}/{file.id}", **headers)

    async def read_all(self):
        for customer, (file, content) in list(self.sent.items()):
            response = await self.download(customer, file)
            assert (response.code, response.body == content) == (200, True)

    async def turn(self):
        (self.direction,) = set(Direction) - {self.direction}
        await self.store.write(pointers.set_direction, self.direction)

    async def reverse(self):
        """Return as soon as the movers are at work in the other direction."""
        await self.turn()
        left = self.count_left()
        goal = max(0, left - random.randint(1, 6))
        await until("progress", lambda: self.count_left() <= goal, self.logs)

    def count_left(self):
        """Count the chunks and pointers that the movers have yet to change."""
        ((stored,),) = self.db.run("SELECT COUNT(*) FROM file_chunk")
        if self.direction is Direction.BUCKET:
            return stored
        ((moved,),) = self.db.run("SELECT COUNT(object) FROM file")
        total = sum(-(-file.bytes // CHUNK_BYTES) for file, _ in self.sent.values())
        return total - stored + moved

    def logs(self):
        return [self.cluster.log(name)[-2000:] for name in self.cluster.nodes]

    async def kill_a_mover(self):
        self.server, self.victim = self.victim, self.server
        self.cluster.kill(self.victim)
        self.cluster.launch(self.victim)
        await self.use_files()
        await asyncio.to_thread(self.cluster.await_ready, self.victim)

    async def freeze_the_bucket(self):
        """The movers wake up to another direction, and perhaps to an erased file."""
        customer = self.choose_to_erase()
        with self.garage.frozen():
            reading = asyncio.create_task(self.read_all())
            await self.erase(customer)
            await self.send()
            await self.turn()
        await reading

    async def reverse_repeatedly(self):
        reading = asyncio.create_task(self.read_all())
        for _ in range(3):
            await self.reverse()
        await reading
        await self.use_files()

    async def use_files(self):
        await asyncio.gather(self.erase(self.choose_to_erase()), self.forward(), self.read_all())

    async def settle_and_check(self):
        await until("the end of the move", lambda: not self.count_left(), self.logs)
        bucket = self.garage.bucket
        for file, content in self.sent.values():
            assert read_places(self.db, bucket, file) == only_in(self.direction, content)
        await self.read_all()
        rows = self.db.run("SELECT conversation FROM file")  # no erased file has left its key
        assert sorted(name for (name,) in rows) == sorted(self.sent)
        for customer, file in self.erased.items():
            assert (await self.download(customer, file)).code == 404
        objects = set(bucket.list_objects())
        assert objects <= set(self.db.run("SELECT name, bytes FROM file_object"))


@pytest.mark.parametrize("rounds", [2, pytest.param(10, marks=pytest.mark.large)])
def test_no_file_changes_and_no_erased_one_returns(db, garage, tmp_path, rounds):
    async def play(cluster):
        async with opened_with(db, garage.bucket) as store:
            story = Story(cluster, db, garage, store)
            for _ in range(FILES):
                await story.send()
            await story.settle_and_check()
            # A round reverses an odd number of times, so each fault hits both directions.
            faults = [story.kill_a_mover, story.freeze_the_bucket, story.reverse_repeatedly]
            for fault in faults * rounds:
                await story.reverse()
                await fault()
            for _ in Direction:
                await story.reverse()
                await story.settle_and_check()
            await story.reverse()
            with garage.frozen():  # a pending request must not prevent a clean exit
                await asyncio.to_thread(cluster.stop, *cluster.nodes)

    def own_argv(name, argv):
        variables = (f"{key}={value}" for key, value in garage.variables.items())
        return ("env", *variables, *as_eager_mover(name, argv))

    settings = {"database": db.url, "files": garage.files}
    with ClusterProcesses(tmp_path, own_argv=own_argv, **settings) as cluster:
        asyncio.run(play(cluster))
