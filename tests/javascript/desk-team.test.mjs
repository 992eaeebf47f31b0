/** Three agents with two tabs each serve live chats, in simulated time. */

import assert from "node:assert/strict";
import { test } from "node:test";
import { AlertRule, BACKGROUND_DELAY_MS } from "../../zmqchat/pages/shell/alert-rule.js";
import { STAY_MS } from "../../zmqchat/pages/shell/unattended.js";
import { Browser, pass } from "./alerts.mjs";
import { makeHead, makeTab, STAFF } from "./desk-tab.mjs";

const GRACE_MS = 120_000; // as in chat/presence/availability.py
const TEAMS = { maya: ["sales"], tom: ["sales", "repairs"], lea: ["sales", "repairs"] };
const CUSTOMERS = { ann: "sales", bob: "sales", cat: "sales", dan: "repairs", eve: "repairs" };

class Agent {
  isAway = false;
  availableAt = -Infinity;
  browser = new Browser();
  tabs = [];

  constructor(user) {
    this.user = user;
  }

  get onlineTabs() {
    return this.tabs.filter((tab) => tab.isOnline);
  }

  get isAvailable() {
    return !this.isAway && this.onlineTabs.length > 0;
  }

  get isReserving() {
    return this.isAvailable || Date.now() - this.availableAt < GRACE_MS;
  }

  maySee({ team, assignee }) {
    return TEAMS[this.user].includes(team) || assignee === this.user;
  }
}

class Shop {
  agents = Object.keys(TEAMS).map((user) => new Agent(user));
  chats = new Map();
  connected = new Set();

  openTab(agent, storage) {
    const listOnline = () => [...this.connected];
    const directory = { isOtherTeam: (team, user = agent.user) => !TEAMS[user].includes(team) };
    const tab = makeTab(agent.user, { staff: STAFF, listOnline, directory }, storage);
    const never = () => false;
    const page = { isWorking: never, isPaused: never };
    tab.rule = new AlertRule({ ...page, ...agent.browser.outputs });
    return tab;
  }

  async connect(tab) {
    tab.isOnline = true;
    tab.rule.connected(Date.now());
    await tab.connect();
  }

  setConnected(name, isConnected) {
    if (isConnected === this.connected.has(name)) return;
    if (isConnected) this.connected.add(name);
    else this.connected.delete(name);
    const change = isConnected ? { opened: [name] } : { closed: [name] };
    for (const tab of this.agents.flatMap((agent) => agent.onlineTabs)) tab.onPresence(change);
  }

  write(name, author) {
    const old = this.chats.get(name) ?? { seq: 0, team: CUSTOMERS[name], assignee: null };
    const now = new Date().toISOString();
    const change = author
      ? {
          waitingSince: null,
          answerer: author,
          assignee: old.assignee ?? (author === "bot" ? null : author),
        }
      : { waitingSince: old.waitingSince ?? now, status: "open" };
    this.chats.set(name, { ...old, ...change, seq: old.seq + 1, time: Date.now(), author });
  }

  /** Send every connected tab the current state, and let it render. */
  async publish() {
    const list = (has) => this.agents.filter(has).map(({ user }) => user);
    const here = list((agent) => agent.isAvailable);
    const gone = list((agent) => agent.isReserving && !agent.isAvailable);
    for (const agent of this.agents) {
      if (agent.isAvailable) agent.availableAt = Date.now();
      for (const tab of agent.onlineTabs) {
        await tab.team.onTeamEvent(here, gone);
        for (const [name, chat] of this.chats) {
          if (agent.maySee(chat)) tab.roster.onRow(makeHead(name, chat));
          else tab.roster.hide(name);
        }
        tab.running.update(Date.now(), null);
        tab.rule.update(tab.queue.findNeeds(agent.isAway));
      }
    }
  }

  /** Who has the customer, and would not want a colleague's desk to sound for him. */
  findOwner({ assignee, waitingSince, author, team }) {
    if (!waitingSince && (assignee ?? author) === "bot") return "bot";
    const isReserving = (user) => this.agents.some((one) => one.user === user && one.isReserving);
    return [assignee, !waitingSince && TEAMS[author]?.includes(team) && author].find(isReserving);
  }
}

