import assert from "node:assert/strict";
import { readdirSync, readFileSync } from "node:fs";
import { test } from "node:test";

const DESK = new URL("../../zmqchat/pages/desk/", import.meta.url);
// These two create the page's instances, and connect them to its session.
const WIRING = ["state/label-directory.js", "letters/state/desk-store.js"];
const COMMENT = /\/\*[\s\S]*?\*\/|\/\/ .*/g;
const BROWSER_USES = [
  /(?<![\w.#/-])(document|window|navigator|location|history|localStorage|sessionStorage)\??\.\w/,
  /\b(globalThis|matchMedia|requestAnimationFrame|querySelector|classList|HTML\w*Element)\b/,
  /(?<!\.)\baddEventListener\b/,
  /\/(ui\/dom|ui\/browser\/[\w-]+|components|chat\/session)\.js"/,
];

const modules = ["state/", "letters/state/"].flatMap((folder) =>
  readdirSync(new URL(folder, DESK)).map((name) => folder + name),
);

function usesBrowser(path) {
  const code = readFileSync(new URL(path, DESK), "utf8").replace(COMMENT, "");
  return BROWSER_USES.some((pattern) => pattern.test(code));
}

test("the desk's state modules do not use the DOM", () => {
  assert.deepEqual(modules.filter(usesBrowser), WIRING);
});

for (const path of modules.filter((one) => !WIRING.includes(one))) {
  test(`${path} and its imports load without a DOM`, () => import(new URL(path, DESK)));
}
