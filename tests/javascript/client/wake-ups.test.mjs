/** Each event has its effect at once, long before a ping, a poll or a retry would hide its loss. */

import assert from "node:assert/strict";
import { getEventListeners } from "node:events";
import { test } from "node:test";

import { KEY, TYPING_EXPIRY_MS } from "../../../zmqchat/pages/client/protocol.js";
import { NODE_URLS } from "./cluster.mjs";
import { World } from "./world.mjs";

const SOON_MS = 400; // a few round trips
const RECONNECT_MS = 2000;

/** Open a chat with one stored message. `push` sends an event from the node. */
async function chatting(world = new World(), options = {}) {
  const { cluster } = world;
  const tab = await world.openTab(options);
  await world.run(1000);
  await tab.send("first");
  await world.run(RECONNECT_MS);
  assert.deepEqual(tab.texts, ["first"]);
  const { user } = tab.state;
  const received = [];
  const receive = cluster.receive.bind(cluster);
  cluster.receive = (socket, event) => {
    received.push(event.key);
    receive(socket, event);
  };
  const count = (key) => received.filter((other) => other === key).length;
  const push = (key, data) => {
    cluster.broadcast(user, key, data);
    return world.run(SOON_MS);
  };
  const act = async (action) => {
    await tab.act(action);
    await world.run(SOON_MS);
  };
  return { world, cluster, tab, user, count, push, act };
}

async function polling() {
  const world = new World();
  world.network.refusesUpgrades = true;
  const tab = await world.openTab();
  await world.run(20_000);
  assert.equal(tab.state.status, "online");
  return { world, tab, cluster: world.cluster, user: tab.state.user };
}

/** Let `change` edit the responses to the paths that match. */
function changeResponses(cluster, pattern, change) {
  const respond = cluster.respond.bind(cluster);
  cluster.respond = (url, options) => {
    const response = respond(url, options);
    if (pattern.test(url.pathname)) change(response);
    return response;
  };
}

const listStates = (tab) => tab.state.unsent.map(({ state }) => state);
const findUserKey = (storage) => [...storage.values.keys()].find((key) => key.endsWith("/user"));

test("a listener gets the state at once, and changes until it unsubscribes", async () => {
  const { tab, push } = await chatting();
  const seen = [];
  const unsubscribe = tab.client.subscribe(({ deskHere }) => seen.push(deskHere));
  await push(KEY.DESK, { here: false });
  unsubscribe();
  await push(KEY.DESK, { here: true });
  assert.deepEqual([seen, tab.state.deskHere], [[true, false], true]);
});

test("a message before the sign-in is shown, and can be discarded", async () => {
  const tab = await new World().openTab();
  await tab.send("early");
  assert.deepEqual(listStates(tab), ["waiting"]);
  await tab.act((client) => client.discard(tab.state.unsent[0].clientId));
  assert.deepEqual(listStates(tab), []);
});

for (const type of ["online", "pageshow", "visibilitychange"]) {
  test(`${type} checks the socket of a visible page only`, async (context) => {
    const world = new World();
    const window = openHiddenPage(context);
    const target = type === "visibilitychange" ? document : window;
    const { act, count } = await chatting(world);
    await act(() => target.dispatchEvent(new Event(type)));
    assert.equal(count(KEY.PING), 0);
    document.visibilityState = "visible";
    await act(() => target.dispatchEvent(new Event(type)));
    assert.equal(count(KEY.PING), 1);
    await act((client) => client.stop());
    assert.deepEqual(getEventListeners(target, type), []);
  });
}

/** Give the client a hidden page. Returns its window. */
function openHiddenPage(context) {
  const window = new EventTarget();
  globalThis.addEventListener = window.addEventListener.bind(window);
  globalThis.removeEventListener = window.removeEventListener.bind(window);
  globalThis.document = Object.assign(new EventTarget(), { visibilityState: "hidden" });
  context.after(() => delete globalThis.document);
  return window;
}

const dispatch = (type) => document.dispatchEvent(new Event(type));

