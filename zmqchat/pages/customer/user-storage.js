/**
 * Decides whose chat a host page has stored, and which part of it the page's user can access.
 *
 * The widget and its frame both apply these rules, because each changes the stored values.
 * This file is part of widget.js too, so it has no syntax from after 2019.
 *
 * @typedef {{id: string, token: string}} User both are "" for an anonymous visitor
 * @typedef {Record<string, string>} Values
 * @typedef {{all: () => Values, put: (key: string, text: string) => void}} Store "" deletes a key
 * @typedef {"browser" | "tab"} Area
 */

import {
  ID_KEY,
  IDENTITY_KEY,
  OWNER_KEY,
  readAccount,
  SIGNED_IN_PREFIX,
  siteOf,
} from "./ownership.js";

const GUEST_PREFIX = "guest/"; // a guest's data, beside that of a user who may still return

/**
 * Read the account that a user's token names. Only nodes check its signature and expiry.
 * @param {User | null} user
 * @returns {string} such as "shop:42"; "" without a readable token
 */
export function accountOf(user) {
  if (!user) return "";
  try {
    const bytes = atob(user.token.split(".")[1].replace(/-/g, "+").replace(/_/g, "/"));
    const json = new TextDecoder().decode(Uint8Array.from(bytes, (byte) => byte.charCodeAt(0)));
    // Read integers as text: rounding would give neighbouring 64-bit ids the same account.
    const quote = (/** @type {string} */ text) => (/^-?\d+$/.test(text) ? `"${text}"` : text);
    const { iss, sub } = JSON.parse(json.replace(/"(?:[^"\\]|\\.)*"|[\d.eE+-]+/g, quote));
    return iss && sub ? `${iss}:${sub}` : "";
  } catch {
    return "";
  }
}

/** @param {Values} values */
function describeStored(values) {
  const account = readAccount(values[IDENTITY_KEY]);
  const owner = account.includes(":") ? account : values[OWNER_KEY] || "";
  const id = values[ID_KEY] || "";
  return { account, owner, id, isPersonal: Boolean(owner || id) };
}

/**
 * Whether the stored chat is this user's.
 * @param {Values} values
 * @param {User} user
 * @param {string} site the site that the widget shows
 */
export function belongsTo(values, user, site) {
  const stored = describeStored(values);
  const storedSite = siteOf(stored.owner || stored.account);
  const account = accountOf(user);
  if (account && stored.owner) return account === stored.owner;
  if (account && stored.account) return account === `${storedSite}:${stored.id}`;
  // Open mode always gets here, since it stores no accounts.
  if (!user.id) return !stored.isPersonal;
  const isOtherSite = site && storedSite && site.toLowerCase() !== storedSite.toLowerCase();
  return user.id === stored.id && !isOtherSite;
}

/** The part of a host page's storage that belongs to the page's user. */
export class UserStorage {
  /**
   * @param {Record<Area, Store>} stores
   * @param {Store} [fallback] where the browser's store keeps, in this tab, what it has no room for
   */
  constructor(stores, fallback) {
    this.stores = stores;
    this.tabStores = fallback ? [stores.tab, fallback] : [stores.tab];
    /** @type {User | null} */
    this.user = null;
    this.site = "";
    this.prefix = ""; // of the accessible keys
    this.hadOwner = false;
    /** @type {(site: string, kinds: import("./mark.js").Kind[]) => void} when the user changes */
    this.onLeft = () => {};
  }

  /**
   * Hand the storage to a user, and delete the data of any other.
   * @param {User | null} user null until the page says who is there: a stored user's data is then
   *   hidden, but not deleted
   * @param {string} site
   * @returns {boolean} whether a running chat must start again
   */
  claim(user, site) {
    // Other tabs cannot delete this tab's data when they change the user.
    const tabId = this.stores.tab.all()[ID_KEY];
    if (tabId && tabId !== this.stores.browser.all()[ID_KEY]) {
      for (const store of this.tabStores) for (const key in store.all()) store.put(key, "");
    }
    const stored = describeStored(this.stores.browser.all());
    const previous = accountOf(this.user);
    const prefix = !user && stored.isPersonal ? GUEST_PREFIX : "";
    // The previous user's identity may still be on its way.
    const isInterrupted = previous !== "" && previous !== accountOf(user) && !stored.owner;
    const hasMoved = prefix !== this.prefix;
    this.user = user;
    this.site = site;
    this.prefix = prefix;
    const hasDeleted = user !== null && this.takeOver(user);
    this.hadOwner = OWNER_KEY in this.stores.browser.all();
    return isInterrupted || hasMoved || hasDeleted;
  }

