/**
 * A document without layout: linkedom, and what the desk needs beyond it. Everything counts as on
 * screen. Only the lists have no height, so that they compute their rows but draw none.
 */

import { linkedom } from "./packages.mjs";

const { Event, HTMLElement, HTMLSelectElement, HTMLTextAreaElement } = linkedom;
const BOX = { top: 0, left: 0, bottom: 600, right: 800, width: 800, height: 600 };

function extend(target, members) {
  Object.defineProperties(target, Object.getOwnPropertyDescriptors(members));
}

const { matches, querySelector } = HTMLElement.prototype;
const needsBrowser = (selector) => /:(focus|read-write|popover-open)/.test(selector);

extend(HTMLElement.prototype, {
  scrollTop: 0,
  scrollHeight: BOX.height,
  offsetParent: null,
  get clientHeight() {
    return this.hidden || this.getAttribute("role") === "tabpanel" ? 0 : BOX.height;
  },
  get form() {
    const id = this.getAttribute("form");
    return id ? this.ownerDocument.getElementById(id) : this.closest("form");
  },
  getBoundingClientRect: () => BOX,
  getClientRects: () => [BOX],
  scrollIntoView() {},
  scrollTo() {},
  setSelectionRange() {},
  close() {},
  isEqualNode(other) {
    return this.outerHTML === other?.outerHTML;
  },
  focus() {
    this.ownerDocument.activeElement = this;
  },
  matches(selector) {
    return !needsBrowser(selector) && matches.call(this, selector);
  },
  querySelector(selector) {
    return needsBrowser(selector) ? null : querySelector.call(this, selector);
  },
  click() {
    const isAllowed = fire(this, "click");
    const submits = this.localName === "button" && this.type !== "button";
    if (isAllowed && submits) this.form?.requestSubmit(this);
  },
  requestSubmit(submitter) {
    fire(this, "submit", { submitter });
  },
});
extend(HTMLSelectElement.prototype, { value: "", add: HTMLElement.prototype.append });
extend(HTMLTextAreaElement.prototype, { value: "", selectionStart: 0, selectionEnd: 0 });

// linkedom creates these as plain elements.
const PLAIN_CLASSES = ["Details", "Dialog", "FieldSet", "Form", "Label", "Progress"].map((name) => [
  `HTML${name}Element`,
  { [Symbol.hasInstance]: (element) => element?.localName === name.toLowerCase() },
]);

// These are immutable and slow to create, so all desks share them.
for (const name of ["Collator", "DateTimeFormat", "DisplayNames", "NumberFormat", "Segmenter"]) {
  const instances = new Map();
  Intl[name] = new Proxy(Intl[name], {
    construct(Class, values) {
      const key = JSON.stringify(values);
      if (!instances.has(key)) instances.set(key, new Class(...values));
      return instances.get(key);
    },
  });
}

export function fire(element, type, fields = {}) {
  const event = new Event(type, { bubbles: true, cancelable: true });
  return element.dispatchEvent(Object.assign(event, fields));
}

class IdleObserver {
  observe() {}
  unobserve() {}
  disconnect() {}
}

class Storage extends Map {
  setItem = this.set;
  removeItem = this.delete;
  getItem = (key) => this.get(key) ?? null;
  key = (index) => [...this.keys()][index];

  get length() {
    return this.size;
  }
}

function prepareDocument(document, url) {
  const search = document.getElementById.bind(document);
  const selectAll = document.querySelectorAll.bind(document);
  const found = new Map([...document.querySelectorAll("[id]")].map((one) => [one.id, one]));
  extend(document, {
    title: "",
    hidden: false,
    visibilityState: "visible",
    activeElement: document.body,
    hasFocus: () => true,
    createRange: () => ({
      setStart() {},
      setEnd() {},
      selectNodeContents() {},
      getClientRects: () => [BOX],
    }),
    // Every render looks for dialogs, but these agents open none.
    querySelectorAll: (selector) => (selector.includes("dialog") ? [] : selectAll(selector)),
    // linkedom walks through the whole document each time.
    getElementById(id) {
      if (!found.get(id)?.parentNode) found.set(id, search(id));
      return found.get(id);
    },
  });
  for (const link of document.querySelectorAll("link")) link.href = new URL(link.href, url).href;
}

/** Return the global names of one page, except those for the network. */
export function createGlobals(html, url) {
  const view = linkedom.parseHTML(html);
  const { document, addEventListener, removeEventListener, dispatchEvent } = view;
  prepareDocument(document, url);
  const setState = (state) => Object.assign(history, { state });
  const history = { state: null, pushState: setState, replaceState: setState };
  const classes = Object.entries(linkedom).filter(([name]) => /^[A-Z]/.test(name));
  return {
    ...Object.fromEntries([...classes, ...PLAIN_CLASSES]),
    document,
    history,
    addEventListener,
    removeEventListener,
    dispatchEvent,
    setTimeout,
    location: new URL(url),
    navigator: { languages: ["en-US"], platform: "Linux" },
    localStorage: new Storage(),
    sessionStorage: new Storage(),
    isSecureContext: true,
    innerWidth: BOX.width,
    innerHeight: BOX.height,
    CSS: { supports: () => true },
    KeyboardEvent: class {},
    IntersectionObserver: IdleObserver,
    MutationObserver: IdleObserver,
    ResizeObserver: IdleObserver,
    // Each desk is a browser of its own.
    BroadcastChannel: class extends EventTarget {
      postMessage() {}
    },
    Option: function Option(textContent, value) {
      return Object.assign(document.createElement("option"), { textContent, value });
    },
    getComputedStyle: () => ({ fontSize: "16px", getPropertyValue: () => "4rem" }),
    matchMedia: (query) => ({ matches: query.includes("pointer: fine"), addEventListener() {} }),
    requestAnimationFrame: (callback) => setTimeout(callback, 16),
    cancelAnimationFrame: clearTimeout,
  };
}
