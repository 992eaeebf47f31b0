import assert from "node:assert/strict";
import { test } from "node:test";
import { ProxyRefused } from "../../../zmqchat/pages/client/rest.js";
import { World } from "./world.mjs";

const OPTIONS = { seen: { seq: 0 } };
const listMails = ({ node }) => node.mails.map(({ msg }) => msg);

function answer({ store }, msg) {
  const { id } = store.begin({ kind: "answer", conversation: "ann", msg });
  store.send(id, OPTIONS);
  return id;
}

test("a replaced answer returns as a draft, and leaves if she sends it again", async () => {
  const world = new World();
  const laptop = world.open();
  world.faultRate = 1;
  const id = answer(laptop, "Yes");
  assert.ok(laptop.store.hasUnconfirmed);
  laptop.close();
  world.faultRate = 0;
  answer(world.open("phone"), "No");
  await world.pass(1000);
  const { store, notices } = world.open();
  await world.pass(20_000);
  assert.deepEqual(listMails(world), ["No"]);
  assert.deepEqual([store.get(id).status, notices[0].error.reason], ["saved", "own_answer"]);
  assert.ok(!store.hasUnconfirmed);
  store.send(id, OPTIONS);
  await world.pass(20_000);
  assert.deepEqual(listMails(world), ["No", "Yes"]);
});

test("one browser's answers leave in order, without a warning", async () => {
  const world = new World();
  const [first, second] = [world.open(), world.open()];
  world.faultRate = 1;
  answer(first, "Dear Ann");
  await world.pass(2000);
  world.faultRate = 0;
  answer(second, "PS");
  await world.pass(30_000);
  second.store.refresh();
  await world.pass(1000);
  answer(second, "PPS"); // their messages have not loaded
  await world.pass(30_000);
  assert.deepEqual(listMails(world), ["Dear Ann", "PS", "PPS"]);
  assert.deepEqual([...first.notices, ...second.notices], []);
});

for (const isRefused of [false, true]) {
  test(`after a reload, a postscript ${isRefused ? "returns" : "leaves"} with its answer`, async () => {
    const world = new World();
    const tab = world.open();
    const refusals = isRefused ? ["unseen"] : [];
    world.node.refuse = (act) => act === "send" && refusals.pop();
    world.cutOff = "laptop";
    answer(tab, "Dear Ann");
    answer(tab, "PS");
    await world.pass(1000);
    world.cutOff = null;
    const { notices } = tab.reload();
    await world.pass(30_000);
    const drafts = world.node.letters.map(({ content }) => content.msg);
    const counts = notices.map(({ count }) => count);
    assert.deepEqual(isRefused ? drafts : listMails(world), ["Dear Ann", "PS"]);
    assert.deepEqual(counts, isRefused ? [2] : []);
  });
}

test("a save that a proxy refuses waits until she returns to the tab", async ({ mock }) => {
  const world = new World();
  const post = mock.method(world.node, "post", () => {
    throw new ProxyRefused("no", 403).toRefusal();
  });
  const { store } = world.open();
  const { id } = store.begin({ kind: "answer", conversation: "ann", msg: "<script>" });
  await world.pass(2000);
  store.onStorage("another letter");
  await world.pass(20_000);
  assert.deepEqual([post.mock.callCount(), store.get(id).status], [1, "local"]);
  post.mock.restore();
  store.refresh();
  await world.pass(1000);
  assert.equal(store.get(id).status, "saved");
});
