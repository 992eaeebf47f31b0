/** Runs a part of a storm's people. Input and output are those of ../desks/main.mjs. */

import { monitorEventLoopDelay } from "node:perf_hooks";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { begin, count, finish, now, records } from "./records.mjs";
import { loadShift } from "./shift.mjs";
import { WatchedDesk } from "./watched-desk.mjs";
import { loadSite, Widget } from "./widget.mjs";

const READING_MS = 15_000; // on a page with a closed widget
const PATIENCE_MS = 30_000; // of a visitor who wants to ask
const TICK_MS = 20;
const VIEWS_AT_ONCE = 8; // while measuring the capacity
const QUESTION = "Where is my order?";

const desks = new Map();
const widgets = new Map(); // by their agent
const chats = [];
const waiting = []; // agents whose customers browse on while they await an answer
const returning = []; // signed-in customers between two pages
const lag = monitorEventLoopDelay({ resolution: TICK_MS });
let site;
let pages; // one for each team
let ticker;
let textCount = 0;
let viewCount = 0;

function send(kind, sender, receiver) {
  const text = `About order ${textCount++}, thanks`;
  const record = begin(kind, { connected: sender.isOnline && receiver.isOnline });
  receiver.incoming.set(text, record);
  sender.write(text, record);
  return record;
}

function leaveAfter(delayMs, widget, record) {
  setTimeout(() => {
    widget.leave();
    record.left = true;
  }, delayMs);
}

/** Every second view is the first of its visit. */
async function viewPage(mayWait) {
  const known = viewCount++ % 2 ? returning.shift() : undefined;
  if (known) returning.push(known);
  const widget = new Widget(site, { name: `user${viewCount}`, page: pages[0], mayWait, ...known });
  const record = begin("view");
  leaveAfter(READING_MS, widget, record);
  await widget.start();
  finish(record);
  if (!known) returning.push({ name: widget.name, identity: widget.identity });
  await widget.reported;
  return widget;
}

const arrivals = {
  views: () => viewPage(true),

  messages(number) {
    const index = number % chats.length;
    const people = [desks.get(chats[index]), widgets.get(chats[index])];
    const isQuestion = (index + Math.floor(number / chats.length)) % 2;
    send("message", ...(isQuestion ? people.reverse() : people));
  },

  async guests(number) {
    const widget = new Widget(site, { isOpen: true, page: pages[number % pages.length] });
    const record = begin("new_chat");
    leaveAfter(PATIENCE_MS, widget, record);
    await widget.start();
    await widget.write(QUESTION);
    finish(record);
  },

  /** The worst moment for an answer: the customer has just gone to another page. */
  async answers() {
    const agent = waiting.shift();
    if (!agent) return;
    const { name, identity, page } = widgets.get(agent);
    const widget = new Widget(site, { name, identity, page });
    widgets.get(agent).leave();
    widgets.set(agent, widget);
    const record = send("awaited_answer", desks.get(agent), widget);
    await widget.start();
    while (!record.end) await sleep(TICK_MS);
    await widget.write(QUESTION);
    waiting.push(agent);
  },
};

const methods = {
  async prepare(options) {
    site = await loadSite(options);
    pages = options.pages;
    lag.enable();
  },

  /** Without an agent, the widget stays closed. */
  async addWidget(name, page, agent) {
    const widget = new Widget(site, { name, page, isOpen: Boolean(agent) });
    await widget.start({ skipsFiles: true });
    await widget.reported;
    if (!agent) return;
    widgets.set(agent, widget);
    await widget.write(QUESTION);
  },

  async addDesk(agent, cookie, conversation) {
    const desk = new WatchedDesk();
    desks.set(agent, desk);
    await desk.start(site.origin, agent, cookie);
    desk.page.open(conversation);
    await desk.page.see("log", QUESTION);
    await desk.page.settle();
  },

  /** Return the number of conversations that each desk has received. */
  async workShift(teamByAgent) {
    const counts = [];
    for (const [agent, desk] of desks) {
      const events = await loadShift(teamByAgent[agent], desk.page.network.globals.fetch);
      do await sleep(TICK_MS);
      while (!desk.isOnline);
      desk.receive(events);
      counts.push(events.length);
    }
    return counts;
  },

  setRoles(chatting, answering) {
    chats.push(...chatting);
    waiting.push(...answering);
  },

  async settle() {
    await Promise.all([...desks.values()].map(({ page }) => page.settle()));
  },

  /** Return the page views per second that get online if each waits for its turn. */
  async measureCapacity(seconds) {
    const [startedAt, before] = [now(), viewCount];
    const work = async () => {
      while (now() < startedAt + seconds) (await viewPage(false)).leave();
    };
    await Promise.all(Array.from({ length: VIEWS_AT_ONCE }, work));
    return (viewCount - before) / (now() - startedAt);
  },

  /** Arrivals per second, by kind. People arrive whether or not the earlier ones were served. */
  setRates(rates) {
    const startedAt = now();
    const counts = {};
    clearInterval(ticker);
    ticker = setInterval(() => {
      for (const [kind, rate] of Object.entries(rates)) {
        counts[kind] ??= 0;
        while (counts[kind] + 0.5 < rate * (now() - startedAt)) arrivals[kind](counts[kind]++);
      }
    }, TICK_MS);
  },

  /** Later arrivals do not count, since some are always under way. */
  listUnfinished(arrivedBy) {
    const counts = ({ kind, at }) => at <= arrivedBy || kind === "offline" || kind === "catch_up";
    return records.filter((one) => !one.end && !one.left && counts(one));
  },

  reset() {
    records.length = 0;
    lag.reset();
  },

  listRecords: () => [...records, { kind: "lag", at: now() - lag.max / 1e9, end: now() }],
};

function exit(error) {
  console.error(error.stack);
  process.exit(1);
}

async function handle(line) {
  const [id, , method, values] = JSON.parse(line);
  console.log(JSON.stringify([id, await methods[method](...values)]));
}

// As in a browser, an error in a page stops nothing else.
const seenErrors = new Set();
process.on("uncaughtException", (error) => {
  count("script_error");
  if (!seenErrors.has(error.stack)) console.error(error.stack);
  seenErrors.add(error.stack);
});
const input = createInterface({ input: process.stdin });
input.on("line", (line) => handle(line).catch(exit));
input.on("close", () => process.exit(0));