test("a frozen page has no socket, and catches up when it thaws", async (context) => {
  const world = new World();
  openHiddenPage(context);
  const { cluster, tab, user, act } = await chatting(world);
  const receive = cluster.receive;
  cluster.receive = () => {};
  await act((client) => client.send("unsent"));
  await act(() => dispatch("freeze"));
  await world.run(60_000);
  assert.deepEqual([world.network.sockets.size, listStates(tab)], [0, ["waiting"]]);
  cluster.receive = receive;
  cluster.answer(user, "answer");
  await act(() => dispatch("resume"));
  await world.run(SOON_MS);
  assert.deepEqual([tab.texts, tab.state.unsent], [["first", "answer", "unsent"], []]);
  await act((client) => client.stop());
  for (const type of ["freeze", "resume"]) assert.deepEqual(getEventListeners(document, type), []);
});

test("a page that polls continues after a freeze", async (context) => {
  openHiddenPage(context);
  const { world, cluster, tab, user } = await polling();
  await tab.act(() => dispatch("freeze"));
  cluster.answer(user, "answer");
  await tab.act(() => dispatch("resume"));
  await world.run(1000);
  assert.deepEqual([tab.state.status, tab.texts], ["online", ["answer"]]);
});

test("waking repeats a failed sign-in without its delay", async () => {
  const world = new World();
  world.random = () => 0.9;
  for (const node of NODE_URLS) world.network.kill(node);
  const tab = await world.openTab();
  await world.run(60_000);
  while (tab.state.status !== "connecting") await world.run(10);
  while (tab.state.status !== "waiting") await world.run(10);
  world.network.deadNodes.clear();
  await tab.act((client) => client.start());
  await world.run(1000);
  assert.equal(tab.state.status, "online");
});

test("a guest who wakes notices a missed sign-out, and otherwise stays", async () => {
  const { world, tab, act } = await chatting();
  await act((client) => client.start());
  assert.deepEqual(tab.texts, ["first"]);
  world.storage.values.clear();
  await act((client) => client.start());
  assert.equal(tab.state.error?.code, "signed_out");
});

test("a message that one tab discards disappears in the other", async () => {
  const { world, cluster, tab, act } = await chatting();
  cluster.receive = () => {};
  await act((client) => client.send("lost"));
  const other = await world.openTab();
  await world.run(1000);
  assert.deepEqual(listStates(other), ["sending"]);
  await act((client) => client.discard(tab.state.unsent[0].clientId));
  assert.deepEqual(listStates(other), []);
});

test("a sign-out is announced before anything is removed", async () => {
  const { world, act } = await chatting();
  const other = await world.openTab();
  await world.run(1000);
  const keys = [];
  const userKey = findUserKey(world.storage);
  other.listeners.add(({ key }) => keys.push(key));
  await act((client) => client.signOut());
  assert.equal(keys[0], userKey);
});

test("a sign-out elsewhere empties this tab's own storage", async (context) => {
  const world = new World();
  const own = new world.storage.constructor({ tabs: [] });
  for (const [name, value] of Object.entries({
    localStorage: world.storage,
    sessionStorage: own,
  })) {
    Object.defineProperty(globalThis, name, { value, configurable: true });
    context.after(() => delete globalThis[name]);
  }
  const { act } = await chatting(world, { storage: undefined });
  for (const node of NODE_URLS) world.network.kill(node);
  await act((client) => client.send("", { file: new File(["text"], "a.txt") }));
  assert.notEqual(own.length, 0);
  world.tab = null;
  world.storage.removeItem(findUserKey(world.storage));
  await world.run(SOON_MS);
  assert.equal(own.length, 0);
});

test("typing is reported once, and again after a message", async () => {
  const { act, count } = await chatting();
  await act((client) => client.typing());
  await act((client) => client.typing());
  assert.equal(count(KEY.TYPING), 1);
  await act((client) => client.send("second"));
  await act((client) => client.typing());
  assert.equal(count(KEY.TYPING), 2);
});

const ENDS_OF_TYPING = {
  "its event": ({ push }) => push(KEY.TYPING, { user: "desk", typing: false }),
  "its expiry": ({ world }) => world.run(TYPING_EXPIRY_MS),
  "an answer": ({ cluster, user }) => cluster.answer(user, "answer"),
  "a lost connection": ({ cluster }) => cluster.closeSockets(1006),
};
for (const [cause, end] of Object.entries(ENDS_OF_TYPING)) {
  test(`the desk's typing is shown until ${cause}`, async () => {
    const chat = await chatting();
    const { world, tab, user, push } = chat;
    await push(KEY.TYPING, { user, typing: true });
    assert.equal(tab.state.deskTyping, false);
    await push(KEY.TYPING, { user: "desk", typing: true });
    assert.equal(tab.state.deskTyping, true);
    await end(chat);
    await world.run(SOON_MS);
    assert.equal(tab.state.deskTyping, false);
  });
}

