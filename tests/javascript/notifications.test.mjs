import assert from "node:assert/strict";
import { registerHooks } from "node:module";
import { test } from "node:test";
import { pass } from "./alerts.mjs";

const PAGES = "../../zmqchat/pages";
const LONGER_THAN_ANY_DELAY_MS = 2000;

class Element {
  addEventListener() {}
  closest() {}
}

// The real modules fetch a catalogue from a node, and need a page.
const STAND_INS = {
  "i18n.js": "export const t = (key) => key, watchLanguage = () => {}, currentLanguage = t;",
  "announcer.js": "export const announce = () => {}, announceChanges = announce;",
};
registerHooks({
  load(url, context, next) {
    const source = STAND_INS[url.split("/ui/")[1]];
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
Object.defineProperty(globalThis, "localStorage", {
  value: { getItem: (key) => (key === "zmqchat-notifications" ? "on" : "off") },
});
const { closeNotificationOf, closeNotifications } = await import(
  `${PAGES}/ui/browser/notifications.js`
);
const { AnswerAlerts } = await import(`${PAGES}/customer/answer-alerts.js`);
const { DeskAlerts } = await import(`${PAGES}/desk/status/alerts.js`);

/** Install a browser's notifications. `onStep` runs at each step for which a page has to wait. */
function openBrowser(hasWorker, onStep) {
  const shown = new Set();
  const step = async (name, result) => {
    onStep(name);
    await new Promise(setImmediate);
    return result;
  };
  globalThis.Notification = class extends Element {
    static permission = "granted";

    constructor(_title, options) {
      super();
      shown.add(Object.assign(this, options));
      onStep("shown");
    }

    close() {
      shown.delete(this);
    }
  };
  const worker = {
    getNotifications: async () => [...shown],
    showNotification: (...values) => step("showing").then(() => new Notification(...values)),
  };
  const serviceWorker = {
    getRegistration: () => step("finding the worker", hasWorker ? worker : undefined),
    register: () => step("starting the worker", worker),
    addEventListener() {},
    startMessages() {},
  };
  const locks = { request: (_name, _options, use) => step("locking", {}).then(use) };
  Object.defineProperty(globalThis, "navigator", {
    value: { serviceWorker, locks },
    configurable: true,
  });
  return shown;
}

const QUESTION = { conversation: "ann", sender: "ann", seq: 2, msg: "secret" };
const ANSWER = { ...QUESTION, id: "a", sender: "desk", createTime: "2026-01-01T00:00:00Z" };

function makeDesk() {
  const roster = { summary: () => ({ preview: QUESTION }) };
  return new DeskAlerts({ lists: {}, roster, getName: (name) => name, getShown: () => null });
}

const ALERTS = {
  "a customer's answer": {
    message: ANSWER,
    start() {
      const alerts = new AnswerAlerts(() => {});
      alerts.connected(0);
      alerts.onAnswer(ANSWER);
    },
  },
  "a desk's question": {
    message: QUESTION,
    readsAfterDelay: true,
    start() {
      const { rule } = makeDesk();
      rule.connected(0);
      rule.update(new Map([["ann", { kind: "waiting", seq: 2, time: 1 }]]));
    },
  },
  "a desk's bell item": {
    message: QUESTION,
    survivesEdits: true,
    start: () => makeDesk().onBellItem({ entry: 1, conversation: "ann", kind: "note" }, "secret"),
  },
};

/** Return the texts that remain if `change` happens at that moment of an alert. */
async function listRemaining(t, { start }, hasWorker, moment, change) {
  let hasChanged = false;
  let wasShown = false;
  const onStep = (name) => {
    wasShown ||= name === "shown";
    if (name !== moment || hasChanged) return;
    hasChanged = true;
    change();
  };
  const shown = openBrowser(hasWorker, onStep);
  onStep("before");
  start();
  onStep("delay");
  await pass(t, LONGER_THAN_ANY_DELAY_MS, 100);
  await pass(t, 20, 1);
  onStep("after");
  await pass(t, 20, 1);
  assert.ok(hasChanged, moment);
  const isEarly = ["delay", "locking", "finding the worker"].includes(moment);
  if (isEarly) assert.equal(wasShown, shown.size > 0, "an outdated text appeared briefly");
  return [...shown].map(({ body }) => body);
}

for (const [name, alert] of Object.entries(ALERTS)) {
  const { message, readsAfterDelay, survivesEdits } = alert;
  const changes = [
    ["edit", !survivesEdits, () => closeNotificationOf(message)],
    ["withdrawal", true, () => closeNotificationOf({ ...message, withdrawn: true })],
    ["erasure", true, () => closeNotifications("ann")],
    ["erasure of unknown customers", true, () => closeNotifications(null)],
    ["edit of another message", false, () => closeNotificationOf({ ...message, seq: 1 })],
    ["erasure of another customer", false, () => closeNotifications("bob")],
  ];
  for (const hasWorker of [true, false]) {
    test(`${name} leaves no outdated text, ${hasWorker ? "with" : "without"} a worker`, async (t) => {
      t.mock.timers.enable({ apis: ["setTimeout"] });
      const workerSteps = hasWorker ? ["starting the worker", "showing"] : [];
      const moments = ["before", "delay", "locking", "finding the worker", ...workerSteps, "after"];
      for (const moment of moments) {
        const isTextRead = moment !== "before" && !(moment === "delay" && readsAfterDelay);
        for (const [kind, closes, change] of changes) {
          const remaining = await listRemaining(t, alert, hasWorker, moment, change);
          assert.deepEqual(remaining, closes && isTextRead ? [] : ["secret"], `${kind}, ${moment}`);
        }
      }
    });
  }
}