function makeSteps(shop, pick) {
  const agent = () => pick(shop.agents);
  const customer = () => pick(Object.keys(CUSTOMERS));
  const onChat = (act) => () => {
    const [who, name] = [agent(), customer()];
    const chat = shop.chats.get(name);
    if (chat?.status === "open" && who.onlineTabs.length > 0 && who.maySee(chat))
      act(chat, name, who);
  };
  const write = () => {
    const name = customer();
    shop.setConnected(name, true);
    shop.write(name, null);
  };
  const answer = onChat((_, name, who) => shop.write(name, who.user));
  const comeBack = async () => {
    const who = agent();
    if (who.tabs.length === 0) who.tabs = [shop.openTab(who), shop.openTab(who)];
    who.isAway = false;
    for (const tab of who.tabs) if (!tab.isOnline) await shop.connect(tab);
  };
  return [
    ...[write, write, answer, answer, answer, answer, comeBack, comeBack, comeBack],
    () => shop.setConnected(customer(), pick([true, false])),
    onChat((_, name) => shop.write(name, "bot")),
    onChat((chat) => Object.assign(chat, { status: "done", waitingSince: null })),
    onChat((chat) => Object.assign(chat, { assignee: agent().user })), // a handover
    onChat((chat) => Object.assign(chat, { assignee: null })),
    () => Object.assign(agent(), { isAway: true }), // a break
    () => Object.assign(agent(), { tabs: [] }), // a sign-out
    () => agent().tabs.map((tab) => Object.assign(tab, { isOnline: false })), // a closed laptop
    () => Object.assign(pick(agent().tabs) ?? {}, { isOnline: false }), // a gap
    async () => {
      const who = agent();
      if (!who.tabs[0]?.isOnline) return;
      who.tabs[0] = shop.openTab(who, who.tabs[0].storage); // a reload
      await shop.connect(who.tabs[0]);
    },
  ];
}

function checkSight(shop, counts) {
  for (const [name, chat] of shop.chats) {
    const isRunning = chat.status === "open" && shop.connected.has(name);
    const able = shop.agents.filter((agent) => agent.isAvailable && agent.maySee(chat));
    const isBots = !chat.waitingSince && !chat.assignee && chat.author === "bot";
    const isOld = !chat.waitingSince && Date.now() - chat.time >= STAY_MS;
    const shows = (tab) => [...tab.running.all, ...tab.queue.waiting].includes(name);
    const watchers = able.filter((agent) => agent.onlineTabs.every(shows));
    if (isBots) assert.deepEqual(watchers, [], `${name} is with a bot`);
    if (!isRunning || able.length === 0 || isBots || isOld) continue;
    assert.ok(watchers.length > 0, `nobody sees ${name}: ${JSON.stringify(chat)}`);
    if (!chat.waitingSince && !shop.findOwner(chat)) counts.unattended += 1;
  }
}

/** @param {Set<string>} heard by whom and for whom, during this step */
function checkAlerts(shop, heard, counts) {
  for (const agent of shop.agents) {
    // Alerts of one moment are one sound, and their notifications replace each other.
    const alerts = new Map(agent.browser.alerts.splice(0).map((one) => [one.conversation, one]));
    for (const { conversation, reason } of alerts.values()) {
      const chat = shop.chats.get(conversation);
      const key = `${agent.user} for ${conversation}`;
      const details = `${key} (${reason}): ${JSON.stringify(chat)}`;
      assert.ok(chat.status === "open" && agent.maySee(chat), details);
      assert.equal(shop.findOwner(chat) ?? agent.user, agent.user, details);
      assert.ok(chat.waitingSince || (!shop.findOwner(chat) && !agent.isAway), details);
      assert.ok(!heard.has(key), `twice: ${details}`);
      heard.add(key);
      counts[reason === "unattended" ? "takeovers" : "questions"] += 1;
    }
  }
}

function listOwedAlerts(shop) {
  const isStandIn = ({ answerer, assignee }, other) =>
    other !== assignee &&
    shop.agents.some(({ user, isReserving }) => user === answerer && user !== other && isReserving);
  const asked = [...shop.chats].filter(([, { author, time }]) => !author && time === Date.now());
  return asked.flatMap(([name, chat]) =>
    shop.agents
      .filter((agent) => agent.onlineTabs.length > 0 && agent.maySee(chat))
      .filter(({ user }) => (shop.findOwner(chat) ?? user) === user)
      .filter(({ user }) => !chat.assignee || !isStandIn(chat, user))
      .map(({ user }) => `${user} for ${name}`),
  );
}

for (const seed of [1, 2, 3, 4, 5, 6]) {
  test(`every running chat is in sight, and each sound has a reason (seed ${seed})`, async (t) => {
    t.mock.timers.enable({ apis: ["setTimeout", "Date"], now: Date.parse("2027-01-04") });
    let state = seed * 7919;
    const pick = (items) => {
      state = (state * 48271) % 2147483647;
      return items[state % items.length];
    };
    const shop = new Shop();
    const steps = makeSteps(shop, pick);
    const counts = { unattended: 0, takeovers: 0, questions: 0 };
    for (let step = 0; step < 300; step += 1) {
      await pick(steps)();
      const [owed, heard] = [listOwedAlerts(shop), new Set()];
      for (const pauseMs of [0, GRACE_MS]) {
        await pass(t, pauseMs);
        await shop.publish();
        await pass(t, BACKGROUND_DELAY_MS);
        checkAlerts(shop, heard, counts);
      }
      for (const key of owed) assert.ok(heard.has(key), `no sound at ${key}`);
      checkSight(shop, counts);
    }
    assert.ok(Math.min(...Object.values(counts)) > 0, JSON.stringify(counts));
  });
}
