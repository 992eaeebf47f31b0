import assert from "node:assert/strict";
import { beforeEach, mock, test } from "node:test";

import { SafeStorage } from "../../zmqchat/pages/client/safe-storage.js";
import { BrowserCustomer } from "../../zmqchat/pages/customer/browser-customer.js";
import { openMarks } from "../../zmqchat/pages/customer/mark.js";

const HOUR = 3600 * 1000;
const KEY = "zmqchat-identity";
const [ANN, BOB, USER] = ["v-a@shop", "v-b@shop", "shop:42"];

beforeEach(() => {
  mock.timers.reset();
  mock.timers.enable({ apis: ["Date"], now: 1e12 });
});

const makeArea = () => new SafeStorage(() => null);
const identityOf = (user) => ({
  token: user,
  user,
  displayName: "Name",
  expiresAt: Date.now() + (user.includes(":") ? 12 : 365 * 24) * HOUR,
});

/** A `document` that accepts cookies only for these domains. */
function makeJar(...domains) {
  const values = new Map();
  return {
    values,
    get cookie() {
      return [...values].map(([name, { value }]) => `${name}=${value}`).join("; ");
    },
    set cookie(text) {
      const [, name, value, domain] = /^(.+?)=(.*?);domain=(.+?);/.exec(text);
      if (domains.includes(domain)) values.set(name, { value, domain });
    },
  };
}

class Browser {
  jar = makeJar("shop.example", "chat.shop.example");
  marks = openMarks(this.jar, "mark-", "chat.shop.example", ["https://chat.shop.example"]);
  cookies = new Map();
  storage = { widget: makeArea(), page: makeArea() };
  written = new Set(); // who has messages
  cleared = [];

  /** Return a page before it has started. */
  load(where, { tab = makeArea(), site = "shop", ...place } = {}) {
    const cookie = {
      find: async (site) => this.cookies.get(site) ?? null,
      share: async ({ site, user }, label) =>
        this.cookies.set(site, { ...identityOf(user), label }),
    };
    const label = this.cookies.get(site)?.label ?? "";
    const loadedAt = Date.now();
    const getPlace = () => ({
      site,
      label,
      loadedAt,
      isWidget: where === "widget",
      canShare: true,
      ...place,
    });
    return new BrowserCustomer({
      browser: this.storage[where],
      tab,
      marks: this.marks,
      cookie,
      getPlace,
    });
  }

  /** Start a page as the chat does, and return whom it shows; `newcomer` if it finds nobody. */
  async open(where, newcomer, options) {
    mock.timers.tick(1000);
    const page = this.load(where, options);
    page.dropEnded((user) => this.cleared.push(user));
    const keepsCookie = await page.join(async ({ user }) => !this.written.has(user));
    if (!page.current && newcomer) page.store(identityOf(newcomer));
    if (!keepsCookie) await page.share();
    return page.current?.user;
  }

  async write(where, user, options) {
    assert.equal(await this.open(where, user, options), user);
    this.written.add(user);
  }

  async followLink(user, remembers = false) {
    const tab = makeArea();
    const page = this.load("page", { tab });
    const own = await page.findOwn(
      user,
      async () => true,
      async ({ user }) => this.written.has(user),
      async () => null,
    );
    const hasMessages = own !== null && own.user !== user && this.written.has(own.user);
    page.openLink(identityOf(user), { own, hasMessages, remembers });
    this.written.add(user);
    assert.equal(await this.open("page", "", { tab }), user);
    return { tab };
  }

  shutdown() {
    mock.timers.tick(1000);
    this.marks.write("shop", ["user", "guest"]);
    this.storage.widget = makeArea();
  }

  /** Store an identity that has only a renewal time, and no origin. */
  storeBare(area, user) {
    area.set(
      KEY,
      JSON.stringify({ token: user, user, displayName: "Name", renewAt: Date.now() + 720 * HOUR }),
    );
    this.written.add(user);
  }
}

for (const [first, second] of [
  ["widget", "page"],
  ["page", "widget"],
]) {
  test(`a guest of the ${first} continues in the ${second}, until she leaves there`, async () => {
    const browser = new Browser();
    await browser.write(first, ANN);
    assert.equal(await browser.open(second, BOB), ANN);
    const page = browser.load(second);
    page.leave(page.current);
    page.drop();
    await browser.write(second, BOB); // the next person comes before the other place has noticed
    assert.equal(await browser.open(first), BOB);
    assert.deepEqual(browser.cleared, [ANN]);
  });

  test(`an empty guest of the ${second} gives way`, async () => {
    const browser = new Browser();
    browser.storeBare(browser.storage[first], ANN);
    await browser.open(second, BOB);
    assert.equal(await browser.open(first), ANN);
    assert.equal(await browser.open(second), ANN);
  });
}

