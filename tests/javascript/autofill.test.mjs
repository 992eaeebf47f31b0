import assert from "node:assert/strict";
import { test } from "node:test";
import { rejectAutofill } from "../../zmqchat/pages/shell/forms/autofill.js";

/** Return a function that sends an event to a field, and returns whether the field accepted it. */
function watch(type) {
  const listeners = {};
  const target = {
    type,
    addEventListener: (name, listener) => Object.assign(listeners, { [name]: listener }),
  };
  let steps = [];
  rejectAutofill(target, () => steps.push("restored"));
  return (name, isTrusted) => {
    steps = [];
    listeners[name]({ target, isTrusted, stopImmediatePropagation: () => steps.push("stopped") });
    if (steps.length > 0) assert.deepEqual(steps, ["stopped", "restored"]);
    return steps.length === 0;
  };
}

test("a script may change a text only while the user edits it", () => {
  const send = watch("password");
  assert.equal(send("input", false), false);
  assert.equal(send("change", false), false);
  assert.equal(send("input", true), true);
  assert.equal(send("input", false), true);
  send("focusout", true);
  assert.equal(send("change", false), false);
});

test("the page's own controls report their changes by script", () => {
  assert.equal(watch(undefined)("change", false), true);
});
