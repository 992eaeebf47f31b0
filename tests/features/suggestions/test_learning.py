"""Learning examples with the real model, and removing them."""

import base64
import itertools
from unittest.mock import AsyncMock, Mock

import pytest

from tests.features.importing.afterwards.old_tool import MAY_2015_MS, history, move_in
from tests.features.privacy.copies import erase, run_retention
from tests.features.suggestions.shop import ODD, REPLIES, open_shop
from tests.store.jobs.repairs import repair_times
from tests.support.client import DESK
from zmqchat.config import Retention
from zmqchat.features.installed import DATA
from zmqchat.features.privacy import privacy
from zmqchat.features.replies.library import Library
from zmqchat.features.suggestions import examples, learner, questions
from zmqchat.features.suggestions.learner import Learner
from zmqchat.features.suggestions.suggester import Suggester
from zmqchat.features.suggestions.vectors import index
from zmqchat.store.cases import cases
from zmqchat.store.cases.case_events import Block, Unblock
from zmqchat.store.cases.case_state import Author
from zmqchat.store.db.visibility import UNRESTRICTED, Viewer
from zmqchat.store.messages import edits

pytestmark = pytest.mark.usefixtures("shared_encoder")


async def test_the_latest_feedback_counts(tmp_path, with_model):
    async with open_shop(tmp_path, suggestions=with_model) as shop:
        for name in ("hours", None, "invoice", None):
            await shop.teach(ODD, name)
            assert await shop.ask("Do quokkas like carrots?") == ([name] if name else [])
        await shop.save("quokka", "Our quokka likes carrots and leaves.")
        assert await shop.ask(ODD) == ["quokka"]
        ann = await shop.receive("Where is my parcel?", "It is a blue lamp")
        await shop.call(f"conversations/{ann}/suggestions", act="used", name="tracking", seq=2)
        assert [one["seq"] for one in await shop.examples("tracking")] == [1]


async def test_junk_neither_teaches_nor_displaces_real_examples(
    tmp_path, with_model, db, monkeypatch
):
    monkeypatch.setattr(index, "NEWEST", 1)
    monkeypatch.setattr(index, "NEAREST", 1)
    tom = Author("tom", "Tom")
    async with open_shop(tmp_path, database=db.url, suggestions=with_model) as shop:
        first, second = [await shop.teach(ODD, "hours") for _ in range(2)]
        await shop.store.write(cases.act, second, Block(tom))
        assert [one["user"] for one in await shop.examples("hours")] == [first]
        assert await shop.ask(ODD) == ["hours"]
        await shop.store.write(cases.act, first, Block(tom))
        assert await shop.ask(ODD) == []
        await shop.store.write(cases.act, second, Unblock(tom))
        await shop.component(Suggester).refresh()
        assert await shop.ask(ODD) == ["hours"]


async def test_imported_answers_are_learned(tmp_path, with_model, monkeypatch):
    monkeypatch.setattr(learner, "LOOK_BACK_MS", -1000)  # the stored position reaches the present
    async with open_shop(tmp_path, suggestions=with_model) as shop:
        await shop.receive("Hello")
        await shop.component(Learner).step()
        await shop.store.write(move_in, history("zoe", MAY_2015_MS, ODD, REPLIES["hours"]))
        await shop.component(Learner).step()
        assert await shop.ask(ODD) == ["hours"]


async def test_answers_are_learned_without_feedback(tmp_path, with_model, db, monkeypatch):
    greeting = "Hi, this is Tom. What can I do for you today?"
    async with open_shop(tmp_path, database=db.url) as shop:
        await shop.save("hi", greeting)
        ann = await shop.receive("Hello", ODD)
        await shop.answer(ann, greeting)
        await shop.receive("My order number is 48213", customer=ann)
        await shop.answer(ann, f"Hi Ann! {REPLIES['hours']}")
    monkeypatch.setattr(learner, "LOOK_BACK_MS", 0)  # all messages are history
    async with open_shop(tmp_path, database=db.url, suggestions=with_model) as shop:
        step = shop.component(Learner).step
        await step()
        (example,) = await shop.examples("hours")
        assert (example["user"], example["seq"], example["text"]) == (ann, 2, ODD)
        assert await shop.ask(ODD) == ["hours"]
        await shop.call(f"replies/{shop.keys['hours']}/examples", remove=example["id"])
        await shop.save("another", "A new text starts another pass.")
        await step()
        assert await shop.ask(ODD) == []

        monkeypatch.setattr(learner, "LOOK_BACK_MS", 600_000)
        bob = await shop.teach(ODD, None)
        await shop.answer(bob, REPLIES["tracking"])
        await step()
        assert await shop.ask(ODD) == ["tracking"]
        await shop.store.write(edits.change, bob, 2, DESK, None)
        await step()
        assert await shop.vectors_in_memory() == 0


