/** Group chats that receive alerts: a toggle for each, and the dialog that edits one. */

import { checklistControl, input, NO_AUTOCORRECT, textControl } from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { button, hint, iconButton, liveRegion, row, setAriaLabel } from "../../shell/forms/parts.js";
import { confirmDialog, openDialog } from "../../ui/dialog.js";
import { icon, make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { attempt, enqueue, request, TEST_TIMEOUT_MS } from "../../shell/forms/api.js";
import { addCard, Card, getCards } from "../cards.js";
import { reloadHealth } from "../health.js";
import { describeProblem, makeDeliveryResult } from "../problems.js";
import { teamOptions } from "../teams/teams.js";
import { whileSaving } from "../../ui/readiness.js";

export const GROUP_CHAT_SECTION = "group_chat";

export function makeGroupChatChips() {
  const errorLabel = liveRegion("problem", "alert");
  const addButton = button(icon("add"), create, "quiet");
  addButton.append(t("channels.add"));
  const cards = getCards(GROUP_CHAT_SECTION);
  const chips = cards.map((card) => makeGroupChatChip(card, errorLabel, addButton));
  return make("div", "group-chat-chips", ...chips, addButton, errorLabel);

  async function create() {
    const values = { name: null, teams: [] };
    const card = new Card({ section: GROUP_CHAT_SECTION, item: Date.now().toString(36), values });
    await new GroupChatDialog(card).show();
    if (card.version === 0 || card.isDeleted) return; // version 0 means that it was never saved
    addButton.before(makeGroupChatChip(card, errorLabel, addButton));
    addCard(card);
  }
}

/** @param {Card} card */
function groupChatName(card) {
  return card.values["name"] ?? (card.inFile ? card.item : t("channels.unnamed"));
}

/**
 * A group chat's URL is stored as the card's secret, because anyone who has it can post.
 * @param {Card} card
 */
function hasUrl(card) {
  return ["stored", "file"].includes(card.secret);
}

/**
 * @param {Card} card
 * @param {HTMLElement} errorLabel
 * @param {HTMLElement} nextFocus receives the focus when the group chat is deleted
 */
function makeGroupChatChip(card, errorLabel, nextFocus) {
  const checkbox = input({ type: "checkbox", disabled: card.locked.includes("enabled") });
  const text = make("span");
  const edit = iconButton("settings", "", async () => {
    await new GroupChatDialog(card).show();
    if (!card.isDeleted) return;
    element.remove();
    nextFocus.focus();
  });
  const chip = make("label", "chip", checkbox, icon("group-chat"), text);
  const element = make("div", "group-chat-chip", chip, edit);
  checkbox.addEventListener("change", async () => {
    const enabled = checkbox.checked;
    if (!(await attempt(errorLabel, () => enqueue(() => card.save({ enabled }))))) card.update();
  });
  card.watch(() => {
    const name = groupChatName(card);
    checkbox.checked = card.values["enabled"];
    const label = name.replace(/^#(?=.)/, ""); // the icon is a "#" already
    setText(text, hasUrl(card) ? label : t("channels.no_address", { name: label }));
    edit.title = t("channels.edit", { name });
    setAriaLabel(edit, edit.title);
  });
  return element;
}

class GroupChatDialog {
  #seen; // the stored values that the form shows
  #card;
  #controls;
  #dialog = make("dialog", "settings-dialog");
  #url = input({ ...NO_AUTOCORRECT, inputMode: "url" });
  #urlField = new Field(t("channels.url"), this.#url, t("channels.url_hint"));
  #signingSecret = input(NO_AUTOCORRECT);
  #errorLabel = liveRegion("problem", "alert");
  #result = liveRegion();

  /** @param {Card} card */
  constructor(card) {
    this.#card = card;
    this.#seen = card.values;
    const teams = teamOptions(card.values["teams"]);
    this.#controls = {
      name: textControl({ maxLength: 60, placeholder: t("channels.name_example") }),
      teams: checklistControl(teams),
    };
    const secret = new Field(t("channels.secret"), this.#signingSecret, t("channels.secret_hint"));
    const title = t(card.version || card.inFile ? "channels.edit" : "channels.add", {
      name: groupChatName(card),
    });
    const content = make("div", "form-stack", make("h2", "", title));
    content.append(this.#makeField("name", t("channels.name")), this.#urlField.element);
    if (card.inFile) this.#urlField.lock(t("form.locked"));
    else content.append(secret.element);
    if (teams.length > 0) {
      content.append(this.#makeField("teams", t("webhooks.teams"), t("channels.teams_hint")));
    }
    content.append(this.#errorLabel, this.#result, this.#makeActions());
    setAriaLabel(this.#dialog, title).append(content);
    if (card.secret === "stored") this.#url.placeholder = t("channels.url_stored");
  }

  /** Resolves when the dialog has closed and its changes are stored. */
  async show() {
    await openDialog(this.#dialog);
    await enqueue(async () => {}); // wait for the pending writes
    reloadHealth();
  }

  /**
   * @param {"name" | "teams"} path
   * @param {string} label
   * @param {string} [help]
   */
  #makeField(path, label, help) {
    const field = new Field(label, this.#controls[path].element, help);
    this.#controls[path].set(this.#card.values[path]);
    if (this.#card.locked.includes(path)) field.lock(t("form.locked"));
    return field.element;
  }

  #makeActions() {
    const close = () => this.#dialog.close();
    const save = button(t("channels.save"), async () => (await this.#save()) && close(), "");
    const test = async () => (await this.#save()) && attempt(this.#errorLabel, () => this.#test());
    const actions = row(save, button(t("channels.test"), test));
    actions.append(button(t("channels.close"), close, "quiet"));
    if (this.#card.version > 0 && !this.#card.inFile) {
      actions.append(button(t("form.delete"), () => this.#delete(), "quiet"));
    }
    this.#dialog.addEventListener("keydown", ({ key, target }) => {
      if (key === "Enter" && target instanceof HTMLInputElement) save.click();
    });
    return actions;
  }

  /** @returns {Promise<boolean>} whether everything is stored */
  #save() {
    // Send only the edited values, to preserve another admin's changes to the other values.
    const changes = Object.entries(this.#controls)
      .map(([path, control]) => [path, control.get()])
      .filter(([path]) => !this.#card.locked.includes(path))
      .filter(([path, value]) => JSON.stringify(value) !== JSON.stringify(this.#seen[path]));
    const saveValues = async () => {
      await this.#card.save(Object.fromEntries(changes), this.#seen);
      this.#seen = this.#card.values;
      for (const [path, control] of Object.entries(this.#controls)) control.set(this.#seen[path]);
    };
    this.#result.replaceChildren();
    const save = async () => (await this.#saveSecret()) && attempt(this.#errorLabel, saveValues);
    return whileSaving(this.#dialog, () => enqueue(save)).then(Boolean);
  }

  async #saveSecret() {
    const secret = `${this.#url.value}\n${this.#signingSecret.value}`.trim();
    try {
      if (secret || !hasUrl(this.#card)) await this.#card.setSecret(secret);
    } catch (error) {
      this.#urlField.showError(describeProblem(error));
      this.#urlField.focus();
      return false;
    }
    if (!this.#card.inFile) this.#urlField.clear();
    return true;
  }

  async #test() {
    const progressHint = hint(t("test.sending"));
    this.#result.replaceChildren(progressHint);
    const response = request(`/api/group-chats/${this.#card.item}/test`, {}, TEST_TIMEOUT_MS);
    this.#result.append(makeDeliveryResult(await response.finally(() => progressHint.remove())));
  }

  async #delete() {
    const question = t("channels.delete_question", { name: groupChatName(this.#card) });
    if (!(await confirmDialog(question, { yes: t("form.delete"), no: t("form.cancel") }))) return;
    const remove = () => enqueue(() => this.#card.delete());
    if (await attempt(this.#errorLabel, remove)) this.#dialog.close();
  }
}
