import assert from "node:assert/strict";
import { test } from "node:test";
import { FrameRules } from "../../zmqchat/pages/widget/frame-rules.js";
import { createModality } from "../../zmqchat/pages/widget/modality.js";
import { readTag } from "../../zmqchat/pages/widget/tag.js";

const DAY_MS = 24 * 3600 * 1000;
const identity = (renewInMs) => ({
  "zmqchat-identity": JSON.stringify({ renewAt: Date.now() + renewInMs }),
});
const wrote = (daysAgo) => ({
  ...identity(DAY_MS),
  "zmqchat-last-message": `${Date.now() - daysAgo * DAY_MS}`,
});
const TOKEN = { token: "a.b.c" };
const RENEWABLE = { ...TOKEN, getToken: () => {} };

// The decision before a node has admitted the page, afterwards, and for a lazy widget.
for (const [title, state, expected] of [
  ["an open chat", { isOpen: true }, "load load load"],
  ["a new visitor", {}, "none none none"],
  ["a visitor who has only looked", { values: identity(DAY_MS) }, "wait load idle"],
  ["a conversation of six days ago", { values: wrote(6) }, "load load load"],
  ["one of eight days ago", { values: wrote(8) }, "wait load idle"],
  ["an unsent message", { values: { ...wrote(8), "zmqchat-unsent/1": "x" } }, "load load load"],
  ["a user with getToken", { user: RENEWABLE }, "wait load idle"],
  ["a token alone", { user: TOKEN }, "wait load load"],
  ["a token and its identity", { user: TOKEN, values: identity(DAY_MS) }, "wait load idle"],
  ["a token and an old identity", { user: TOKEN, values: identity(-1) }, "wait load load"],
  [
    "a guest who has signed in",
    { user: RENEWABLE, values: { "signed-in/v": "x" } },
    "wait load load",
  ],
]) {
  test(`the frame for ${title}: ${expected}`, () => {
    const rules = new FrameRules();
    const decide = (more) => rules.decide({ user: null, values: {}, ...state, ...more });
    const before = decide();
    rules.isAdmitted = true;
    assert.equal([before, decide(), decide({ isLazy: true })].join(" "), expected);
  });
}

test("only a token that cannot be renewed stops waiting for a busy node", () => {
  const rules = Object.assign(new FrameRules(), { waits: 3 });
  const decisions = [TOKEN, RENEWABLE].map((user) => rules.decide({ user, values: {} }));
  assert.deepEqual(decisions, ["load", "wait"]);
});

const [NODE, SHOP] = ["https://n1.example", "https://shop.example"];
const read = (src, dataset = {}) => readTag({ src, dataset }, [NODE], SHOP, "accounts");

test("the address fills in four options, and attributes win", () => {
  const src = `${NODE}/widget.js?site=a&title=on&boot=manual&connect=lazy&token=x&name=Ann`;
  const expected = { site: "b", title: "on", boot: "manual", connect: "lazy" };
  assert.deepEqual(read(src, { site: "b" }).options, expected);
});

test("a copy of the script finds its node, but a proxy stays one", () => {
  const copies = ["", "data:text/javascript,", `${SHOP}/cache/widget.js?ver=1`];
  for (const src of copies) assert.equal(read(src).origin, NODE);
  for (const src of [`${SHOP}/widget.js`, "https://chat.example/chat.js"])
    assert.equal(read(src).origin, new URL(src).origin);
  assert.equal(read(copies[2]).storageOrigin, SHOP); // its visitors keep their chats
  assert.equal(readTag({ src: "", dataset: {} }, [], SHOP).origin, "");
});

test("a tag without a site waits for boot, except on a node's own page", () => {
  const decide = (...tag) => [read(...tag).options.boot, read(...tag).isStripped];
  for (const src of ["", `${SHOP}/a.js`, `${NODE}/widget.js`, "https://cdn.example/a.js"]) {
    assert.deepEqual(decide(src), ["manual", true], src);
    assert.deepEqual(decide(src, { site: "a" }), [undefined, false], src);
    assert.deepEqual(decide(src, { boot: "manual" }), ["manual", false], src); // `boot` names it
  }
  assert.deepEqual(decide(`${SHOP}/widget.js`), [undefined, false]);
});

