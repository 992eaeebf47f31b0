/**
 * Server settings, grouped into cards. A card is a section of nodes.yaml or one list item, such as
 * a site or a webhook.
 *
 * @typedef {Record<string, any>} Values Setting values by dotted path.
 */

import { Refused } from "../client/rest.js";
import { setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { sendRepeatable, account, request } from "../shell/forms/api.js";
import { keepLoaded } from "../shell/forms/loading.js";
import { tabStorage } from "../ui/browser/storage.js";
import { saveValues } from "./saving.js";

/** @type {Card[]} */
let cards = [];

/** How the node was installed; known once the cards are loaded. */
export const installation = { inContainer: false };

export class Card {
  section = "";
  item = ""; // the id of a list item, such as a site
  version = 0; // 0 until the card is stored in the database
  /** @type {Values} */
  values = {};
  /** @type {Values} unsaved input, for the preview */
  unsavedValues = {};
  /** @type {string[]} paths that are set in nodes.yaml */
  locked = [];
  inFile = false; // whether the item is defined in nodes.yaml
  /** @type {"none" | "stored" | "file" | "unreadable"} the state of the secret, not its value */
  secret = "none";
  isDeleted = false;
  /** @type {(() => void)[]} */
  #watchers = [];

  /** @param {Partial<Card>} data */
  constructor(data) {
    this.update(data);
  }

  get url() {
    return `/api/settings/${this.section}/${encodeURIComponent(this.item)}`;
  }

  /** @param {string} path a setting, whose input the tab stores under this key */
  draftKey(path) {
    return `zmqchat-setting:${account.user}:${this.section}:${this.item}:${path}`;
  }

  /** @param {() => void} listener called now and after each change */
  watch(listener) {
    this.#watchers.push(listener);
    listener();
  }

  /** @param {Partial<Card>} [data] */
  update(data) {
    Object.assign(this, data);
    for (const listener of this.#watchers) listener();
  }

  /**
   * @param {Values} changes
   * @param {Values} [expected] the save is rejected if the stored values differ from these
   * @param {boolean} mayRepeat false if the caller retries by itself
   */
  async save(changes, expected, mayRepeat = expected !== undefined) {
    const send = mayRepeat ? sendRepeatable : request;
    /** @type {import("./saving.js").Unconfirmed} */
    const unconfirmed = {
      get: (path) => JSON.parse(tabStorage.get(`${this.draftKey(path)}:sent`) || "[]"),
      set: (path, values) =>
        tabStorage.set(
          `${this.draftKey(path)}:sent`,
          values.length > 0 ? JSON.stringify(values) : "",
        ),
    };
    const url = "words" in changes ? `${this.url}?strict=1` : this.url; // 1,000 may be one number
    this.update(await saveValues((body) => send(url, body), unconfirmed, changes, expected));
  }

  /**
   * @param {string} [value] if omitted, the server generates a secret
   * @param {Card["secret"]} [expected] the change is rejected if the secret is in another state
   * @returns {Promise<string>} the generated secret
   */
  async setSecret(value, expected) {
    try {
      const { secret, card } = await request(`${this.url}/secret`, { value, expected });
      this.update(card);
      return secret;
    } catch (error) {
      if (error instanceof Refused && error.code === "setting_conflict") {
        this.update(error.data.card);
      }
      throw error;
    }
  }

  async reload() {
    this.update((await fetchCards()).find(({ section, item }) => section === this.section && item === this.item));
  }

  async delete() {
    await sendRepeatable(`${this.url}/delete`, {});
    this.update({ isDeleted: true });
  }
}

/**
 * Load all cards, retrying until the node responds.
 * @param {HTMLElement} errorLabel
 * @returns {Promise<boolean>} false if the user is not an admin
 */
export async function loadCards(errorLabel) {
  if (account.role !== "admin") {
    setText(errorLabel, t("pages.admins_only"));
    return false;
  }
  await new Promise((resolve) => keepLoaded(fetchCards, (loaded) => resolve(updateCards(loaded))));
  return true;
}

/** @param {Partial<Card>[]} loaded */
function updateCards(loaded) {
  if (cards.length === 0) cards = loaded.map((data) => new Card(data));
  for (const card of cards) {
    const data = loaded.find(({ section, item }) => section === card.section && item === card.item);
    // The response to a save may have overtaken this one.
    if ((data?.version ?? 0) > card.version) card.update(data);
  }
}

/** @returns {Promise<Partial<Card>[]>} */
async function fetchCards() {
  const settings = await request("/api/settings");
  installation.inContainer = settings.inContainer;
  return settings.cards;
}

/** @param {Card} card a card that was created on this page */
export function addCard(card) {
  cards.push(card);
}

/** @param {string} section */
export function getCards(section) {
  return cards.filter((card) => card.section === section && !card.isDeleted);
}

/** @param {string} section a section that always has exactly one card */
export function getCard(section) {
  return getCards(section)[0];
}
