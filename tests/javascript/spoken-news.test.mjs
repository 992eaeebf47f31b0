import assert from "node:assert/strict";
import { registerHooks } from "node:module";
import { beforeEach, test } from "node:test";
import { News } from "../../zmqchat/pages/chat/news.js";
import { MOMENT_MS, Speech } from "../../zmqchat/pages/ui/speech.js";
import { pass } from "./alerts.mjs";

const PAGES = "../../zmqchat/pages";

class Element {
  addEventListener() {}
  closest() {}
}

// The real modules fetch a catalogue from a node, and need a page.
const STAND_INS = {
  "ui/i18n.js": `export const t = (key, values) => [key, values?.count].filter(Boolean).join(" "),
    watchLanguage = () => {}, currentLanguage = t;`,
  "ui/announcer.js": `export const announce = (...values) => speech.say(...values),
    announceChanges = () => {};`,
  "chat/attachment.js": "export const getCaption = ({ msg }) => msg;",
  "shell/staff-name.js": "export const staffName = String;",
  "compose/clear-local-data.js": 'export const SENT_PREFIX = "sent-";',
};
registerHooks({
  load(url, context, next) {
    const source = STAND_INS[url.split("/zmqchat/pages/").at(-1)];
    return source ? { format: "module", source, shortCircuit: true } : next(url, context);
  },
});
Object.assign(globalThis, {
  window: globalThis,
  parent: globalThis,
  addEventListener() {},
  location: new URL("https://chat.example/"),
  HTMLElement: Element,
  HTMLInputElement: Element,
  document: { getElementById: () => new Element(), addEventListener() {}, hasFocus: () => false },
});
Object.defineProperty(globalThis, "localStorage", { value: { getItem: () => "off" } });
Object.defineProperty(globalThis, "navigator", { value: {} });
const { announceRows } = await import(`${PAGES}/chat/spoken-rows.js`);
const { CaseEntries } = await import(`${PAGES}/desk/conversation/entries.js`);
const { MAX_CATCH_UP_MS, OwnMessages } = await import(`${PAGES}/desk/conversation/own-messages.js`);
const { DeskAlerts } = await import(`${PAGES}/desk/status/alerts.js`);

let spoken;

beforeEach((t) => {
  t.mock.timers.enable({ apis: ["setTimeout", "Date"], now: Date.UTC(2026, 0) });
  spoken = [];
  globalThis.speech = new Speech((line) => {
    spoken.push(...line.split("\n"));
    return () => {};
  });
});

function makeMessage(seq, agent, msg) {
  const createTime = new Date().toISOString();
  return { conversation: "bob", sender: agent ? "desk" : "bob", seq, agent, msg, createTime };
}

/** Anna's desk shows Bob's conversation. The node lists her messages when `respond` is called. */
async function openThread() {
  let response = Promise.resolve({ data: [] });
  const own = new OwnMessages("anna", { get: () => response }, () => {});
  own.open("bob", null);
  await new Promise(setImmediate);
  let respond;
  response = new Promise((resolve) => {
    respond = (data) => resolve({ data });
  });
  const view = {
    agent: "Anna",
    side: "desk",
    desk: "desk",
    names: { agentLabel: (name) => name, get: () => "Bob" },
    isOwn: (message) => own.has(message),
    loadOwn: () => own.catchUp(),
  };
  const news = new News([], []);
  const show = (messages, rows = []) =>
    announceRows(news.take(messages, rows), "bob", view, (item) => news.isCurrent(item));
  return { respond, show };
}

test("an answer with the agent's display name is spoken, in order, unless it is hers", async (t) => {
  const { respond, show } = await openThread();
  show([
    makeMessage(1, "Anna", "Mine"),
    makeMessage(2, "Anna", "Hers"),
    makeMessage(3, null, "Ok"),
  ]);
  await pass(t, MOMENT_MS);
  assert.deepEqual(spoken, []);
  respond([1]);
  await pass(t, MOMENT_MS);
  assert.deepEqual(spoken, ["Anna: Hers.", "Bob: Ok."]);
});

test("such an answer is spoken if the node does not say whose it is", async (t) => {
  const { show } = await openThread();
  show([makeMessage(1, "Anna", "Hello")]);
  await pass(t, MAX_CATCH_UP_MS + MOMENT_MS, MOMENT_MS);
  assert.deepEqual(spoken, ["Anna: Hello."]);
});

test("such an answer is not spoken if it is withdrawn in the meantime", async (t) => {
  const { respond, show } = await openThread();
  const answer = makeMessage(1, "Anna", "Secret");
  show([answer]);
  await pass(t, MAX_CATCH_UP_MS - MOMENT_MS);
  show([{ ...answer, msg: "", version: 1, withdrawn: true }]);
  await pass(t, 2 * MOMENT_MS, MOMENT_MS);
  respond([]);
  await pass(t, MOMENT_MS);
  assert.deepEqual(spoken, ["Anna: message.withdrawn."]);
});

test("messages with other names do not wait for the node", async (t) => {
  const { show } = await openThread();
  show([makeMessage(1, null, "Hi"), makeMessage(2, "Tom", "Hello")]);
  await pass(t, MOMENT_MS);
  assert.deepEqual(spoken, ["Bob: Hi.", "Tom: Hello."]);
});

test("a note is the agent's own by its account, unless her program wrote it", async (t) => {
  const { show } = await openThread();
  const note = { kind: "note", agent: "Anna", createTime: new Date().toISOString() };
  const data = [
    { ...note, id: 1, author: "anna", msg: "Mine" },
    { ...note, id: 2, author: "anna", agent: "Anna Lee", msg: "Renamed" },
    { ...note, id: 3, author: "anna.roy", msg: "Namesake" },
    { ...note, id: 4, author: "anna", byProgram: true, msg: "Program" },
  ];
  const api = { get: async () => ({ data, case: null }) };
  const entries = new CaseEntries("anna", api, { agent: String }, () => {});
  await entries.open("bob");
  show([], entries.extraRows);
  await pass(t, MOMENT_MS);
  const texts = spoken.map((line) => line.split(": ").at(-1));
  assert.deepEqual(texts, ["Namesake.", "Program."]);
});

for (const [need, expected] of [
  [{ kind: "waiting", seq: 2, time: 1 }, "desk.waiting_count 6."],
  [{ kind: "unattended", seq: 0, time: 0 }, "queue.unattended: 3."],
]) {
  test(`the summary of two ${need.kind} customers states the total`, async (t) => {
    const lists = {
      queue: { waiting: ["ann", "bob", "cem", "dora"] },
      unloadedCount: 2,
      running: { unattended: ["ann", "bob", "eva"] },
    };
    const roster = { summary: () => ({}) };
    const { rule } = new DeskAlerts({ lists, roster, getName: String, getShown: () => null });
    rule.connected(0);
    rule.update(new Map(["ann", "bob"].map((name) => [name, need])));
    await pass(t, 2000, MOMENT_MS);
    assert.deepEqual(spoken, [expected]);
  });
}

test("a customer hears that an answer is a bot's, and the way to a person", async (t) => {
  const view = { agent: null, side: "bob", desk: "desk", names: { agentLabel: (name) => name } };
  const answers = [
    { ...makeMessage(1, "Mia", "Yes"), automatic: true },
    makeMessage(2, "Al", "No"),
  ];
  announceRows(answers, "bob", view, () => true);
  await pass(t, MOMENT_MS);
  assert.deepEqual(spoken, [
    "Mia · address.automatic: Yes – buttons.label: buttons.solved, buttons.person.",
    "Al: No.",
  ]);
});
