import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { fillPlaceholders } from "../../zmqchat/pages/desk/writing/placeholders.js";
import { findBlank, replacePlaceholders } from "../../zmqchat/pages/shell/replies/reply-text.js";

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
