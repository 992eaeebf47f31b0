/**
 * Decides who this browser's customer of a site is, in the widget, the full page and a link's tab.
 *
 * Each of these places stores its own copy of the identity, so it loses nothing without cookies.
 * Two cookies connect the places, if chat and shop are one site:
 *
 * - A node's HttpOnly cookie passes an identity on. Its *label* says under which mark it was shared,
 *   and it counts only while that mark is unchanged.
 * - The mark (see mark.js) ends the copies from before the last leaving. A missing one ends no guest.
 *
 * The full page has a site's user only for its tab, and takes her from the cookie on each load.
 *
 * @typedef {import("../client/protocol.js").Identity} Identity
 * @typedef {import("./mark.js").Kind} Kind
 * @typedef {Pick<import("../client/safe-storage.js").SafeStorage, "get" | "set">} Area
 * @typedef {Identity & {label: string}} SharedIdentity
 *
 * @typedef {"shared" | "own" | "link" | "stranger"} TabRole the user from the cookie; or from a
 *   link, in a browser whose customer is the same person, has no messages, or is another person
 *
 * @typedef {object} Origin how an identity came to this place; renewals keep it
 * @property {string} site
 * @property {Kind} kind
 * @property {number} left the last leaving before it came, as in the mark
 * @property {number} storedAt
 * @property {TabRole} [role] only in a tab's storage
 *
 * @typedef {Pick<Identity, "token" | "user" | "displayName"> & {renewAt: number} & Origin} StoredIdentity
 *
 * @typedef {object} Place
 * @property {string} site "" if the page names none
 * @property {boolean} isWidget
 * @property {boolean} namesUser whether the widget's page has said that a user is signed in
 * @property {boolean} canShare false under a cached widget.js whose sign-out writes no mark
 * @property {string} label of the node's cookie when the page loaded
 * @property {number} loadedAt when the page was requested
 */

import { IDENTITY_KEY, SIGNED_IN_PREFIX, siteOf } from "./ownership.js";
import { SITE_SEPARATOR } from "./site-identity.js";

const DROPPED_KEY = "zmqchat-identity-dropped"; // the last guest, whom no cookie must restore
const HOUR_MS = 3600 * 1000;
const TAB_LIFETIME_MS = 12 * HOUR_MS; // browsers restore tabs with their storage
const GUEST_RENEWAL_MS = 30 * 24 * HOUR_MS;
const USER_RENEWAL_MS = 6 * HOUR_MS;

export class BrowserCustomer {
  #browser;
  #tab;
  #marks;
  #cookie;
  #getPlace;
  #seenShare = 0; // the last `shared` of the mark that this page has followed or written

  /**
   * @param {object} parts
   * @param {Area} parts.browser
   * @param {Area} parts.tab
   * @param {import("./mark.js").Marks} parts.marks
   * @param {{find: (site: string) => Promise<SharedIdentity | null>,
   *   share: (identity: StoredIdentity, label: string) => Promise<void>}} parts.cookie the node's
   * @param {() => Place} parts.getPlace
   */
  constructor({ browser, tab, marks, cookie, getPlace }) {
    this.#browser = browser;
    this.#tab = tab;
    this.#marks = marks;
    this.#cookie = cookie;
    this.#getPlace = getPlace;
  }

  /** The identity that this place shows. */
  get current() {
    return this.#read(this.#tab, IDENTITY_KEY) ?? this.lasting;
  }

  /** The identity that outlasts the tab. */
  get lasting() {
    return this.#read(this.#browser, this.#key);
  }

  /** Whether this is the full page, with the identity that its backup cookie holds. */
  get hasBackup() {
    return !this.#getPlace().isWidget && !this.#tab.get(IDENTITY_KEY) && this.#key === IDENTITY_KEY;
  }

