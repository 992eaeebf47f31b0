import assert from "node:assert/strict";
import { test } from "node:test";
import { truncate } from "../../zmqchat/pages/ui/dom.js";

globalThis.location = new URL("https://chat.example/desk");
const { conversationFromPath, deskPath } = await import("../../zmqchat/pages/shell/address.js");

test("any name survives in an address, and a malformed address names no conversation", () => {
  const names = ["a/b?c#d", "100%", "小王"];
  const paths = names.map((name) => new URL(deskPath(name), location).pathname);
  const found = [...paths, deskPath(".."), "/desk/c/%E0"].map(conversationFromPath);
  assert.deepEqual(found, [...names, null, null]);
});

test("truncation counts code points, as the server does, and splits no emoji", () => {
  const [family, flag] = ["\u{1f468}\u200d\u{1f469}\u200d\u{1f467}", "\u{1f1e9}\u{1f1ea}"];
  const texts = ["abcdef", `abc${family}`, `ab${flag}c`, "abcd😀", "😀😀😀😀"];
  const shown = texts.map((text) => truncate(text, 4));
  assert.deepEqual(shown, ["abcd", "abc", `ab${flag}`, "abcd", "😀😀😀😀"]);
});
