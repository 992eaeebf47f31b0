import assert from "node:assert/strict";
import { test } from "node:test";
import {
  addDraft,
  addSummary,
  findRanges,
  getChange,
  listUnsupported,
  replaceByTranslation,
  undoChange,
} from "../../zmqchat/pages/desk/assist/changes.js";

const output = (text, ...unsupported) => ({ text, unsupported });

test("a second draft replaces the first only if that is unedited", () => {
  const first = addDraft({ text: "Hello," }, output("One\r\nTwo"));
  assert.equal(first.text, "Hello,\n\nOne\nTwo");
  assert.equal(addDraft(first, output("New")).text, "Hello,\n\nNew");
  const second = addDraft({ ...first, text: "One, edited" }, output("New"));
  assert.equal(second.text, "One, edited\n\nNew");
  assert.equal(undoChange(second).origin.generated, true);
});

test("a translation keeps a draft's flag and warnings, and both can be undone", () => {
  const draft = addDraft({ text: "Hi" }, output("It is 4.90.", "4.90"));
  const translated = replaceByTranslation(draft, output("Es sind 4,90."));
  assert.equal(translated.origin.generated, true);
  assert.deepEqual(listUnsupported(getChange(translated), translated.text), ["4.90"]);
  assert.deepEqual(undoChange(undoChange(translated)), { text: "Hi", origin: undefined });
});

test("a restored message keeps its flag when a newer change is undone", () => {
  const { origin } = replaceByTranslation({ text: "Yes" }, output("Ja"));
  const undone = undoChange({ text: "Old\nJa", origin: { ...origin, isRestored: true } });
  assert.deepEqual([undone.text, undone.origin.generated], ["Old\nYes", true]);
});

test("undoing a draft leaves the same words in the agent's text", () => {
  const draft = addDraft({ text: "Thanks. I will check." }, output("Thanks."));
  assert.equal(undoChange(draft).text, "Thanks. I will check.");
  assert.equal(undoChange({ ...draft, text: "Thanks. I will check.\n\nThanks!" }), null);
});

test("a second summary keeps the warnings of the first while its text stays", () => {
  const both = addSummary(addSummary(undefined, output("7 balls", "7")), output("8 days", "8"));
  assert.deepEqual(listUnsupported(both, "7 balls\n8 days"), ["7", "8"]);
  assert.deepEqual(listUnsupported(both, "8 days"), ["8"]);
});

test("numbers and links are found literally", () => {
  assert.deepEqual(findRanges("30 13 3", "3"), [[6, 7]]);
  assert.deepEqual(findRanges("٣٠ ١٣ ٣", "٣"), [[6, 7]]);
  assert.deepEqual(findRanges("a.example/?(", "a.example/?("), [[0, 12]]);
});