test("read marks are shown at once, and loaded again after a reconnect", async () => {
  const { world, cluster, tab, user, push } = await chatting();
  await push(KEY.READ, { conversation: "other", seq: 1, reader: "desk" });
  assert.equal(tab.state.deskReadSeq, 0);
  await push(KEY.READ, { conversation: user, seq: 1, reader: "desk" });
  assert.equal(tab.state.deskReadSeq, 1);
  for (const text of ["one", "two"]) cluster.answer(user, text);
  await world.run(SOON_MS);
  assert.equal(tab.state.unreadCount, 2);
  cluster.conversation(user).readSeq = 2;
  cluster.closeSockets(1006);
  await world.run(RECONNECT_MS);
  assert.equal(tab.state.unreadCount, 1);
  await tab.act((client) => client.markRead());
  assert.equal(tab.state.unreadCount, 0);
});

test("a read mark that was set offline is sent after the reconnect", async () => {
  const { world, cluster, tab, user } = await chatting();
  cluster.closeSockets(1006);
  await world.run(5);
  await tab.act((client) => client.markRead());
  await world.run(RECONNECT_MS);
  assert.equal(cluster.conversation(user).readSeq, 1);
});

test("a rating is sent at once, and only a new question ends the offer", async () => {
  const { cluster, tab, user, push, act } = await chatting();
  await push(KEY.RATE, { mayRate: true, rating: null });
  await act((client) => client.rate("good"));
  assert.equal(tab.state.rating, "good");
  const [first] = cluster.conversation(user).messages;
  await push(KEY.MESSAGE, { ...first, createTime: new Date(0).toISOString() });
  assert.equal(tab.state.mayRate, true);
  await act((client) => client.send("one more question"));
  assert.deepEqual([tab.state.mayRate, tab.state.rating], [false, null]);
});

test("only a final error is shown", async () => {
  const { tab, push } = await chatting();
  await push(KEY.ERROR, { code: "busy", retryable: true });
  assert.equal(tab.state.error, null);
  await push(KEY.ERROR, { code: "forbidden", msg: "no", retryable: false });
  assert.equal(tab.state.error?.code, "forbidden");
});

test("an acknowledgement alone confirms a message", async () => {
  const { cluster, tab, act } = await chatting();
  cluster.broadcast = () => {};
  await act((client) => client.send("second"));
  assert.deepEqual([tab.texts, tab.state.unsent], [["first", "second"], []]);
});

test("a message waits from the moment that the connection is lost", async () => {
  const { world, tab } = await chatting();
  await tab.send("second");
  assert.deepEqual(listStates(tab), ["sending"]);
  for (const node of NODE_URLS) world.network.kill(node);
  await world.run(SOON_MS);
  assert.deepEqual(listStates(tab), ["waiting"]);
});

test("an edit is shown, and a gap is filled", async () => {
  const { world, cluster, tab, user } = await chatting();
  const { messages } = cluster.conversation(user);
  cluster.edit(messages[0], "edited");
  await world.run(SOON_MS);
  assert.deepEqual(tab.texts, ["edited"]);
  cluster.closeSockets(1006);
  await world.run(RECONNECT_MS); // the gap follows a finished RESUME
  messages.push({ ...messages[0], seq: 2, clientId: null, msg: "lost" });
  cluster.answer(user, "answer");
  await world.run(SOON_MS);
  assert.deepEqual(tab.texts, ["edited", "lost", "answer"]);
});

test("a RESUME is given up only on an open socket that has been silent", async () => {
  const { world, cluster, tab, user } = await chatting();
  const countLoads = () => world.network.requests.filter((path) => /History/.test(path)).length;
  const receive = cluster.receive;
  cluster.receive = (socket, event) => event.key === KEY.RESUME || receive(socket, event);
  const loads = countLoads();
  cluster.closeSockets(1006);
  for (const text of ["one", "two"]) {
    await world.run(7000);
    cluster.answer(user, text);
  }
  await world.run(SOON_MS);
  assert.deepEqual([tab.texts.length, countLoads()], [3, loads]);
  for (const node of NODE_URLS) world.network.kill(node);
  await world.run(20_000);
  assert.equal(countLoads(), loads);
});

