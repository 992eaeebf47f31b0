import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { fillPlaceholders } from "../../zmqchat/pages/desk/writing/placeholders.js";
import {
  findBlank,
  replacePlaceholders,
  spaceAfter,
} from "../../zmqchat/pages/shell/replies/reply-text.js";

Object.assign(globalThis, { matchMedia: () => new EventTarget(), addEventListener: () => {} });
const { rememberBlanks, selectBlank } = await import("../../zmqchat/pages/desk/writing/blanks.js");

const EXAMPLES = JSON.parse(
  readFileSync(new URL("../protocol/typed_examples/blank.json", import.meta.url)),
);

test("blanks are found one after another", () => {
  for (const { text, blanks = [] } of EXAMPLES) {
    const found = [];
    for (let blank = findBlank(text); blank; blank = findBlank(text, blank.end)) {
      found.push(text.slice(blank.start, blank.end));
    }
    assert.deepEqual(found, blanks, text);
  }
});

test("in an answer's code, only the blanks of an inserted reply count", () => {
  const select = (value, from) => {
    let selected = null;
    const setSelectionRange = (start, end) => (selected = value.slice(start, end));
    assert.equal(selectBlank({ value, setSelectionRange }, from), selected !== null);
    return selected;
  };
  const pasted = "```\nGET /users{?page,size}\n```\nor `/users{?page}`";
  assert.equal(select(pasted), null);
  assert.equal(select(pasted, 6), null);
  assert.equal(select(`${pasted} by {?day}`), "{?day}");
  const reply = "```\nlogin {?user} {?host}\n```";
  rememberBlanks(reply);
  assert.equal(select(`${pasted}\n${reply}`), "{?user}");
  assert.equal(select(reply, reply.indexOf("}")), "{?host}");
});

test("placeholders are replaced, and their fallbacks stay as typed", () => {
  for (const { text, placeholders = [], filled = text } of EXAMPLES) {
    const found = [];
    const result = replacePlaceholders(text, ({ kind, fallback, typed }) => {
      found.push(typed);
      return fallback ? `<${kind}=${fallback}>` : `<${kind}>`;
    });
    assert.deepEqual([found, result], [placeholders, filled]);
  }
});

test("an unknown name goes with its title, in every spelling of the placeholder", () => {
  for (const name of ["｛ｎａｍｅ｝", "{{first_name}}", "{name｜　}"]) {
    assert.equal(fillPlaceholders(`尊敬的${name}先生：您好`, { name: "", agent: "" }), "您好");
  }
});

test("a long run of braces is read once", () => {
  const braces = "{".repeat(256_000); // over a minute if it is read again from each brace
  const before = process.cpuUsage();
  const result = replacePlaceholders(`${braces}.{name}`, () => "Jo");
  assert.equal(result, `${braces}.Jo`);
  assert.ok(process.cpuUsage(before).user < 2_000_000);
});

test("a space separates a reply from other text, except after Chinese and Japanese", () => {
  const spaced = ["Hi,", "Γεια", "مرحبا،", "안녕", "😀"];
  const others = ["", "Hi ", "Hi\n", "您好，", "好的。", "请看：", "您好", "どうぞ"];
  assert.deepEqual([...spaced, ...others].filter(spaceAfter), spaced);
});
