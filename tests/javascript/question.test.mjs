import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";

import { isQuestion } from "../../zmqchat/pages/ui/question.js";

const { questions, others, words } = JSON.parse(
  readFileSync(new URL("../protocol/typed_examples/question.json", import.meta.url), "utf8"),
);

test("a question has a mark or a question word", () => {
  assert.deepEqual([...questions, ...others, ...words].filter(isQuestion), [
    ...questions,
    ...words,
  ]);
});
