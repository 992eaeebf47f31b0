import assert from "node:assert/strict";
import { test } from "node:test";

const touchQuery = Object.assign(new EventTarget(), { matches: true });
Object.assign(globalThis, { window: globalThis, matchMedia: () => touchQuery });
globalThis.addEventListener = () => {};
const { watchBackGesture } = await import("../../zmqchat/pages/framed/back-gesture.js");

/** @returns the frame's active close watchers, which Android's Back would reach */
function useDevice({ isTouch }) {
  const watchers = new Set();
  touchQuery.matches = isTouch;
  globalThis.CloseWatcher = class {
    constructor() {
      watchers.add(this);
    }
    destroy() {
      watchers.delete(this);
    }
  };
  return watchers;
}

test("Back closes the chat once, and is the browser's again afterwards", (t) => {
  const [watchers, close] = [useDevice({ isTouch: true }), t.mock.fn()];
  watchBackGesture(close);
  watchBackGesture(close);
  for (const watcher of watchers) watcher.onclose();
  assert.equal(close.mock.callCount(), 1);
  watchBackGesture(null);
  assert.equal(watchers.size, 0);
});

test("with a keyboard nothing watches, so Escape can end a composition", () => {
  const watchers = useDevice({ isTouch: false });
  watchBackGesture(() => {});
  assert.equal(watchers.size, 0);
});

test("a browser without CloseWatcher gets no error", () => {
  useDevice({ isTouch: true });
  globalThis.CloseWatcher = undefined;
  assert.doesNotThrow(() => watchBackGesture(() => {}));
});