test("two stored conversations both stay, and leaving ends both", async () => {
  const browser = new Browser();
  browser.storeBare(browser.storage.widget, ANN);
  browser.storeBare(browser.storage.page, "v-b");
  for (const _ of [1, 2]) {
    assert.deepEqual([await browser.open("widget"), await browser.open("page")], [ANN, "v-b"]);
  }
  browser.shutdown();
  assert.deepEqual(
    [await browser.open("page"), await browser.open("widget")],
    [undefined, undefined],
  );
});

test("an identity without an origin that is newer than the last leaving stays", async () => {
  const browser = new Browser();
  browser.shutdown();
  mock.timers.tick(1);
  browser.storeBare(browser.storage.page, ANN);
  assert.equal(await browser.open("page"), ANN);
});

test("a missing mark ends no guest, and revives none from the node's cookie", async () => {
  const browser = new Browser();
  await browser.write("widget", ANN);
  browser.shutdown();
  browser.jar.values.clear();
  mock.timers.tick(1);
  browser.marks.write("shop");
  await browser.write("page", BOB);
  await browser.open("widget");
  browser.jar.values.clear();
  assert.deepEqual([await browser.open("widget"), await browser.open("page")], [BOB, BOB]);
});

test("neither a renewal nor a clock that was set back undoes a leaving", async () => {
  const browser = new Browser();
  browser.shutdown();
  await browser.write("page", ANN);
  mock.timers.setTime(Date.now() - HOUR);
  browser.shutdown();
  browser.load("page").store(identityOf(ANN));
  assert.equal(await browser.open("page"), undefined);
});

test("without cookies, or under a widget that writes no mark, each place has its own guest", async () => {
  const [blocked, cached] = [new Browser(), new Browser()];
  blocked.marks = openMarks(makeJar(), "mark-", "shop.example", ["https://shop.example"]);
  for (const [browser, options] of [[blocked], [cached, { canShare: false }]]) {
    await browser.write("widget", ANN, options);
    await browser.write("page", BOB);
    assert.deepEqual(
      [await browser.open("widget", "", options), await browser.open("page")],
      [ANN, BOB],
    );
  }
  assert.equal(blocked.cookies.size, 0);
  cached.storage.widget = makeArea();
  assert.equal(await cached.open("widget", "", { canShare: false }), undefined);
});

for (const user of [USER, ANN]) {
  test(`the named user ${user} reaches the full page only with the cookie, and no guest's widget`, async () => {
    const browser = new Browser();
    await browser.open("page", BOB);
    await browser.write("widget", user, { namesUser: true });
    browser.storage.widget = makeArea();
    await browser.write("widget", "v-c@shop");
    const options = { tab: makeArea() };
    assert.equal(await browser.open("page", "", options), user);
    browser.cookies.clear(); // the browser's session has ended
    assert.equal(await browser.open("page", "", options), undefined);
  });
}

test("a sign-in ends a guest of the full page, and notifies the desk", async () => {
  const browser = new Browser();
  await browser.write("page", BOB);
  await browser.write("widget", USER, { namesUser: true });
  assert.equal(JSON.parse(browser.storage.widget.get(`signed-in/${BOB}`)).token, BOB);
  assert.equal(await browser.open("page"), USER);
  browser.marks.write("shop", ["user"]);
  assert.equal(await browser.open("page"), undefined);
});

test("a guest stays beside a user who was stored before, also after her sign-out", async () => {
  const browser = new Browser();
  browser.storeBare(browser.storage.widget, USER);
  await browser.write("page", BOB);
  await browser.write("widget", USER, { namesUser: true });
  assert.equal(await browser.open("page"), BOB);
  assert.equal(browser.marks.read("shop").named, 1);
  browser.marks.write("shop", ["user"]);
  assert.equal(browser.marks.read("shop").named, 0);
  assert.equal(await browser.open("page"), BOB);
});

