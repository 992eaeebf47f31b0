import assert from "node:assert/strict";
import { test } from "node:test";
import { orderOptions } from "../../zmqchat/pages/desk/search/option-order.js";

const NOTHING = { named: [], texts: [], commands: [], list: ["list"] };
const order = (found) => orderOptions({ ...NOTHING, ...found });

test("whatever has loaded, Enter opens no command, and Down reaches the first", () => {
  const commands = ["spam", "settings"];
  let states = [{ commands }];
  for (const [name, values] of Object.entries({
    named: [[], ["Ann"], ["Ann", "Ben"]],
    texts: [[], ["mail"], ["mail", "note"]],
    list: [[], ["list"]],
    isScoped: [false, true],
    hasSeveral: [false, true],
    hasAny: [false, true],
  })) {
    states = states.flatMap((state) => values.map((value) => ({ ...state, [name]: value })));
  }
  for (const state of states) {
    const { options, first } = order(state);
    assert.ok(!commands.includes(first));
    assert.equal(options[options.indexOf(first) + 1], "spam");
    assert.deepEqual(
      options.filter((option) => option !== "list").sort(),
      [...state.named, ...state.texts, ...commands].sort(),
    );
  }
});

test("Enter opens a name, a single text, or else the list", () => {
  assert.equal(order({ named: ["Ann"], commands: ["spam"], hasSeveral: true }).first, "Ann");
  assert.equal(order({ texts: ["mail"] }).first, "mail");
  assert.equal(order({ texts: ["mail", "note"], hasSeveral: true }).first, "list");
  assert.equal(order({ named: ["Ann"], isScoped: true }).first, "list");
  assert.equal(order({ commands: ["spam"] }).first, "list");
  assert.deepEqual(order({ texts: ["mail"], hasAny: true }).options, ["mail", "list"]);
  assert.deepEqual(order({}).options, []);
});
