/** Alert channels: a chip to switch each on or off, and a dialog to add, edit and test one. */

import { checklistControl, input, NO_AUTOCORRECT, textControl } from "../forms/controls.js";
import { Field } from "../forms/field.js";
import { button, hint, iconButton, labelled, liveRegion, row } from "../forms/parts.js";
import { confirmDialog } from "../ui/confirm.js";
import { icon, make, setText } from "../ui/dom.js";
import { t } from "../i18n.js";
import { attempt, enqueue, request, TEST_TIMEOUT_MS } from "./api.js";
import { addCard, Card, getCards } from "./cards.js";
import { deliveryResult, describeProblem } from "./problems.js";
import { teamOptions } from "./teams.js";

export function channelChips() {
  const problem = liveRegion("problem", "alert");
  const add = button(icon("add"), create, "quiet");
  add.append(t("channels.add"));
  const chips = getCards("channel").map((card) => channelChip(card, problem, add));
  return make("div", "channel-chips", ...chips, add, problem);

  async function create() {
    const values = { name: null, teams: [] };
    const card = new Card({ section: "channel", item: Date.now().toString(36), values });
    await new ChannelDialog(card).show();
    if (card.version === 0 || card.isDeleted) return;
    add.before(channelChip(card, problem, add));
    addCard(card);
  }
}

/** @param {Card} card */
function channelName(card) {
  return card.values["name"] ?? (card.inFile ? card.item : t("channels.unnamed"));
}

/** @param {Card} card */
function hasAddress(card) {
  return ["stored", "file"].includes(card.secret);
}

/**
 * @param {Card} card
 * @param {HTMLElement} problem
 * @param {HTMLElement} nextFocus receives the focus when the channel is deleted
 */
function channelChip(card, problem, nextFocus) {
  const box = input({ type: "checkbox", disabled: card.locked.includes("enabled") });
  const text = make("span");
  const edit = iconButton("settings", "", async () => {
    await new ChannelDialog(card).show();
    if (!card.isDeleted) return;
    element.remove();
    nextFocus.focus();
  });
  const chip = make("label", "chip", box, icon("channel"), text);
  const element = make("div", "channel-chip", chip, edit);
  box.addEventListener("change", async () => {
    const enabled = box.checked;
    if (!(await attempt(problem, () => enqueue(() => card.save({ enabled }))))) card.update();
  });
  card.watch(() => {
    const name = channelName(card);
    box.checked = card.values["enabled"];
    const label = name.replace(/^#(?=.)/, ""); // the icon is a "#" already
    setText(text, hasAddress(card) ? label : t("channels.no_address", { name: label }));
    edit.title = t("channels.edit", { name });
    labelled(edit, edit.title);
  });
  return element;
}

class ChannelDialog {
  #card;
  #controls;
  #dialog = make("dialog", "channel-dialog");
  #url = input({ ...NO_AUTOCORRECT, inputMode: "url" });
  #urlField = new Field(t("channels.url"), this.#url, t("channels.url_hint"));
  #signingSecret = input(NO_AUTOCORRECT);
  #problem = liveRegion("problem", "alert");
  #result = liveRegion();

  /** @param {Card} card */
  constructor(card) {
    this.#card = card;
    const teams = teamOptions(card.values["teams"]);
    this.#controls = {
      name: textControl({ maxLength: 60, placeholder: t("channels.name_example") }),
      teams: checklistControl(teams),
    };
    const secret = new Field(t("channels.secret"), this.#signingSecret, t("channels.secret_hint"));
    const title = t(card.version || card.inFile ? "channels.edit" : "channels.add", {
      name: channelName(card),
    });
    const content = make("div", "form-stack", make("h2", "", title));
    content.append(this.#field("name", t("channels.name")), this.#urlField.element);
    if (card.inFile) this.#urlField.lock(t("form.locked"));
    else content.append(secret.element);
    if (teams.length > 0) {
      content.append(this.#field("teams", t("webhooks.teams"), t("channels.teams_hint")));
    }
    content.append(this.#problem, this.#result, this.#actions());
    labelled(this.#dialog, title).append(content);
    if (card.secret === "stored") this.#url.placeholder = t("channels.url_stored");
  }

  /** Resolves when the dialog has closed and its changes are stored. */
  async show() {
    document.body.append(this.#dialog);
    this.#dialog.showModal();
    await new Promise((resolve) => this.#dialog.addEventListener("close", resolve));
    await enqueue(async () => this.#dialog.remove());
  }

  /**
   * @param {"name" | "teams"} path
   * @param {string} label
   * @param {string} [help]
   */
  #field(path, label, help) {
    const field = new Field(label, this.#controls[path].element, help);
    this.#controls[path].set(this.#card.values[path]);
    if (this.#card.locked.includes(path)) field.lock(t("form.locked"));
    return field.element;
  }

  #actions() {
    const close = () => this.#dialog.close();
    const save = button(t("channels.save"), async () => (await this.#save()) && close(), "");
    const test = async () => (await this.#save()) && attempt(this.#problem, () => this.#test());
    const actions = row(save, button(t("channels.test"), test));
    actions.append(button(t("channels.close"), close, "quiet"));
    if (this.#card.version > 0 && !this.#card.inFile) {
      actions.append(button(t("form.delete"), () => this.#delete(), "quiet"));
    }
    this.#dialog.addEventListener("keydown", ({ key, target, isComposing }) => {
      if (key === "Enter" && !isComposing && target instanceof HTMLInputElement) save.click();
    });
    return actions;
  }

  /** @returns {Promise<boolean>} whether everything is stored */
  #save() {
    // Send only the edited values, so that another admin's changes to the others remain.
    const edited = Object.entries(this.#controls)
      .map(([path, control]) => [path, control.get()])
      .filter(([path]) => !this.#card.locked.includes(path))
      .filter(([path, value]) => JSON.stringify(value) !== JSON.stringify(this.#card.values[path]));
    const saveValues = () => this.#card.save(Object.fromEntries(edited));
    this.#result.replaceChildren();
    return enqueue(async () => (await this.#saveSecret()) && attempt(this.#problem, saveValues));
  }

  async #saveSecret() {
    const secret = `${this.#url.value}\n${this.#signingSecret.value}`.trim();
    try {
      if (secret || !hasAddress(this.#card)) await this.#card.setSecret(secret);
    } catch (error) {
      this.#urlField.showError(describeProblem(error));
      this.#urlField.focus();
      return false;
    }
    if (!this.#card.inFile) this.#urlField.clear();
    return true;
  }

  async #test() {
    const sending = hint(t("test.sending"));
    this.#result.replaceChildren(sending);
    const response = request(`/api/channels/${this.#card.item}/test`, {}, TEST_TIMEOUT_MS);
    this.#result.append(deliveryResult(await response.finally(() => sending.remove())));
  }

  async #delete() {
    const question = t("channels.delete_question", { name: channelName(this.#card) });
    if (!(await confirmDialog(question, { yes: t("form.delete"), no: t("form.cancel") }))) return;
    const remove = () => enqueue(() => this.#card.delete());
    if (await attempt(this.#problem, remove)) this.#dialog.close();
  }
}
