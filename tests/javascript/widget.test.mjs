import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { test } from "node:test";
import { runInNewContext } from "node:vm";
import { Prefill } from "../../zmqchat/pages/customer/prefill.js";
import { createPageTitle } from "../../zmqchat/pages/widget/page-title.js";

test("the count precedes any title, which is then restored", () => {
  for (const own of ["Tents", "", "(1) Inbox", "$& more"]) {
    const page = { title: own };
    const title = createPageTitle(page);
    for (const count of [1, 1, 12]) {
      title.show(count);
      assert.deepEqual([page.title, title.read()], [`(${count})\u00a0${own}`, own]);
    }
    title.show(0);
    assert.equal(page.title, own);
  }
});

test("the site's changes to the title are followed", () => {
  for (const [written, own] of [
    ["Jackets", "Jackets"],
    ["Tents", "Tents"],
    ["(1) Tents", "(1) Tents"],
    ["(1) Inbox", "(1) Inbox"],
    ["New: (1)\u00a0Tents | Shop", "New: Tents | Shop"],
  ]) {
    for (const count of [0, 2]) {
      const page = { title: "Tents" };
      const title = createPageTitle(page);
      title.show(1);
      page.title = written;
      assert.equal(title.read(), own);
      title.show(count);
      assert.equal(page.title, count ? `(2)\u00a0${own}` : own);
    }
  }
});

test("a title that the site saves and restores loses its outdated count", () => {
  for (const own of ["Tents", "(1) Basket"]) {
    const page = { title: own };
    const title = createPageTitle(page);
    title.show(1);
    const saved = page.title;
    for (const count of [2, 0]) {
      page.title = "Come back!";
      title.show(count);
      page.title = saved;
      title.show(count);
      assert.equal(page.title, count ? `(2)\u00a0${own}` : own);
    }
  }
});

test("without a count, the title is never written", () => {
  assert.doesNotThrow(() => createPageTitle(Object.freeze({ title: "(1) Inbox" })).show(0));
});

const makeComposer = (text, hasFiles = false) => ({
  text,
  get hasContent() {
    return hasFiles || this.text !== "";
  },
});

test("a site's text waits for the field, and is replaced until it is edited", () => {
  const [prefill, composer] = [new Prefill(), makeComposer("")];
  prefill.offer("Tent?");
  prefill.attach(composer);
  assert.equal(composer.text, "Tent?");
  prefill.offer("Jacket?");
  prefill.offer(" ");
  composer.text += " In red";
  prefill.offer("Boots?");
  assert.equal(composer.text, "Jacket? In red");
});

test("a site's text leaves a draft or a file alone", () => {
  for (const composer of [makeComposer("Mine"), makeComposer("Tent?"), makeComposer("", true)]) {
    const [prefill, draft] = [new Prefill(), composer.text];
    prefill.offer("Tent?");
    prefill.attach(composer);
    prefill.offer("Jacket?");
    assert.equal(composer.text, draft);
  }
});

/** Run the manual's recipe that defines a function, and pass it some events. */
function runRecipe(name, events) {
  const manual = readFileSync(new URL("../../docs/developers/embed.md", import.meta.url), "utf8");
  const code = manual.split(/```(?:js)?\n/).find((block) => block.includes(`function ${name}(`));
  const [listeners, intervals, button] = [{}, [], { hidden: true }];
  let visibility = "hidden";
  const style = { setProperty: (_name, value) => (visibility = value) };
  runInNewContext(code, {
    zmqchat: (_call, event, listener) => (listeners[event] = listener),
    document: { querySelector: () => Object.assign(button, { style }), addEventListener() {} },
    setTimeout: (action) => action(),
    setInterval: (action) => intervals.push(action),
  });
  for (const [event, detail] of Object.entries(events)) listeners[event](detail);
  for (const action of intervals) action();
  return { isLauncherHidden: visibility === "hidden", isInvited: !button.hidden };
}

test("the recipes neither invite nor hide while the availability is unknown", () => {
  for (const available of [true, false, null]) {
    const events = { availability: { available } };
    assert.equal(runRecipe("invite", events).isInvited, available === true);
    assert.equal(runRecipe("showLauncher", events).isLauncherHidden, available === false);
  }
});

test("the night's recipe hides no open chat and no unread answer", () => {
  const availability = { available: false };
  assert.ok(!runRecipe("showLauncher", { open: {}, availability }).isLauncherHidden);
  assert.ok(!runRecipe("showLauncher", { availability, unread: { count: 1 } }).isLauncherHidden);
});
