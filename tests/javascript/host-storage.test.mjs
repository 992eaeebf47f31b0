import assert from "node:assert/strict";
import { test } from "node:test";

import { IDENTITY_KEY } from "../../zmqchat/pages/customer/ownership.js";
import { UserStorage } from "../../zmqchat/pages/customer/user-storage.js";
import { HostStorage } from "../../zmqchat/pages/widget/identity-storage.js";

/** A browser's storage, whose own keys are its items. It refuses texts longer than `room`. */
function makeStorage(room = Infinity) {
  return Object.create({
    setItem(key, text) {
      if (text.length > room) throw new Error("QuotaExceededError");
      this[key] = text;
    },
    removeItem(key) {
      delete this[key];
    },
  });
}

/** Open a page of the shop, as the user with this id. */
function openPage(local, session, id = "") {
  const fallback = new HostStorage(() => session, "fallback/");
  const browser = new HostStorage(() => local, "chat/", fallback);
  const tab = new HostStorage(() => session, "chat/");
  const storage = new UserStorage({ browser, tab }, fallback);
  storage.claim({ id, token: "" }, "shop");
  return storage;
}

test("what a full or missing localStorage refuses is there on the tab's next page", () => {
  for (const local of [makeStorage(0), null]) {
    const session = makeStorage();
    openPage(local, session, "ann").put("browser", "draft", "Tent?");
    const next = openPage(local, session, "ann");
    assert.equal(next.all("browser").draft, "Tent?");
    assert.equal(next.all("tab").draft, undefined);
  }
});

test("only the newest value is stored, wherever it has room", () => {
  const [local, session] = [makeStorage(5), makeStorage()];
  const storage = openPage(local, session);
  for (const text of ["Tent?", "A longer text", "Boots"]) {
    storage.put("browser", "draft", text);
    assert.equal(storage.all("browser").draft, text);
    assert.deepEqual(Object.values({ ...local, ...session }), [text]);
  }
});

test("signing out, shutting down and forgetting leave nothing in the fallback", () => {
  for (const leave of [
    (storage) => storage.claim({ id: "", token: "" }, "shop"),
    (storage) => storage.clear(),
    (storage) => storage.put("browser", IDENTITY_KEY, ""),
  ]) {
    const session = makeStorage();
    const storage = openPage(makeStorage(0), session, "ann");
    storage.put("browser", IDENTITY_KEY, "secret");
    assert.ok(Object.values(session).includes("secret"));
    leave(storage);
    assert.ok(!Object.values(session).includes("secret"));
  }
});

test("the user who signed in in another tab finds nothing in this tab's fallback", () => {
  const [local, session] = [makeStorage(5), makeStorage()];
  openPage(local, session, "ann").put("browser", "draft", "Ann's long text");
  openPage(local, makeStorage(), "bob");
  assert.deepEqual(openPage(local, session, "bob").all("browser"), { person: "bob" });
});