  /** Whether the backup cookie's guest may have left. That cookie has no label to tell. */
  get distrustsBackup() {
    return (
      this.#browser.get(DROPPED_KEY) !== "" ||
      Boolean(this.#marks.read(this.#getPlace().site)?.guest)
    );
  }

  /** The chat's origin serves all sites. The first one has the plain key. */
  get #key() {
    const { site, isWidget } = this.#getPlace();
    if (isWidget || !site) return IDENTITY_KEY;
    const key = `${IDENTITY_KEY}/${site}`;
    const first = parse(this.#browser.get(IDENTITY_KEY));
    const isTaken = first !== null && !["", site].includes(first.site || siteOf(first.user));
    return isTaken || this.#browser.get(key) ? key : IDENTITY_KEY;
  }

  /**
   * Store a new or renewed identity where the current one is.
   * @param {Identity} identity
   */
  store(identity) {
    const { current } = this;
    const origin = current?.user === identity.user ? current : this.#makeOrigin(identity.user);
    return this.#write(identity, origin);
  }

  /** Remove the current identity from this place only. */
  drop() {
    if (this.#tab.get(IDENTITY_KEY)) return this.#tab.set(IDENTITY_KEY, "");
    if (!this.#getPlace().isWidget) this.#browser.set(DROPPED_KEY, this.lasting?.user ?? "yes");
    this.#browser.set(this.#key, "");
  }

  /**
   * End an identity in all places. That of a link may not be the browser's, which then stays.
   * @param {StoredIdentity} identity
   */
  leave({ site, kind, role }) {
    if (role !== "link" && role !== "stranger") this.#marks.write(site, [kind]);
  }

  /** @param {StoredIdentity} identity */
  hasEnded({ site, kind, left, storedAt, role }) {
    // The device's clock may have been set back.
    if (role && Math.abs(Date.now() - storedAt) >= TAB_LIFETIME_MS) return true;
    return role !== "stranger" && (this.#marks.read(site)?.[kind] ?? 0) > left;
  }

  /**
   * Remove the identities that have ended. A page must do this before it shows anything.
   * @param {(user: string) => void} clearData deletes the current customer's drafts and the like
   */
  dropEnded(clearData) {
    for (let one = this.current; one; one = this.current) {
      if (this.hasEnded(one)) clearData(one.user);
      else if (one.role !== "shared") return;
      this.drop();
    }
  }

  /**
   * Take the identity that another place has shared, unless this place would lose a conversation.
   * @param {(guest: StoredIdentity, keepsHistory: boolean) => Promise<boolean>} canLeave
   * @param {boolean} [hasCookieChanged] since the page loaded
   * @returns {Promise<boolean>} whether the cookie must stay as it is
   */
  async join(canLeave, hasCookieChanged) {
    const own = this.current;
    const { isWidget, namesUser, label } = this.#getPlace();
    if (namesUser && !own) await this.endSharedGuest();
    if (!this.#canShare(own) || own?.role || namesUser || own?.kind === "user") return false;
    if (own && !hasCookieChanged && (!label || label === this.#makeLabel(own))) return false;
    const shared = await this.#findShared(own?.site);
    if (!shared || shared.user === own?.user) return false;
    const isUser = shared.kind === "user";
    // In the widget, only the site's page opens a user's chat.
    if (isUser && isWidget) return true;
    if (own && !(await canLeave(own, !isUser))) return isUser;
    // Either may have changed during the requests.
    if (this.hasEnded(shared) || this.current?.user !== own?.user) return true;
    this.#write(shared, { ...shared, role: isUser ? "shared" : undefined });
    return true;
  }

  /**
   * Like `join`, for a page that is already open. It asks a node only after another place has shared.
   * @param {(guest: StoredIdentity) => Promise<boolean>} canLeave
   * @returns {Promise<boolean>} whether this place now has another customer
   */
  async follow(canLeave) {
    const own = this.current;
    const sharedAt = (own && this.#marks.read(own.site)?.shared) || 0;
    if (sharedAt <= Math.max(this.#seenShare, this.#getPlace().loadedAt)) return false;
    this.#seenShare = sharedAt;
    return (await this.join(canLeave, true)) && this.current?.user !== own?.user;
  }

  /** A sign-in ends a guest, also one who has written only in the full page. The desk is notified. */
  async endSharedGuest() {
    const { site, canShare, label } = this.#getPlace();
    const guest = canShare && label.startsWith("guest") ? await this.#findShared() : null;
    if (guest?.kind !== "guest") return;
    this.#browser.set(SIGNED_IN_PREFIX + guest.user, JSON.stringify(guest));
    this.#marks.write(site, ["guest"]);
  }

  /** @param {StoredIdentity | null} own A widget's page stores it, and could name any site there. */
  #canShare(own) {
    const { site, isWidget, canShare } = this.#getPlace();
    return canShare && !(isWidget && own && own.site.toLowerCase() !== site.toLowerCase());
  }

  /** @returns {Promise<(Identity & StoredIdentity) | null>} the customer in the node's cookie */
  async #findShared(site = this.#getPlace().site) {
    const found = this.#marks.read(site) && (await this.#cookie.find(site));
    if (!found || found.user === this.#browser.get(DROPPED_KEY)) return null;
    const kind = found.label.startsWith("user") ? "user" : "guest";
    const shared = { ...found, renewAt: 0, ...this.#makeOrigin(found.user, kind, site) };
    return found.label.startsWith(this.#describeMark(shared)) ? shared : null;
  }

  /** Offer this place's identity to the others. A guest never displaces a user. */
  async share() {
    const own = this.current;
    const { isWidget, label } = this.#getPlace();
    if (!own || own.role || !this.#canShare(own) || this.hasEnded(own)) return;
    if (own.kind === "user" && !isWidget) return; // a remembered link
    // A visitor without a site joins the first one that is opened, and no other.
    if (!isWidget && !siteOf(own.user)) this.#browser.set(this.#key, JSON.stringify(own));
    this.#marks.write(own.site, [], own.kind === "user");
    if (!this.#marks.read(own.site) || label === this.#makeLabel(own)) return;
    if (own.kind === "guest" && label.startsWith(this.#describeMark({ ...own, kind: "user" })))
      return;
    await this.#cookie.share(own, this.#makeLabel(own));
    this.#marks.write(own.site, ["shared"]);
    this.#seenShare = this.#marks.read(own.site)?.shared ?? 0;
  }

  /**
   * Return the browser's customer for a link: its addressee if any place has her, or else another,
   * preferably one with messages.
   * @param {string} addressee
   * @param {(token: string) => Promise<boolean>} isAccepted
   * @param {(identity: StoredIdentity) => Promise<boolean>} hasMessages
   * @param {() => Promise<Identity | null>} readBackup
   * @returns {Promise<StoredIdentity | null>}
   */
  async findOwn(addressee, isAccepted, hasMessages, readBackup) {
    const known = [this.lasting, await this.#findShared()].flatMap((one) =>
      one && !this.hasEnded(one) ? one : [],
    );
    const accepted = [];
    for (const one of known) {
      if (!(await isAccepted(one.token))) continue;
      if (one.user === addressee) return one;
      accepted.push(one);
    }
    const [first, second] = accepted;
    if (first) return second && !(await hasMessages(first)) ? second : first;
    const backup = this.#key === IDENTITY_KEY && !this.distrustsBackup && (await readBackup());
    return backup && (await isAccepted(backup.token))
      ? { ...backup, renewAt: 0, ...this.#makeOrigin(backup.user) }
      : null;
  }

  /**
   * Store the identity from an e-mail's link.
   * @param {Identity} identity
   * @param {object} browser
   * @param {StoredIdentity | null} browser.own its customer, if nodes accept one
   * @param {boolean} browser.hasMessages whether that is another person, who has written
   * @param {boolean} browser.remembers whether the link's customer replaces that one
   */
  openLink(identity, { own, hasMessages, remembers }) {
    this.#tab.set(IDENTITY_KEY, "");
    const isOwn = own?.user === identity.user;
    if (own && !isOwn && remembers && (hasMessages || own.kind === "user")) this.leave(own);
    const origin = this.#makeOrigin(identity.user, isOwn ? own.kind : undefined);
    const stored = this.lasting?.user;
    const isLasting = isOwn && (stored ? stored === identity.user : origin.kind === "guest");
    if (remembers || isLasting) return this.#write(identity, origin);
    this.#marks.write(origin.site); // a widget that has stored nothing only changes an existing one
    const role = hasMessages ? "stranger" : "link";
    return this.#write(identity, { ...origin, role: isOwn ? "own" : role });
  }

  /** @param {Origin} origin @returns {string} the start of the labels that count */
  #describeMark({ site, kind }) {
    const mark = this.#marks.read(site);
    return `${kind}.${mark?.since}.${mark?.[kind]}.`;
  }

  /** @param {StoredIdentity} identity A user's token is short-lived, so each new one is shared. */
  #makeLabel(identity) {
    const { kind, user, renewAt } = identity;
    return (
      this.#describeMark(identity) + (kind === "user" ? renewAt : user.split("@")[0].slice(-12))
    );
  }

  /** @param {string} user @param {Kind} [kind] @returns {Origin} */
  #makeOrigin(user, kind, site = siteOf(user) || this.#getPlace().site) {
    kind ??= this.#getPlace().namesUser || user.includes(SITE_SEPARATOR) ? "user" : "guest";
    return { site, kind, left: this.#marks.read(site)?.[kind] ?? 0, storedAt: Date.now() };
  }

  /** @param {Identity} identity @param {Origin} origin @returns {StoredIdentity} */
  #write({ token, user, displayName, expiresAt }, { site, kind, left, storedAt, role }) {
    const now = Date.now();
    const renewAt = now + Math.min(GUEST_RENEWAL_MS, Math.round((expiresAt - now) / 2));
    const stored = { token, user, displayName, renewAt, site, kind, left, storedAt, role };
    if (role) this.#tab.set(IDENTITY_KEY, JSON.stringify(stored));
    else {
      this.#browser.set(this.#key, JSON.stringify(stored));
      if (this.#browser.get(DROPPED_KEY)) this.#browser.set(DROPPED_KEY, "");
    }
    return stored;
  }

  /** @param {Area} area @param {string} key @returns {StoredIdentity | null} */
  #read(area, key) {
    const stored = parse(area.get(key));
    if (!stored) return null;
    if (stored.kind) return { ...stored, site: stored.site || this.#getPlace().site };
    // Stored without its origin: only the renewal time says when.
    const storedAt =
      stored.renewAt - (stored.user.includes(SITE_SEPARATOR) ? USER_RENEWAL_MS : GUEST_RENEWAL_MS);
    const role = area === this.#tab ? "link" : undefined;
    return { ...stored, ...this.#makeOrigin(stored.user), left: storedAt, storedAt, role };
  }
}

/** @param {string} text @returns {StoredIdentity | null} null if it is missing or malformed */
function parse(text) {
  try {
    const stored = JSON.parse(text);
    const isValid = [stored.token, stored.user, stored.displayName].every(
      (one) => typeof one === "string" && one,
    );
    return isValid && typeof stored.renewAt === "number" ? stored : null;
  } catch (error) {
    if (!(error instanceof SyntaxError || error instanceof TypeError)) throw error;
    return null;
  }
}
