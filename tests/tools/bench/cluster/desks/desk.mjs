/** A simulated desk runs the page and the script that its node serves, whatever the build. */

import { setTimeout as sleep } from "node:timers/promises";
import { runInThisContext } from "node:vm";
import { createGlobals, fire } from "./dom.mjs";
import { Network } from "./network.mjs";
import { now } from "./now.mjs";

const POLL_MS = 20;
const QUIET_MS = 100;
const UNATTENDED_RENDER_MS = 2000;
const ATTENDED_S = 2; // after the agent's last step
const SETUP_GAP_S = 3; // the setup is over once no desk has opened for this long
const INPUT_MS = 60_000; // without input, all agents would go away together after ten minutes

// All desks share the downloads and the compiled code.
const cache = new Map();

// Each desk that opens makes all others render, which would slow the setup quadratically.
let lastStartAt = -Infinity;

function loadOnce(url, convert) {
  const { pathname } = new URL(url);
  const load = async () => convert(await (await fetch(url)).text());
  if (!cache.has(pathname)) cache.set(pathname, load());
  return cache.get(pathname);
}

function importTexts(url) {
  return loadOnce(url, (text) => import(`data:text/javascript,${encodeURIComponent(text)}`));
}

/** Turn a bundle into a function of its globals, which returns the bundle's module loader. */
function compile(bundle, names) {
  const body = bundle.replaceAll(/\bimport\(/g, "importTexts(");
  const source = `"use strict"; async ({${names}}) => {${body}; return $use}`;
  return runInThisContext(source, { filename: "page-desk.js" });
}

async function until(condition) {
  while (!condition()) await sleep(POLL_MS);
}

export class Desk {
  network;
  use; // imports a module of the page
  #document;
  #components;
  #names;
  #lastStepAt = -Infinity;
  #sentBeforeFill = 0;
  #onRender = new Set();

  /** `watch` may wrap the page's `fetch` and `WebSocket`. */
  async start(origin, cookie, watch = (globals) => globals) {
    lastStartAt = now();
    const url = `${origin}/desk`;
    // A busy process may reuse a connection that the node has just closed.
    const page = await fetch(url, { headers: { Cookie: cookie, Connection: "close" } });
    this.network = new Network(origin, cookie);
    const window = {
      ...createGlobals(await page.text(), url),
      ...watch(this.network.globals),
      importTexts,
    };
    Object.assign(window, { window, globalThis: window, top: window, parent: window });
    this.#document = window.document;
    const script = new URL(this.#document.querySelector("script[type=module]").src, url);
    const run = await loadOnce(script, (bundle) => compile(bundle, Object.keys(window)));
    await this.#attach(await run(window));
    await until(() => this.#components.inbox.isLoaded);
    lastStartAt = now();
    this.#lastStepAt = now();
    this.#components.renderPace.request();
    setInterval(() => fire(this.#document.body, "wheel"), INPUT_MS).unref();
    await this.settle();
  }

  async #attach(use) {
    this.use = use;
    const { names } = await use("chat/session.js");
    this.#names = names;
    this.#components = await use("desk/components.js");
    this.#components.renderers.push(() => {
      for (const listener of this.#onRender) listener();
    });
    this.slowUnattendedRenders();
  }

  /** One process cannot render hundreds of pages after each event. It still handles each at once. */
  slowUnattendedRenders() {
    const { renderPace } = this.#components;
    const render = renderPace.request.bind(renderPace);
    let timer;
    renderPace.request = () => {
      if (this.#onRender.size > 0 || now() - this.#lastStepAt < ATTENDED_S) return render();
      if (timer) return;
      timer = setTimeout(() => {
        if (now() - lastStartAt < SETUP_GAP_S) return timer.refresh();
        timer = undefined;
        render();
      }, UNATTENDED_RENDER_MS);
    };
  }

  /** Wait for a row with its customer's name and this text; return the conversation and the time. */
  find(text) {
    const { roster } = this.#components;
    const hasText = (name) => roster.summary(name).newest?.msg.includes(text);
    return new Promise((resolve) => {
      const check = () => {
        const name = roster.names.find(hasText);
        if (!name || !this.#names.has(name)) return;
        this.#onRender.delete(check);
        resolve([name, now()]);
      };
      this.#onRender.add(check);
      check();
    });
  }

  open(conversation) {
    this.#lastStepAt = now();
    this.#components.navigation.choose(conversation, true);
  }

  getText(id) {
    return this.#document.getElementById(id).textContent;
  }

  /** Wait until an element has one of the texts, and return that. */
  async see(id, ...texts) {
    const find = () => texts.find((text) => this.getText(id).includes(text));
    await until(find);
    return find();
  }

  async click(id) {
    this.#lastStepAt = now();
    const button = this.#document.getElementById(id);
    await until(() => !button.hidden && !button.disabled && !button.hasAttribute("aria-disabled"));
    button.click();
  }

  fill(id, text) {
    this.#lastStepAt = now();
    const field = this.#document.getElementById(id);
    this.#sentBeforeFill = this.network.sent.length;
    field.focus();
    Object.assign(field, { value: text, selectionStart: text.length, selectionEnd: text.length });
    fire(field, "input", { inputType: "insertText", data: text });
  }

  /** Wait until the desk saves the draft that was just filled in. */
  async awaitDraft() {
    const { sent } = this.network;
    await until(() =>
      sent.slice(this.#sentBeforeFill).some((one) => one.startsWith("POST /api/drafts/")),
    );
  }

  /** Wait until the desk has stopped asking. */
  async settle() {
    const { network } = this;
    let count;
    do {
      count = network.pending > 0 ? -1 : network.sent.length;
      await sleep(QUIET_MS);
    } while (count !== network.sent.length);
  }

  /** Return when the page first passed the message with this text to its socket. */
  getSendTime(text) {
    return this.network.sendTimes.get(text);
  }

  listSent() {
    return this.network.sent;
  }

  count() {
    const { sent, receivedBytes, failures, connects } = this.network;
    const requests = sent.filter((one) => !one.startsWith("EVENT")).length;
    return { requests, bytes: receivedBytes, failures, connects };
  }
}
