import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import {
  findMentionQuery,
  hasMention,
  matchesName,
} from "../../zmqchat/pages/desk/writing/mention-text.js";

const { people, teams, examples } = JSON.parse(
  readFileSync(new URL("../protocol/typed_examples/mention.json", import.meta.url)),
);

test("the guard holds back every text that would notify a colleague", () => {
  const mentionable = {
    colleagues: Object.entries(people).map(([user, displayName]) => ({ user, displayName })),
    teams: Object.keys(teams).map((name) => ({ name })),
  };
  for (const { text, notified, held = notified.length > 0 } of examples) {
    assert.equal(hasMention(text, mentionable), held, text);
  }
});

test("the picker searches for the text after the last @", () => {
  for (const { text, query } of examples) assert.equal(findMentionQuery(text) ?? null, query, text);
});

test("the picker matches the start of any word, with or without the space of a Japanese name", () => {
  const queries = ["", "山", "太", "山田 太", "山田太", "田"];
  const found = queries.filter((query) => matchesName("山田　太郎", query));
  assert.deepEqual(found, queries.slice(0, -1));
  assert.ok(matchesName("Tom Berg", "ＢＥ"));
  assert.ok(!matchesName("Tom Berg", "tomb"));
});