  /** Whether the claim still holds, which ends when another tab signs a user in or out. */
  isCurrent() {
    const values = this.stores.browser.all();
    const stored = describeStored(values);
    if (!this.user) return stored.isPersonal === this.hidesUser();
    if (this.hadOwner && !values[OWNER_KEY]) return false;
    this.hadOwner = OWNER_KEY in values;
    // A guest who registers in another tab does not interrupt a sign-in.
    if (!stored.isPersonal && !this.user.id) return true;
    return belongsTo(values, this.user, this.site);
  }

  /** Whether the data of a site's user is stored, but not accessible. */
  hidesUser() {
    return this.prefix !== "";
  }

  /**
   * @param {string} storedKey
   * @returns {string} the key as the chat knows it; "" if it is not accessible
   */
  toChatKey(storedKey) {
    const isAccessible = storedKey.startsWith(GUEST_PREFIX) === this.hidesUser();
    return isAccessible ? storedKey.slice(this.prefix.length) : "";
  }

  /** @param {Area} area */
  all(area) {
    /** @type {Values} */
    const values = {};
    for (const [key, text] of Object.entries(this.stores[area].all())) {
      if (this.toChatKey(key)) values[this.toChatKey(key)] = text;
    }
    return values;
  }

  /** @param {Area} area @param {string} key @param {string} text */
  put(area, key, text) {
    if (key === IDENTITY_KEY && text) this.markOwner();
    this.stores[area].put(this.prefix + key, text);
  }

  /** Delete the data of all users. */
  clear() {
    this.write("browser", OWNER_KEY, ""); // first, so that other tabs stop before they react
    this.remove("browser", () => true);
    this.remove("tab", () => true);
    this.claim(null, this.site);
  }

  /**
   * @private
   * @param {User} user
   * @returns {boolean} whether a chat was deleted
   */
  takeOver(user) {
    const values = this.stores.browser.all();
    const stored = describeStored(values);
    const isSignedIn = Boolean(user.id || accountOf(user));
    const hasChat = stored.isPersonal || stored.account !== "";
    const isReplaced = hasChat && !belongsTo(values, user, this.site);
    const guest = values[GUEST_PREFIX + IDENTITY_KEY];
    if (isReplaced) {
      // A sign-out keeps a guest, and a sign-in does not.
      this.onLeft(
        siteOf(stored.owner || stored.account),
        isSignedIn ? ["user", "guest"] : ["user"],
      );
      this.removeChat();
    }
    if (isReplaced || user.id) {
      this.write("browser", ID_KEY, user.id);
      this.write("tab", ID_KEY, user.id);
    }
    if (stored.account || stored.owner) this.markOwner();
    const wasGuest = !stored.owner && (!stored.id || stored.id === user.id);
    if (isReplaced && wasGuest) this.noteSignIn(values[IDENTITY_KEY]);
    if (isSignedIn) this.noteSignIn(guest);
    this.releaseGuest("browser", !isSignedIn);
    this.releaseGuest("tab", !isSignedIn);
    return isReplaced || Boolean(guest);
  }

  /** @private */
  removeChat() {
    const isOfChat = (/** @type {string} */ key) =>
      ![ID_KEY, GUEST_PREFIX, SIGNED_IN_PREFIX].some((prefix) => key.startsWith(prefix));
    this.write("browser", OWNER_KEY, ""); // first, as in `clear`
    this.remove("browser", isOfChat);
    this.remove("tab", isOfChat);
  }

  /**
   * Make the chat of a guest beside a hidden user the only one, or delete it.
   * @private
   * @param {Area} area
   * @param {boolean} continues
   */
  releaseGuest(area, continues) {
    for (const [key, text] of Object.entries(this.stores[area].all())) {
      if (!key.startsWith(GUEST_PREFIX)) continue;
      this.write(area, key, "");
      if (continues) this.write(area, key.slice(GUEST_PREFIX.length), text);
    }
  }

  /** @private @param {string} identity of a guest whose chat is now out of reach */
  noteSignIn(identity) {
    const guest = readAccount(identity);
    if (guest) this.write("browser", SIGNED_IN_PREFIX + guest, identity);
  }

  /** Store the token's account, so that a sign-out in another tab ends the claim. */
  markOwner() {
    const account = accountOf(this.user);
    if (!account) return;
    this.write("browser", OWNER_KEY, account);
    this.hadOwner = true;
  }

  /** @private @param {Area} area @param {(key: string) => boolean} matches */
  remove(area, matches) {
    const store = this.stores[area];
    for (const key of Object.keys(store.all()).filter(matches)) store.put(key, "");
  }

  /** @private @param {Area} area @param {string} key @param {string} text */
  write(area, key, text) {
    const store = this.stores[area];
    if ((store.all()[key] || "") !== text) store.put(key, text);
  }
}
