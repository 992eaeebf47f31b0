import assert from "node:assert/strict";
import { test } from "node:test";
import { IDENTITY_KEY } from "../../zmqchat/pages/customer/ownership.js";
import { accountOf, UserStorage } from "../../zmqchat/pages/customer/user-storage.js";

const ANONYMOUS = { id: "", token: "" };
const encode = (json) => `header.${Buffer.from(json).toString("base64url")}.signature`;
const user = (iss, sub, id = "") => ({ id, token: encode(JSON.stringify({ iss, sub })) });
const chatOf = (account) => ({ [IDENTITY_KEY]: JSON.stringify({ user: account }), draft: "words" });

function makeStore(values) {
  return {
    all: () => ({ ...values }),
    put(key, text) {
      if (text) values[key] = text;
      else delete values[key];
    },
  };
}

function openTab(browser, who, tab = {}) {
  const storage = new UserStorage({ browser: makeStore(browser), tab: makeStore(tab) });
  storage.claim(who, "shop");
  return storage;
}

test("a token names the account that a node would read", () => {
  const read = (json) => accountOf({ id: "", token: encode(json) });
  assert.equal(read('{"iss":"shop","sub":9007199254740993,"a":true}'), "shop:9007199254740993");
  assert.equal(read('{"iss":"shop","sub":0,"exp":1.5e9}'), "shop:0");
  assert.equal(read('{"name":"\\"1\\"","iss":"shop","sub":"Zoé???>>>"}'), "shop:Zoé???>>>");
  for (const json of ["", "null", '{"iss":"shop"}']) assert.equal(read(json), "");
});

for (const [stored, who, expected] of [
  ["v-a@shop", ANONYMOUS, []],
  ["v-a@shop", user("shop", 1), [["shop", ["user", "guest"]]]],
  ["shop:1", null, []],
  ["shop:1", user("shop", 1), []],
  ["shop:1", ANONYMOUS, [["shop", ["user"]]]],
  ["club:1", user("shop", 1), [["club", ["user", "guest"]]]],
]) {
  test(`who leaves if ${stored} is stored and the page names ${who && (accountOf(who) || "a guest")}`, () => {
    const storage = new UserStorage({ browser: makeStore(chatOf(stored)), tab: makeStore({}) });
    const left = [];
    storage.onLeft = (...call) => left.push(call);
    storage.claim(who, "shop");
    assert.deepEqual(left, expected);
  });
}

// The first five are as earlier releases stored them.
const STORED = {
  tokenUser: chatOf("shop:1"),
  userWithId: { ...chatOf("shop:1"), person: "1" },
  guest: chatOf("v-a@shop"),
  guestWithId: { ...chatOf("v-a@shop"), person: "1" },
  openMode: { draft: "words", person: "1" },
  userAsGuest: { ...chatOf("v-a@shop"), owner: "shop:1" },
  otherSite: { ...chatOf("club:1"), person: "1" },
};
const OWN = ["tokenUser", "userWithId", "guestWithId", "userAsGuest"];

for (const [name, who, expected] of [
  ["a token", user("shop", 1), OWN],
  ["a token and its id", user("shop", "1", "1"), [...OWN, "openMode"]],
  ["another token with that id", user("shop", "2", "1"), ["openMode"]],
  ["the other site's token", user("club", "1"), ["otherSite"]],
  ["only an id", { id: "1", token: "" }, ["userWithId", "guestWithId", "openMode"]],
  ["an anonymous visitor", ANONYMOUS, ["guest"]],
]) {
  test(`the chats that remain for ${name}`, () => {
    for (const [kind, stored] of Object.entries(STORED)) {
      const values = { ...stored };
      const storage = openTab(values, who);
      assert.equal("draft" in values, expected.includes(kind), kind);
      assert.ok(storage.isCurrent(), kind);
      assert.equal(storage.claim(who, "shop"), false, kind);
    }
  });
}

test("a page that names no user neither reads nor changes a user's data", () => {
  for (const [kind, stored] of Object.entries(STORED)) {
    const values = { ...stored };
    assert.deepEqual(openTab(values, null).all("browser"), kind === "guest" ? stored : {}, kind);
    assert.deepEqual(values, stored, kind);
  }
});

test("a guest who signs in is reported, but not a user whom another replaces", () => {
  for (const kind of ["guest", "guestWithId", "userAsGuest"]) {
    const values = { ...STORED[kind] };
    openTab(values, user("shop", "2"));
    assert.equal("signed-in/v-a@shop" in values, kind === "guest", kind);
  }
});

test("a chat restarts if its user changes before an identity is stored", () => {
  assert.ok(openTab({}, user("shop", "1")).claim(user("shop", "2"), "shop"));
});

test("a tab loses the name from open mode when another tab changes the user", () => {
  const browser = {};
  const tab = {};
  openTab(browser, { id: "1", token: "" }, tab).put("tab", "zmqchat-name", "Ada");
  openTab(browser, ANONYMOUS);
  assert.deepEqual(openTab(browser, null, tab).all("tab"), {});
});