test("an erasure closes only the chat of the erased customer", async () => {
  const { tab, user, push } = await chatting();
  await push(KEY.ERASED, { conversation: null });
  assert.deepEqual([tab.state.status, tab.texts], ["online", ["first"]]);
  await push(KEY.ERASED, { conversation: user });
  assert.deepEqual([tab.state.error?.code, tab.texts], ["erased", []]);
});

test("an erasure without a name hides the messages, and asks the node", async () => {
  const { world, cluster, tab, user } = await chatting();
  cluster.erasedUsers.add(user);
  cluster.broadcast(user, KEY.ERASED, { conversation: null });
  await world.run(5);
  assert.deepEqual([tab.state.status, tab.texts], ["online", []]);
  await world.run(SOON_MS);
  assert.equal(tab.state.error?.code, "erased");
});

for (const [code, status] of [
  [4500, "online"],
  [4502, "closed"],
]) {
  test(`after the close code ${code}, the chat is ${status}`, async () => {
    const { world, cluster, tab } = await chatting();
    cluster.closeSockets(code);
    await world.run(RECONNECT_MS);
    assert.equal(tab.state.status, status);
  });
}

test("teams are offered until the first message", async () => {
  const world = new World();
  const team = { id: "sales", label: "Sales" };
  changeResponses(world.cluster, /offered-teams/, ({ data }) => data.push(team));
  const tab = await world.openTab();
  await world.run(1000);
  assert.deepEqual(tab.state.teams, [team]);
  await tab.send("first");
  assert.deepEqual(tab.state.teams, []);
});

test("older messages are shown when they arrive, and a failure is reported", async () => {
  const world = new World();
  for (let number = 0; number < 50; number += 1) world.cluster.answer("v-1", `${number}`);
  const tab = await world.openTab();
  await world.run(1000);
  await tab.act((client) => client.loadOlder());
  await world.run(SOON_MS);
  assert.deepEqual([tab.texts.length, tab.state.error], [40, null]);
  changeResponses(world.cluster, /getHistoryChat/, (response) => {
    Object.assign(response, { status: 503, code: 0, error: "busy" });
  });
  await tab.act((client) => client.loadOlder());
  await world.run(60_000);
  assert.deepEqual([tab.state.status, tab.state.error?.code], ["online", "unreachable"]);
});

test("refused upgrades lead to polling without waiting for their timeout", async () => {
  const world = new World();
  world.random = () => 0.1;
  world.network.refusesUpgrades = true;
  const tab = await world.openTab();
  await world.run(4000);
  assert.equal(tab.state.status, "online");
});

test("while polling, the response confirms a message, and a poll follows", async () => {
  const { world, cluster, tab, user } = await polling();
  world.network.requests = [];
  while (!world.network.requests.at(-1)?.endsWith("/poll")) await world.run(10);
  await world.run(SOON_MS);
  await tab.send("first");
  await world.run(150);
  assert.deepEqual([tab.texts, tab.state.unsent], [["first"], []]);
  cluster.answer(user, "answer");
  await world.run(SOON_MS);
  assert.deepEqual(tab.texts, ["first", "answer"]);
});

test("while polling, a rate limit makes a message wait", async () => {
  const { world, cluster, tab } = await polling();
  cluster.limitedUntil = Infinity;
  await tab.send("first");
  await world.run(SOON_MS);
  assert.deepEqual(listStates(tab), ["waiting"]);
});

test("a poll brings the read marks of both sides", async () => {
  const { world, cluster, tab, user } = await polling();
  for (const text of ["one", "two"]) cluster.answer(user, text);
  await world.run(5000);
  assert.deepEqual([tab.state.unreadCount, tab.state.deskReadSeq], [2, 0]);
  cluster.conversation(user).readSeq = 1;
  changeResponses(cluster, /poll$/, ({ data }) => Object.assign(data.changes, { deskReadSeq: 2 }));
  await world.run(5000);
  assert.deepEqual([tab.state.unreadCount, tab.state.deskReadSeq], [1, 2]);
});