async def test_learning_continues_after_a_set_back(tmp_path, with_model, monkeypatch):
    monkeypatch.setattr(learner, "LOOK_BACK_MS", -1000)  # the stored position reaches the present
    monkeypatch.setattr(learner, "BUSY_MESSAGES_PER_S", 2)
    async with open_shop(tmp_path, suggestions=with_model) as shop:
        own = shop.component(Learner)
        await shop.receive("One", "Two", "Three")

        def move_ahead(transactions):
            with transactions.write():
                transactions.database.execute_sql("UPDATE message SET id = id + (1 << 58)")

        await shop.store.write(move_ahead)
        await own.step()
        own._newest_id = ahead = 1 << 62
        await shop.store.write(learner._save_position, own._texts_hash, ahead)
        await repair_times(shop.store)
        await shop.answer(await shop.receive(ODD), REPLIES["hours"])
        await own.step()
        assert own._newest_id < ahead
        assert await shop.ask(ODD) == ["hours"]
        stored = await shop.store.read(learner.key_values.get, learner.POSITION.key)
        assert int(stored.split()[1]) < ahead


async def test_learning_yields_to_messages(tmp_path, with_model, monkeypatch):
    step = Learner.step
    monkeypatch.setattr(Learner, "step", AsyncMock())  # only this test takes steps
    monkeypatch.setattr(learner, "time", Mock(monotonic=itertools.count(step=0.5).__next__))
    monkeypatch.setattr(learner, "BATCH_EXAMPLES", 0)  # every batch is full
    monkeypatch.setattr(learner, "first_future_id", lambda _: 2**62)  # no message is that late
    async with open_shop(tmp_path, suggestions=with_model) as shop:
        own = shop.component(Learner)
        before_ms = own._services.clock.now_ms() - 1
        await shop.receive("One", "Two", "Three")
        after_ms = own._services.clock.now_ms() + learner.IDLE_MS + 1000
        own._services = Mock(component=shop.component)
        for now_ms, limit, pause_s in ((before_ms, 2, 1), (before_ms, 3, 2), (after_ms, 2, 0.5)):
            own._services.clock.now_ms.return_value = now_ms
            monkeypatch.setattr(learner, "BUSY_MESSAGES_PER_S", limit)
            own._newest_id = 0
            await step(own)
            assert own._pause_s == pause_s


async def test_a_vector_goes_with_its_text(tmp_path, with_model, db):
    async def edit(name):
        (old,) = await shop.store.read(questions.read_last, name, None)
        await shop.store.write(edits.change, name, 1, name, "Something else")
        await shop.store.write(examples.save, old, "", bytes(384), UNRESTRICTED)  # too late

    async def withdraw(name):
        await shop.store.write(edits.change, name, 1, name, None)

    async def export_and_erase(name):
        records = await shop.store.write(lambda store: list(privacy.export(store, DATA, name)))
        (record,) = (one for one in records if one["kind"] == "reply example")
        assert len(base64.b64decode(record["vector"])) == 384
        erase(db, name)  # the node is not notified, as if another one had erased it

    async def expire(_):
        db.run("UPDATE message SET create_time = 1000")
        db.run("DELETE FROM setting WHERE `key` = 'retention_progress'")  # today's run
        await run_retention(shop.store, month)

    async def delete_reply(_):
        await shop.call("replies", name="hours", texts={})
        await shop.component(Learner).clean()

    month = Retention(conversations_days=30)
    async with open_shop(
        tmp_path, database=db.url, suggestions=with_model, retention=month
    ) as shop:
        for remove in (edit, withdraw, export_and_erase, expire, delete_reply):
            customer = await shop.teach(ODD, "hours")
            assert await shop.vectors_in_memory() == 1
            await remove(customer)
            assert not db.run("SELECT id FROM reply_example"), remove
            assert await shop.ask(ODD) == []
            assert await shop.vectors_in_memory() == 0


async def test_teams_and_the_limit(tmp_path, with_model, db, monkeypatch):
    async with open_shop(tmp_path, database=db.url, suggestions=with_model) as shop:
        await shop.teach(ODD, "hours")
        db.run("UPDATE conversation SET team = 'billing'")
        among = await shop.component(Library).read()
        for team, count in (("billing", 1), ("sales", 0)):
            viewer = Viewer("tom", frozenset([team]))
            assert len(await shop.component(Suggester).rank([ODD], among, viewer)) == count
            listed = await shop.store.read(examples.list_for_reply, shop.keys["hours"], viewer)
            assert listed.total == len(listed.examples) == count

        db.run(f"UPDATE setting SET value = '5000' WHERE `key` = '{examples.REVISION}'")
        await shop.teach("Is the sofa made of leather?", "invoice")  # on another page
        assert await shop.ask("Is this a leather sofa?") == ["invoice"]
        assert await shop.ask(ODD) == ["hours"]
        monkeypatch.setattr(examples, "MAX_EXAMPLES", 1)
        await shop.component(Learner).clean()
        assert await shop.examples("hours") == []
        assert await shop.vectors_in_memory() == 1
