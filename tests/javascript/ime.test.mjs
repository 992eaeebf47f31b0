import assert from "node:assert/strict";
import { beforeEach, test } from "node:test";

class Input extends EventTarget {}
const page = new Input(); // both the window and the focused field
const touchQuery = Object.assign(new EventTarget(), { matches: false });
const device = { userAgent: "" };
Object.defineProperty(globalThis, "navigator", { value: device });
Object.assign(globalThis, {
  HTMLInputElement: Input,
  matchMedia: () => touchQuery,
  addEventListener: (type, listener) => page.addEventListener(type, listener),
});
const { watchFinishedText } = await import("../../zmqchat/pages/ui/ime.js");

let now = 0;
let handled = [];
page.addEventListener("keydown", ({ key }) => handled.push(key));

beforeEach(() => {
  now += 10_000;
  handled = [];
  touchQuery.matches = false;
  device.userAgent = "Macintosh";
});

/** @returns whether the browser's default action follows */
function fire(type, { afterMs = 0, ...properties } = {}, target = page) {
  const event = Object.assign(new Event(type, { cancelable: true }), properties);
  Object.defineProperty(event, "timeStamp", { value: now + afterMs });
  return target.dispatchEvent(event);
}

const down = (key, keyCode, more) => ["keydown", { key, keyCode, isComposing: false, ...more }];
const during = (key, keyCode) => down(key, keyCode, { isComposing: true });
const END = ["compositionend"];

// Each order of events, and the keys that handlers get.
const DESKTOP = {
  "no input method": [[down("a", 65), down("Escape", 27)], "a Escape"],
  "the key that starts a composition": [[down("n", 229), down("Process", 229)], ""],
  "Chromium on macOS": [[during("ArrowDown", 229), during("Enter", 229), END], ""],
  "Firefox, and Chromium on Windows": [[during("Process", 229), END], ""],
  "a key with its own code in mid-composition": [[during("Enter", 13), during("j", 74)], ""],
  "Safari's Enter": [[END, down("Enter", 229, { afterMs: 5 })], ""],
  "Safari's Enter, stamped when it was pressed": [[END, down("Enter", 229, { afterMs: -300 })], ""],
  "Safari's Escape, however late": [[END, down("Escape", 229, { afterMs: 300 })], ""],
  "Safari's last Backspace": [[END, down("Backspace", 229)], ""],
  "Safari's later, real Enter": [[END, down("Enter", 229, { afterMs: 60 })], "Enter"],
  "Korean's last syllable": [[during("Enter", 229), END, down("Enter", 13)], "Enter"],
  "a field that was removed in mid-composition": [[["compositionstart"], down("j", 74)], "j"],
};
const ANDROID = {
  letters: [[down("Unidentified", 229), during("Unidentified", 229)], ""],
  "Enter in mid-word": [[during("Enter", 13)], "Enter"],
  "Enter after a word": [[during("Unidentified", 229), END, down("Enter", 13)], "Enter"],
  "a picker's key and a shortcut": [[during("ArrowDown", 40), during("j", 74)], "ArrowDown j"],
  "Enter that picks a candidate": [[during("Enter", 229), END], ""],
};
const DEVICES = [
  ["desktop", DESKTOP, () => {}],
  ["touch screen", ANDROID, () => (touchQuery.matches = true)],
  ["Android with a mouse", ANDROID, () => (device.userAgent = "Linux; Android 15")],
];

for (const [deviceName, orders, useDevice] of DEVICES) {
  for (const [name, [events, keys]] of Object.entries(orders)) {
    test(`${deviceName}: ${name}`, () => {
      useDevice();
      for (const event of events) fire(...event);
      assert.equal(handled.join(" "), keys);
    });
  }
}

test("an input method's key submits no form and closes no dialog, but still edits", () => {
  const acts = (event) => fire(...event);
  const keys = [during("Enter", 13), during("Escape", 27), during("Backspace", 8)];
  assert.deepEqual(keys.map(acts), [false, false, true]);
  assert.deepEqual([down("Enter", 13), down("Escape", 27)].map(acts), [true, true]);
});

test("a search waits for Pinyin, but not for Korean or a touch keyboard's words", (t) => {
  const [field, search] = [new EventTarget(), t.mock.fn()];
  watchFinishedText(field, search);
  const searches = (type, properties) => {
    search.mock.resetCalls();
    fire(type, properties, field);
    return search.mock.callCount() > 0;
  };
  assert.ok(searches("input"));
  assert.ok(!searches("input", { isComposing: true, data: "fa piao" }));
  assert.ok(!searches("input", { inputType: "insertCompositionText", data: "fa piao" }));
  assert.ok(searches("compositionend"));
  assert.ok(searches("input", { isComposing: true, data: "김" }));
  touchQuery.matches = true;
  assert.ok(searches("input", { isComposing: true, data: "refu" }));
});