test("in open mode, only a copy of the script waits for a site", () => {
  const readBoot = (src) => readTag({ src, dataset: {} }, [NODE], SHOP, "open").options.boot;
  assert.equal(readBoot(`${NODE}/widget.js`), undefined);
  for (const src of ["", `${SHOP}/a.js`, `${NODE}/widget.js?boot=manual`])
    assert.equal(readBoot(src), "manual", src);
});

/** An open chat. The site takes the focus back this often: at once, or in a timer. */
function openChat(t, state, panelChanges = {}) {
  t.mock.timers.enable({ apis: ["setTimeout", "setInterval"] });
  const chat = { isOpen: true, isPhone: false, hasFocus: false, atOnce: 0, later: 0, ...state };
  const page = Object.assign(new EventTarget(), { location: { pathname: "/a" }, scrollY: 70 });
  if (!chat.isOldBrowser) {
    page.navigation = Object.assign(new EventTarget(), { currentEntry: { key: 1 } });
  }
  page.scrollTo = ({ top }) => (page.scrollY = top);
  /** Fire the events of Back or Forward ("traverse"), of a router ("push") or of a "fragment". */
  page.go = (kind, pathname, { userInitiated = kind !== "push" } = {}) => {
    const navigationType = kind === "traverse" ? kind : "push";
    const event = Object.assign(new Event("navigate"), { navigationType, userInitiated });
    page.navigation?.dispatchEvent(event);
    page.location.pathname = pathname;
    if (page.navigation) page.navigation.currentEntry.key += 1;
    if (kind !== "push") page.dispatchEvent(new Event("popstate"));
  };
  const panel = { open: false, showModal: () => (panel.open = true), ...panelChanges };
  panel.close = () => (panel.open = chat.hasFocus = false);
  panel.focus = () => {
    chat.hasFocus = chat.atOnce-- <= 0;
    if (chat.later-- > 0) setTimeout(() => (chat.hasFocus = panel.open), 1);
  };
  const close = () => {
    chat.isOpen = false;
    modality.update(false, false);
  };
  const focus = () => (chat.hasFocus ||= panel.open || chat.atOnce <= 0);
  const modality = createModality(
    {
      panel,
      close,
      focus,
      enter: focus,
      onChange: () => (chat.reported = modality.isModal()),
      isFullWindow: () => chat.isPhone,
      hasFocus: () => chat.hasFocus,
      findFocused: () => (chat.hasFocus ? "chat" : "button"),
    },
    page,
  );
  modality.update(true, false);
  modality.takeFocus();
  const wait = () => {
    for (let step = 0; step < 50; step += 1) t.mock.timers.tick(10);
  };
  return { chat, page, panel, modality, close, wait };
}

for (const [title, state, isModal] of [
  ["a plain page", {}, false],
  ["a phone", { isPhone: true }, true],
  ["a modal dialog", { atOnce: Infinity }, true],
  ["a dialog that then closes", { atOnce: 1 }, false],
  ["a trap with a timer", { later: Infinity }, true],
  ["a menu that refocuses its button", { later: 1 }, false],
]) {
  test(`a chat that is opened from ${title} is ${isModal ? "" : "not "}modal`, async (t) => {
    const { chat, panel, wait } = openChat(t, state);
    await null;
    wait();
    assert.deepEqual([panel.open, chat.reported ?? false, chat.hasFocus], [isModal, isModal, true]);
  });
}

test("a dialog that a later listener of the click closes leaves the page usable", async (t) => {
  const { chat, panel, wait } = openChat(t, { atOnce: Infinity });
  await null; // microtasks run between the listeners of a real click
  chat.atOnce = 0;
  wait();
  assert.deepEqual([chat.isOpen, panel.open, chat.hasFocus], [true, false, true]);
});

test("a <dialog> that closes after an animation frees the page", (t) => {
  const { chat, page, panel, wait } = openChat(t, { atOnce: Infinity });
  const closeDialog = (changes) => {
    wait();
    Object.assign(chat, changes);
    page.dispatchEvent(new Event("close"));
    wait();
    return [chat.isOpen, panel.open, chat.hasFocus];
  };
  assert.deepEqual(closeDialog({}), [true, true, true]); // another one is still open
  assert.deepEqual(closeDialog({ atOnce: 0 }), [true, false, true]);
  assert.deepEqual(closeDialog({ hasFocus: false }), [true, false, false]);
});

