import assert from "node:assert/strict";
import { test } from "node:test";

import * as exported from "../../../zmqchat/pages/client/client.js";
import { KEY } from "../../../zmqchat/pages/client/protocol.js";
import { NODE_URLS } from "./cluster.mjs";
import { World } from "./world.mjs";

const MINUTE = 60_000;

/** Open a chat with one stored message. */
async function chatting(options) {
  const world = new World();
  const tab = await world.openTab(options);
  await world.run(1000);
  await tab.send("first");
  await world.run(1000);
  assert.deepEqual(tab.texts, ["first"]);
  return { world, tab, cluster: world.cluster, user: tab.state.user };
}

async function writeOffline(world, tab, text) {
  for (const node of NODE_URLS) world.network.kill(node);
  await world.run(100);
  await tab.send(text);
  world.network.deadNodes.clear();
}

test("the public names are those of the manual", () => {
  assert.deepEqual(Object.keys(exported), ["Client"]);
  const calls = "getState subscribe start stop signOut send retry discard typing markRead";
  const client = new exported.Client({ url: NODE_URLS });
  assert.equal(Object.keys(client).join(" "), `${calls} loadOlder rate download`);
});

test("a visible page gives up a silent socket within ten seconds", async (context) => {
  const { world, tab, cluster, user } = await chatting();
  globalThis.document = { visibilityState: "visible" };
  context.after(() => delete globalThis.document);
  await world.run(MINUTE);
  for (let seconds = 0; seconds < 10; seconds += 1) {
    world.network.sockets.clear();
    cluster.answer(user, `answer ${seconds}`);
    await world.run(11_000); // with the reconnect
    assert.equal(tab.texts.at(-1), `answer ${seconds}`);
    await world.run(MINUTE + seconds * 1000);
  }
});

