"""What can happen while a desk is away. Each action names the events that it causes."""

from tests.support.accounts import connected
from tests.support.client import identity_of
from tests.support.team_shop import post_mail
from zmqchat.protocol.client_events import Key, MarkRead
from zmqchat.protocol.delivery import DeliveryState
from zmqchat.store.db import key_values
from zmqchat.store.messages import conversations, delivery_states

REPLAYED, RELOADING = {}, {}


def causes(*keys, group=REPLAYED):
    def register(action):
        group[action] = set(keys)
        return action

    return register


def pick(stage):
    return stage.rng.choice(stage.customers)


async def read_head(stage, name):
    return await stage.shop.store.read(conversations.last_seq, name)


@causes(Key.MESSAGE, Key.LISTS)
async def new_customer(stage):
    await stage.add_customer()


@causes(Key.MESSAGE)
async def questions(stage):
    for name in (pick(stage), stage.open):
        await stage.write(name)


@causes(Key.EDIT)
async def edit(stage):
    name = pick(stage)
    path = f"/api/conversations/{name}/messages/{await read_head(stage, name)}"
    # It is refused if the last message is an answer, or too old.
    await stage.shop.ask(path, {"act": "edit", "msg": stage.make_text()}, name)


async def mark_read(stage, name, user):
    mark = MarkRead(name, await read_head(stage, name))
    stage.shop.services.chat.delivery.mark_read_as(identity_of(user, agent=user != name), mark)
    field = "customerReadSeq" if user == name else "deskReadSeq"
    await stage.shop.poll(f"/api/conversations?only={name}", lambda r: r[0][field] == mark.seq)


@causes(Key.READ)
async def read(stage):
    await mark_read(stage, pick(stage), "sam")


@causes(Key.CUSTOMER)
async def rename(stage):
    body = {"edit": True, "displayName": stage.make_text()}
    await stage.shop.call(f"/api/customers/{pick(stage)}", body)


@causes(Key.CUSTOMER)
async def new_address(stage):
    body = {"edit": True, "email": f"a{next(stage.numbers)}@home.example"}
    await stage.shop.call(f"/api/customers/{stage.open}", body)


@causes(Key.CASE, Key.NOTIFICATION)
async def notes(stage):
    await stage.shop.call(f"/api/conversations/{stage.open}/entries", {"msg": "a regular"})
    await stage.shop.call(f"/api/conversations/{pick(stage)}/entries", {"msg": "@anna look"})


@causes(Key.NOTIFICATION)
async def read_bell(stage):
    entries = [one["entry"] for one in await stage.shop.call("/api/notifications", who="anna")]
    if entries:
        await stage.shop.call("/api/notifications/read", {"entries": entries}, "anna")


@causes(Key.OPEN)
async def arrive(stage):
    for name in {pick(stage), "sam"} - stage.sockets.keys():
        stage.sockets[name] = await connected(stage.shop.url, stage.shop.people[name])


@causes(Key.CLOSE, Key.TEAM)
async def leave(stage):
    for name in stage.sockets.keys() & stage.shop.people.keys():
        await stage.sockets.pop(name).close()


@causes(Key.DELIVERY)
async def failed_answer(stage):
    name = stage.unreached = pick(stage)
    await stage.write("", receiver=name)
    result = delivery_states.DeliveryResult(
        await read_head(stage, name), DeliveryState.FAILED, "refused"
    )
    recorded = await stage.shop.store.write(delivery_states.record, name, "email", [result])
    stage.shop.services.chat.delivery_reporter.publish(name, recorded)


@causes(Key.READ)
async def read_by_customer(stage):
    if stage.unreached in stage.customers:
        await mark_read(stage, stage.unreached, stage.unreached)


@causes(Key.DRAFTS)
async def draft(stage):
    """Begin one, or discard it."""
    letter, stage.letter = stage.letter, None
    if letter:
        await stage.shop.call(
            f"/api/drafts/{letter}/discard", {"version": "a.2", "replaces": ["a.1"]}
        )
    else:
        stage.letter = f"d{next(stage.numbers)}"
        content = {"kind": "answer", "conversation": stage.mail, "msg": "Dear Zoe"}
        await stage.shop.call(f"/api/drafts/{stage.letter}", {"version": "a.1", "content": content})


@causes(Key.SET_ASIDE)
async def newsletter(stage):
    head = "From: news@b.example\nTo: support@shop.example\nList-Id: <b.example>\nPrecedence: bulk"
    await post_mail(stage.shop, stage.mail_token, f"{head}\nSubject: News\n\n{stage.make_text()}\n")


@causes(Key.SET_ASIDE)
async def see_set_aside(stage):
    mark = (await stage.shop.call("/api/set-aside"))["mark"]
    await stage.shop.call("/api/set-aside/seen", {"mark": mark}, "anna")


@causes()
async def schedule(stage):
    due_ms = stage.shop.services.clock.now_ms() + 86_400_000
    for who in ("anna", ""):
        await stage.write(who, receiver=stage.open, deliverAt=due_ms)


@causes()
async def cancel(stage):
    for who in ("anna", ""):
        for one in await stage.shop.call("/api/messages/scheduled", who=who):
            path = f"/api/messages/scheduled/{one['clientId']}"
            await stage.shop.call(path, {"act": "cancel"}, who)


@causes(Key.CASE)
async def spam(stage):
    """The sender can no longer write, so a new customer takes her place."""
    name = pick(stage)
    stage.customers.remove(name)
    stage.blocked.append(name)
    (row,) = await stage.shop.call(f"/api/conversations?only={name}")
    body = {"act": "block", "spam": True, "seq": row["lastSeq"]}
    await stage.shop.call(f"/api/conversations/{name}/case", body)
    await stage.add_customer()


@causes(Key.CASE)
async def not_spam(stage):
    if stage.blocked:
        path = f"/api/conversations/{stage.blocked.pop()}/case"
        await stage.shop.call(path, {"act": "unblock", "spam": True})


@causes(Key.HIDDEN)
async def hand_over(stage):
    """To the other team. The customer then writes, and is renamed."""
    name = pick(stage)
    (row,) = await stage.shop.call(f"/api/conversations?only={name}")
    team = "repairs" if row["case"]["team"] == "sales" else "sales"
    body = {"act": "give", "team": team, "seen": row["case"]["assignee"]}
    await stage.shop.call(f"/api/conversations/{name}/case", body)
    await stage.write(name)
    await stage.shop.call(
        f"/api/customers/{name}", {"edit": True, "displayName": stage.make_text()}
    )


@causes(Key.HIDDEN, group=RELOADING)
async def change_access(stage):
    teams = (await stage.shop.call("/api/me", who="anna"))["teams"]
    body = {"user": "anna", "member": "repairs" not in teams}
    await stage.shop.call("/api/teams/repairs/members", body)


@causes(Key.ERASED, group=RELOADING)
async def erase(stage):
    name = pick(stage)
    stage.customers.remove(name)
    await stage.shop.call(f"/api/customers/{name}/erasure", {"confirm": "erase"})
    await stage.add_customer()


@causes(Key.HIDDEN, group=RELOADING)
async def finish_import(stage):
    def record(transactions):
        with transactions.write() as now_ms:
            key_values.put(transactions.database, key_values.IMPORTED_AT, str(now_ms))

    await stage.shop.store.write(record)
