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
const read = (src, dataset = {}) => readTag({ src, dataset }, [NODE], SHOP);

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

/** An open chat. With `isTrapped`, the site's dialog keeps the focus unless the chat is modal. */
function openChat(t, state, panelChanges = {}) {
  t.mock.timers.enable({ apis: ["setTimeout", "setInterval"] });
  const chat = { isOpen: true, isPhone: false, hasFocus: false, ...state };
  const page = {
    location: { href: "/a" },
    scrollY: 70,
    scrollTo: ({ top }) => (page.scrollY = top),
  };
  const focus = () => (chat.hasFocus = panel.open || !chat.isTrapped);
  const setOpen = (open) => () => (panel.open = open);
  const panel = {
    open: false,
    focus,
    showModal: setOpen(true),
    close: setOpen(false),
    ...panelChanges,
  };
  const close = () => {
    chat.isOpen = false;
    modality.update(false, false);
  };
  const sources = {
    panel,
    focus,
    close,
    isFullWindow: () => chat.isPhone,
    hasFocus: () => chat.hasFocus,
  };
  const modality = createModality(sources, page);
  modality.update(true, false);
  modality.takeFocus(() => Boolean(chat.isFocusBack));
  return { chat, page, panel, modality, close, wait: () => t.mock.timers.tick(1000) };
}

for (const [state, isModal] of [
  [{}, false],
  [{ isPhone: true }, true],
  [{ isTrapped: true }, true],
  [{ isFocusBack: true }, true],
]) {
  test(`a chat that opens with ${JSON.stringify(state)} is modal: ${isModal}`, (t) => {
    const { chat, panel, wait } = openChat(t, state);
    wait();
    assert.deepEqual([panel.open, chat.hasFocus], [isModal, true]);
  });
}

test("a site that opens the chat and takes the focus back at once is no trap", async (t) => {
  const { chat, panel, wait } = openChat(t, { isFocusBack: true });
  chat.hasFocus = false;
  await null;
  wait();
  assert.ok(!panel.open);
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

test("a failed frame frees the page until it has recovered", (t) => {
  const { panel, modality } = openChat(t, { isPhone: true });
  modality.update(true, true);
  assert.ok(!panel.open);
  modality.update(true, false);
  assert.ok(panel.open);
});

test("a navigation closes a modal chat, but its own link does not", (t) => {
  const { chat, page, panel, wait } = openChat(t, { isPhone: true });
  page.location.href = "/a#";
  wait();
  wait();
  assert.ok(chat.isOpen);
  Object.assign(page, { location: Object.assign(page.location, { href: "/b" }), scrollY: 0 });
  wait();
  assert.deepEqual([chat.isOpen, panel.open, page.scrollY], [false, false, 0]);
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