test("a widget's page can neither take nor plant the guest of another site", async () => {
  for (const victim of [ANN, ""]) {
    const browser = new Browser();
    if (victim) await browser.write("page", victim);
    const origin = { renewAt: 2e12, site: "shop", kind: "guest", left: 0, storedAt: Date.now() };
    browser.storage.widget.set(KEY, JSON.stringify({ ...identityOf(BOB), ...origin }));
    assert.equal(await browser.open("widget", "", { site: "blog" }), BOB);
    assert.equal(await browser.open("page"), victim || undefined);
  }
});

test("a link sees the widget's customer behind an empty visitor of the full page", async () => {
  const browser = new Browser();
  browser.storeBare(browser.storage.page, "v-empty@shop");
  browser.written.clear();
  await browser.write("widget", ANN);
  const { tab } = await browser.followLink(BOB);
  assert.equal(JSON.parse(tab.get(KEY)).role, "stranger");
});

test("sites stay separate, also for a visitor who had none", async () => {
  const browser = new Browser();
  browser.storeBare(browser.storage.page, "v-a");
  assert.equal(await browser.open("page"), "v-a");
  await browser.write("page", "v-c@club", { site: "club" });
  assert.equal(await browser.open("page"), "v-a");
  browser.shutdown();
  assert.equal(await browser.open("page"), undefined);
  assert.equal(await browser.open("page", "", { site: "club" }), "v-c@club");
});

test("a link's tab ends after 12 hours, even if renewed, or when its browser is left", async () => {
  const browser = new Browser();
  const first = await browser.followLink(ANN);
  mock.timers.tick(11 * HOUR);
  browser.load("page", first).store(identityOf(ANN));
  assert.equal(await browser.open("page", "", first), ANN);
  assert.equal(await browser.open("widget"), undefined);
  mock.timers.tick(HOUR);
  assert.equal(await browser.open("page", "", first), undefined);
  const second = await browser.followLink(ANN);
  browser.shutdown();
  assert.equal(await browser.open("page", "", second), undefined);
});

test("a stranger's link and the browser's customer do not end each other", async () => {
  const browser = new Browser();
  await browser.write("widget", ANN);
  const options = await browser.followLink(BOB);
  const tab = browser.load("page", options);
  tab.leave(tab.current);
  assert.equal(await browser.open("widget"), ANN);
  browser.shutdown();
  assert.equal(await browser.open("page", "", options), BOB);
});

test("her own link needs no tab, and a remembered one replaces her in the widget", async () => {
  const browser = new Browser();
  await browser.write("widget", ANN);
  assert.equal((await browser.followLink(ANN)).tab.get(KEY), "");
  await browser.followLink(BOB, true);
  assert.equal(await browser.open("widget"), BOB);
});

test("an open place follows a remembered link once, unless it has messages", async () => {
  for (const hasWritten of [false, true]) {
    const browser = new Browser();
    await browser.open("widget", ANN);
    const widget = browser.load("widget");
    const canLeave = mock.fn(async () => !hasWritten);
    await widget.follow(canLeave);
    await browser.followLink(BOB, true);
    for (const _ of [1, 2]) await widget.follow(canLeave);
    assert.deepEqual([widget.current.user, canLeave.mock.callCount()], [hasWritten ? ANN : BOB, 1]);
  }
});

for (const [page, node, accepted, expected] of [
  ["www.shop.co.uk", "chat.shop.co.uk", ["shop.co.uk", "www.shop.co.uk"], "shop.co.uk"],
  ["chat.shop.example", "chat.shop.example", ["shop.example", "chat.shop.example"], "shop.example"],
  ["192.0.2.7", "192.0.2.7", ["192.0.2.7"], "192.0.2.7"],
  ["shop.github.io", "chat.github.io", ["shop.github.io"], undefined],
  ["www.shop.example", "chat.myshop.example", ["shop.example"], undefined],
]) {
  test(`the mark of ${page} and ${node} belongs to ${expected ?? "no domain"}`, () => {
    const jar = makeJar(...accepted);
    openMarks(jar, "mark-", page, [`https://${node}:8443`]).write("Shop");
    assert.equal(jar.values.get("mark-shop")?.domain, expected);
  });
}

test("denied cookies and a damaged mark count as a missing one", () => {
  const denied = new Proxy({}, { get: assert.fail, set: assert.fail });
  for (const jar of [denied, Object.freeze({ cookie: "mark-shop=5-x" })]) {
    const marks = openMarks(jar, "mark-", "shop.example", ["https://shop.example"]);
    marks.write("shop", ["guest"]);
    assert.equal(marks.read("shop"), null);
  }
});