test("bad input is refused with a code", async () => {
  const { tab } = await chatting();
  const { send, rate, stop } = tab.client;
  const noScheme = { code: "bad_argument", message: /add http:\/\// };
  assert.throws(() => new exported.Client({ url: "localhost:8001" }), noScheme);
  assert.throws(() => send(" "), { code: "empty_message" });
  assert.throws(() => send("é".repeat(32_769)), { code: "message_too_large" });
  assert.throws(() => send("a", { file: "a.png" }), { code: "bad_argument" });
  assert.throws(() => send("a", new Blob([])), { code: "bad_argument" });
  const misspelt = { url: NODE_URLS, token: "ada" };
  assert.throws(() => new exported.Client(misspelt), { code: "bad_argument" });
  await assert.rejects(tab.client.download(), { code: "bad_argument" });
  assert.throws(() => rate("great"), { code: "bad_argument" });
  assert.throws(() => rate("good"), { code: "forbidden" });
  stop();
  assert.throws(() => send("a"), { code: "closed" });
});

test("starting, stopping and starting creates one guest", async () => {
  const world = new World();
  const tab = await world.openTab();
  await tab.act((client) => client.stop());
  await tab.act((client) => client.start());
  await world.run(1000);
  assert.equal(tab.state.status, "online");
  assert.equal(world.cluster.guestCount, 1);
});

test("a stopped client leaves no timer or listener, and sends after the next start", async () => {
  const { world, tab } = await chatting({ storage: null });
  await writeOffline(world, tab, "later");
  await tab.act((client) => client.stop());
  await world.run(MINUTE);
  assert.ok(world.isIdle);
  assert.equal(tab.listeners.size, 0);
  await tab.act((client) => client.start());
  await world.run(1000);
  assert.deepEqual(tab.texts, ["first", "later"]);
});

test("the state stays the same object while nothing changes", async () => {
  const { world, tab } = await chatting();
  const before = tab.state;
  await tab.act((client) => client.markRead());
  await world.run(MINUTE);
  assert.equal(tab.client.getState(), before);
});

for (const next of ["ben", null]) {
  test(`when the site names ${next} instead, Ada's words are neither shown nor sent`, async () => {
    let token = "ada";
    const { world, tab, cluster } = await chatting({ getToken: () => token });
    await writeOffline(world, tab, "Ada's secret");
    token = next;
    cluster.usersByToken.clear();
    await world.run(MINUTE);
    assert.equal(tab.state.user, next ? "shop:ben" : "v-1");
    assert.deepEqual([...tab.texts, ...tab.state.unsent], []);
    token = "ada";
    await world.openTab({ getToken: () => token });
    await world.run(1000);
    assert.deepEqual(tab.texts, ["first", "Ada's secret"]);
  });
}

test("a stored message that a closed tab has left behind is not shown twice", async () => {
  const { world, tab, cluster } = await chatting();
  const other = await world.openTab();
  await world.run(1000);
  await other.send("unconfirmed");
  other.close();
  await world.run(1000);
  tab.afterEachStep = ({ unsent }) => assert.deepEqual(unsent, []);
  cluster.closeSockets(1001);
  await world.run(MINUTE);
  assert.deepEqual(tab.texts, ["first", "unconfirmed"]);
});

for (const options of [{}, { storage: null }]) {
  test(`a tab notices a missed sign-out when it wakes: ${JSON.stringify(options)}`, async () => {
    let token = "ada";
    const { world, tab } = await chatting({ getToken: () => token, ...options });
    token = null;
    world.storage.values.clear();
    await tab.act((client) => client.start());
    await world.run(1000);
    assert.deepEqual(tab.texts, []);
  });
}

test("a late token does not open the chat of a user who has been replaced", async () => {
  const world = new World();
  let getToken = () => new Promise((resolve) => setTimeout(() => resolve("ada"), 5000));
  const tab = await world.openTab({ getToken: () => getToken() });
  getToken = () => "ben";
  await world.openTab({ getToken });
  await world.run(MINUTE);
  assert.equal(tab.state.user, "shop:ben");
});

test("nodes that reject every token cause no stream of new guests", async () => {
  const world = new World();
  world.cluster.usersByToken.set = () => {};
  const tab = await world.openTab();
  await world.run(MINUTE);
  assert.deepEqual([world.cluster.guestCount, tab.state.error.code], [1, "token_failed"]);
});

test("the desk learns that a guest has signed in", async () => {
  const { world, user } = await chatting();
  await world.openTab({ getToken: () => "ada" });
  await world.run(1000);
  assert.ok(world.network.requests.includes(`/api/conversations/${user}/signed-in`));
});

test("a site user's token is never stored", async () => {
  const { world } = await chatting({ getToken: () => "ada" });
  assert.deepEqual([...world.storage.values.values()], ["shop:ada"]);
});

test("an expired, missing or late token is a passing condition", async () => {
  const failures = [() => "expired", () => {}, () => Promise.reject(), () => new Promise(() => {})];
  for (let getToken of failures) {
    const world = new World();
    const tab = await world.openTab({ getToken: () => getToken() });
    await world.run(MINUTE);
    assert.throws(() => tab.client.send("by whom?"), { code: "no_user" });
    assert.equal(tab.state.error.code, "token_failed");
    getToken = () => "ada";
    await world.run(MINUTE);
    assert.equal(tab.state.user, "shop:ada");
    assert.equal(tab.state.error, null);
  }
});

test("signing out empties all tabs and the storage", async () => {
  const { world, tab } = await chatting();
  const other = await world.openTab();
  await writeOffline(world, tab, "unsent");
  await other.act((client) => client.signOut());
  await world.run(MINUTE);
  assert.equal(tab.state.error.code, "signed_out");
  assert.deepEqual([...tab.texts, ...tab.state.unsent, ...world.storage.values], []);
});

test("a guest that is created after a sign-out is not stored", async () => {
  const world = new World();
  const tab = await world.openTab();
  await tab.act((client) => client.signOut());
  await world.run(MINUTE);
  assert.equal(world.cluster.guestCount, 1);
  assert.equal(world.storage.length, 0);
});

test("tabs with different users come to rest", async () => {
  const { world } = await chatting({ getToken: () => "ada" });
  await world.openTab({ getToken: () => "ben" });
  await world.run(MINUTE);
  assert.equal(world.network.requests.filter((path) => path === "/api/identity").length, 3);
});

test("a returning guest's identity is renewed", async () => {
  const { world, tab, cluster, user } = await chatting();
  tab.close();
  await world.run(3000 * MINUTE);
  const later = await world.openTab();
  await world.run(1000);
  cluster.usersByToken.delete("token-1");
  cluster.closeSockets(1001);
  await world.run(MINUTE);
  assert.deepEqual([later.state.status, later.state.user], ["online", user]);
});

test("a connected user's expired identity is renewed, or the state says why not", async () => {
  let siteToken = "ada";
  const { world, tab, cluster } = await chatting({ getToken: () => siteToken });
  const expire = () => {
    cluster.usersByToken.clear();
    cluster.closeSockets(1001);
    return world.run(MINUTE);
  };
  await expire();
  assert.deepEqual([tab.state.status, tab.state.user], ["online", "shop:ada"]);
  siteToken = "expired";
  await expire();
  assert.equal(tab.state.error.code, "token_failed");
});

test("a guest whose identity has ended continues with the unsent messages", async () => {
  const { world, tab, cluster } = await chatting();
  await world.run(10 * MINUTE);
  await writeOffline(world, tab, "still there?");
  cluster.usersByToken.clear();
  await world.run(MINUTE);
  assert.deepEqual(tab.texts, ["still there?"]);
});

test("an erasure while offline removes everything", async () => {
  const { world, tab, cluster, user } = await chatting();
  await writeOffline(world, tab, "unsent");
  cluster.erasedUsers.add(user);
  await world.run(MINUTE);
  assert.equal(tab.state.error.code, "erased");
  assert.deepEqual([...tab.texts, ...tab.state.unsent, ...world.storage.values], []);
});

test("a blocked guest stays the same guest", async () => {
  const { world, tab, cluster } = await chatting();
  cluster.closeSockets(4502);
  await world.run(MINUTE);
  assert.deepEqual([tab.state.status, tab.state.error.code], ["closed", "disabled"]);
  await tab.act((client) => client.start());
  await world.run(MINUTE);
  assert.equal(cluster.guestCount, 1);
});

test("after a restore, reused numbers show their new messages", async () => {
  const { world, tab, cluster, user } = await chatting();
  cluster.answer(user, "not in the backup");
  await world.run(1000);
  await tab.act((client) => client.markRead());
  await writeOffline(world, tab, "unsent");
  cluster.restore(user, 1);
  cluster.answer(user, "after the restore");
  await world.run(MINUTE);
  assert.deepEqual(tab.texts, ["first", "after the restore", "unsent"]);
  assert.equal(tab.state.unreadCount, 1);
});

for (const count of [0, 2, 3]) {
  test(`two lost messages make way for ${count} new ones on a node with the same epoch`, async () => {
    const { world, tab, cluster, user } = await chatting();
    for (const text of ["lost", "lost too"]) cluster.answer(user, text);
    await world.run(1000);
    await tab.act((client) => client.markRead());
    await world.run(1000);
    world.network.sockets.clear();
    cluster.lose(user, 1);
    const answers = ["a", "b", "c"].slice(0, count);
    for (const text of answers) cluster.answer(user, text);
    await world.run(2 * MINUTE);
    assert.deepEqual([tab.texts, tab.state.unreadCount], [["first", ...answers], count]);
  });
}

test("a live message with a known seq replaces the lost ones, and unsent ones stay", async () => {
  const { world, tab, cluster, user } = await chatting();
  cluster.refusedTexts.add("unsent");
  await tab.send("unsent");
  for (const text of ["lost", "lost too"]) cluster.answer(user, text);
  await world.run(1000);
  cluster.lose(user, 1);
  cluster.answer(user, "new");
  await world.run(1000);
  assert.deepEqual([tab.texts, tab.state.unsent.length], [["first", "new"], 1]);
});

test("full storage does not stop the chat", async () => {
  const world = new World();
  world.storage.isFull = true;
  const tab = await world.openTab();
  await world.run(1000);
  await writeOffline(world, tab, "question");
  await world.run(MINUTE);
  assert.deepEqual(tab.texts, ["question"]);
});

test("damaged storage does not stop the chat", async () => {
  for (const damage of ["{", "null", "[]", '{"user": "v-1", "token": "\\n"}']) {
    for (const part of ["guest", "unsent"]) {
      const { world, tab } = await chatting();
      await writeOffline(world, tab, "damaged");
      tab.close();
      const { values } = world.storage;
      for (const key of values.keys()) if (key.includes(part)) values.set(key, damage);
      const next = await world.openTab();
      await next.send("question");
      await world.run(1000);
      assert.equal(next.texts.at(-1), "question");
    }
  }
});

test("a refused message waits for the user", async () => {
  const { world, tab, cluster } = await chatting();
  cluster.refusedTexts.add("refused");
  await tab.send("refused");
  await tab.send("next");
  await world.run(MINUTE);
  const [{ clientId, state, error }] = tab.state.unsent;
  assert.deepEqual([state, error.code], ["refused", "not_stored"]);
  cluster.refusedTexts.clear();
  await tab.act((client) => client.retry(clientId));
  await world.run(1000);
  assert.deepEqual(tab.texts, ["first", "next", "refused"]);
});

test("a read mark and a rating outlast a rate limit", async () => {
  const { world, tab, cluster, user } = await chatting();
  cluster.answer(user, "answer");
  cluster.broadcast(user, KEY.RATE, { mayRate: true, rating: null });
  await world.run(1000);
  cluster.limitedUntil = world.now + 5000;
  await tab.act((client) => client.markRead());
  await tab.act((client) => client.rate("good"));
  await world.run(MINUTE);
  assert.deepEqual([cluster.conversation(user).readSeq, tab.state.rating], [2, "good"]);
});
