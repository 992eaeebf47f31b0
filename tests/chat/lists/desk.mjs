/**
 * The desk's list modules without a browser. Each line of stdin is an event or a command, and each
 * line of stdout an event to send or a report. Requests go to the real node.
 */

import { createInterface } from "node:readline";

import { KEY } from "../../../zmqchat/pages/client/protocol.js";
import { Inbox } from "../../../zmqchat/pages/desk/state/inbox.js";
import { ListFeed, ROW_WAIT_MS } from "../../../zmqchat/pages/desk/state/list-feed.js";
import { Roster } from "../../../zmqchat/pages/desk/state/roster.js";
import { requestStarted } from "../../../zmqchat/pages/desk/state/signals.js";

const [url, headers] = JSON.parse(process.argv[2]);
const print = (value) => console.log(JSON.stringify(value));
const timers = [];
const startTimer = setTimeout;
globalThis.setTimeout = (run, ms, ...rest) =>
  ms === ROW_WAIT_MS ? timers.push(run) : startTimer(run, ms, ...rest);

let requestCount = 0;
const api = {
  async request({ path, query = {} }) {
    requestCount += 1;
    const given = Object.entries(query).filter(([, value]) => value !== undefined);
    return (await fetch(`${url}${path}&${new URLSearchParams(given)}`, { headers })).json();
  },
  async conversations(_before, _limit, _list, _label, only) {
    const names = new URLSearchParams(only.map((name) => ["only", name]));
    const page = await this.request({ path: `/api/conversations?${names}` });
    return { ...page, heads: page.data };
  },
};
const names = { update() {}, forget() {}, has: () => false };
const online = new Map();
const roster = new Roster();
const inbox = new Inbox(api, roster, names, () => feed.follow(online, false));
const feed = new ListFeed(inbox, roster, names, print);
const loads = [];
requestStarted.subscribe((load) => void loads.push(load));

const handlers = {
  [KEY.WELCOME]() {
    feed.connected();
    loads.push(inbox.reload());
  },
  [KEY.MESSAGE](data) {
    roster.onMessage(data);
    feed.expect(data.conversation);
  },
  [KEY.CASE](data) {
    roster.unhide(data.conversation);
    roster.onCaseChange(data);
    feed.expect(data.conversation);
  },
  [KEY.HIDDEN]: ({ conversation }) =>
    conversation ? roster.hide(conversation) : loads.push(inbox.reload()),
  [KEY.ERASED]: ({ conversation }) =>
    conversation ? roster.forget(conversation) : loads.push(inbox.reload(true)),
  [KEY.LISTS]: (data) => feed.onEvent(data),
  async report(queries) {
    for (const run of timers.splice(0)) run();
    await Promise.all(loads.splice(0));
    const rows = roster.names.map((name) => {
      const { newest, case: state } = roster.summary(name);
      return [name, [newest?.msg, roster.unreadCount(name), state]];
    });
    const counts = queries.map((query) => inbox.counts.get(query));
    print({ rows: Object.fromEntries(rows), counts, requestCount });
  },
};

for await (const line of createInterface({ input: process.stdin })) {
  const { key, data } = JSON.parse(line);
  handlers[key]?.(data);
}