for (const trap of ["atOnce", "later"]) {
  for (const isGone of [false, true]) {
    const outcome = isGone ? "frees the page once a trap is gone" : "closes a trapped chat";
    test(`a click on the backdrop ${outcome}: ${trap}`, async (t) => {
      const { chat, panel, wait } = openChat(t, { [trap]: Infinity });
      wait();
      if (isGone) chat[trap] = 0;
      panel.onclick({ target: panel });
      await null;
      wait();
      assert.deepEqual([chat.isOpen, panel.open], [isGone, false]);
    });
  }
}

test("a site that opens the chat and takes the focus back at once keeps it", async (t) => {
  const { chat, wait } = openChat(t, {});
  chat.hasFocus = false;
  await null;
  wait();
  assert.ok(!chat.hasFocus);
});

test("without showModal, the chat opens as an ordinary element", (t) => {
  const { chat, modality } = openChat(t, { isPhone: true }, { showModal: undefined });
  assert.deepEqual([modality.isModal(), chat.hasFocus], [false, true]);
});

test("closing ends the modality, and returns the scroll position", (t) => {
  const { page, panel, close } = openChat(t, { isPhone: true });
  page.scrollY = 500;
  close();
  assert.deepEqual([panel.open, page.scrollY], [false, 70]);
});

for (const state of [{ isPhone: true }, { atOnce: Infinity }]) {
  test(`a failed frame frees the page until it has recovered: ${Object.keys(state)}`, (t) => {
    const { chat, page, panel, modality, wait } = openChat(t, state);
    modality.update(true, true);
    assert.ok(!panel.open);
    modality.update(true, false);
    assert.ok(panel.open);
    wait();
    modality.update(true, true);
    page.go("traverse", "/b");
    assert.ok(!chat.isOpen);
  });
}

for (const isOldBrowser of [false, true]) {
  const browser = `${isOldBrowser ? "without" : "with"} the Navigation API`;

  test(`Back closes a modal chat, but its own link does not, ${browser}`, (t) => {
    const { chat, page, panel, wait } = openChat(t, { isPhone: true, isOldBrowser });
    page.go("fragment", "/a");
    wait();
    page.go("push", "/contact");
    wait();
    assert.deepEqual([chat.isOpen, panel.open], [true, true]);
    page.scrollY = 0;
    page.go("traverse", "/b");
    assert.deepEqual([chat.isOpen, panel.open, page.scrollY], [false, false, 0]);
  });

  test(`history.back() closes the chat only if it leaves the page, ${browser}`, (t) => {
    const { chat, page, panel } = openChat(t, { isPhone: true, isOldBrowser });
    page.go("traverse", "/a", { userInitiated: false }); // a drawer removes its entry
    assert.deepEqual([chat.isOpen, panel.open], [true, true]);
    page.go("traverse", "/b", { userInitiated: false });
    assert.deepEqual([chat.isOpen, panel.open], [false, false]);
  });

  test(`Back leaves a chat beside the page open, ${browser}`, (t) => {
    const { chat, page } = openChat(t, { isOldBrowser });
    page.go("traverse", "/b");
    assert.ok(chat.isOpen);
  });
}

test("Back to the same path closes a modal chat too, where the browser reports it", (t) => {
  const { chat, page } = openChat(t, { isPhone: true });
  page.go("traverse", "/a");
  assert.ok(!chat.isOpen);
});

test("a chat comes to fill the window only while it has the focus", (t) => {
  const { chat, panel, modality } = openChat(t, {});
  const resize = (changes) => {
    Object.assign(chat, changes);
    modality.onResize();
    return [chat.isOpen, panel.open];
  };
  assert.deepEqual(resize({ isPhone: true }), [true, true]);
  assert.deepEqual(resize({ isPhone: false }), [true, false]);
  assert.deepEqual(resize({ isPhone: true, hasFocus: false }), [false, false]);
});
