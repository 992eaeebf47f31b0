import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { registerHooks } from "node:module";
import { test } from "node:test";
import { Refused } from "../../zmqchat/pages/client/rest.js";

const catalogue = readFileSync(new URL("../../zmqchat/i18n/en.toml", import.meta.url), "utf8");
const phrases = Object.fromEntries(
  [...catalogue.matchAll(/^"(.+?)" = "(.*)"$/gm)].map((match) => match.slice(1)),
);
// The real module fetches a catalogue from a node.
const I18N = `const phrases = ${JSON.stringify(phrases)};
  export const t = (key, values) => phrases[key].replace("{cause}", values?.cause),
    translateIfKnown = (key, values) => (key in phrases ? t(key, values) : null);`;
registerHooks({
  load(url, context, next) {
    const isStandIn = url.endsWith("/ui/i18n.js");
    return isStandIn ? { format: "module", source: I18N, shortCircuit: true } : next(url, context);
  },
});
const { describeError } = await import("../../zmqchat/pages/net/failures.js");

/** @type {(code: string, reason?: string) => string} */
const describe = (code, reason) =>
  describeError(new Refused("invalid argument: line 7", code, null, { reason }));

test("a refusal without a text of its own gets advice instead of the API's English", () => {
  for (const code of ["bad_argument", "forbidden", "disabled", "not_found"]) {
    assert.match(describe(code), /[Rr]eload the page|Ask an admin/);
    assert.doesNotMatch(describe(code), /line 7/);
    assert.equal(describe(code, "of_a_later_release"), describe(code));
  }
});

test("a reason chooses its sentence, whatever the code", () => {
  assert.match(describe("bad_argument", "invalid_email"), /like name@example.com\.$/);
  assert.match(describe("bad_argument", "csv_header"), /^Name two columns/);
  assert.match(describe("bad_argument", "too_many_tokens"), /Remove one first\.$/);
  assert.match(describe("disabled", "address_blocked"), /Unblock them/);
  assert.match(describe("message_too_large"), /shorten it\.$/);
});

test("a mistake in a file keeps its place", () => {
  assert.match(describe("bad_argument", "csv_content"), /choose it again\. line 7$/);
});
