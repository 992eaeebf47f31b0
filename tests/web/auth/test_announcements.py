"""Desks learn at once what a customer changes while signing in, or with the link of an e-mail."""

import time

import jwt

from tests.support.accounts import ask, connected, data_of
from tests.support.client import until
from tests.web.api.posting import post
from tests.web.world import signed, world
from zmqchat.protocol.client_events import Key
from zmqchat.protocol.tokens import Purpose


def mail_link(here, **claims):
    user, now_s = here["ann"].user, int(time.time())
    return signed(here.tokens, Purpose.MAIL, sub=user, name="Ann", iat=now_s, **claims)


async def test_desk_learns_of_a_visitors_new_name(tmp_path):
    async with world(tmp_path) as here:
        desk = await connected(here.url, here["anna"])
        for body in ({}, {"displayName": "Annie"}):  # a mere renewal is not announced
            data_of(await ask(f"{here.url}/api/identity", here["ann"], body))
        await desk.wait_for(Key.CUSTOMER, 1)
        assert [event["data"] for event in desk.of(Key.CUSTOMER)] == [
            {"conversation": here["ann"].user, "displayName": "Annie"}
        ]


async def test_desk_learns_of_a_verified_address(tmp_path):
    async with world(tmp_path) as here:
        ann, body = here["ann"], {"email": "ann@example.com", "prove": True}
        saved = data_of(await ask(f"{here.url}/api/customers/{ann.user}", ann, body))
        proof = saved["addressProof"]
        address = jwt.decode(proof, options={"verify_signature": False})["jti"]
        desk = await connected(here.url, here["anna"])
        body = {"mail": mail_link(here, jti=address), "addressProof": proof}
        data_of(await ask(f"{here.url}/api/identity", body=body))
        await desk.wait_for(Key.CUSTOMER, 1)
        assert desk.of(Key.CUSTOMER)[0]["data"]["conversation"] == ann.user


async def test_desk_learns_of_a_rating_from_an_email(tmp_path):
    async with world(tmp_path) as here:
        user, messages = here["ann"].user, f"{here.url}/api/messages"
        data_of(await post(messages, here["ann"], {"msg": "Where is my tent?"}))
        data_of(await post(messages, here["anna"], {"msg": "On its way", "receiver": user}))
        case = f"{here.url}/api/conversations/{user}/case"
        data_of(await post(case, here["anna"], {"act": "done"}))
        desk = await connected(here.url, here["anna"])
        body = {"mail": mail_link(here), "seq": 2, "rating": "bad", "msg": "Late"}
        data_of(await ask(f"{here.url}/api/mail/rating", body=body))

        def entries():
            found = (event["data"]["entry"] for event in desk.of(Key.CASE))
            return [(entry["kind"], entry["msg"]) for entry in found if entry]

        await until("the rating", lambda: ("bad", "Late") in entries(), entries)
