/**
 * The agent's signed-in devices, and push notifications on this one.
 *
 * @typedef {object} Device
 * @property {string} id
 * @property {string} label
 * @property {boolean} current
 * @property {boolean} installed
 * @property {boolean} push
 * @property {number} usedAt milliseconds since 1970
 */

import {
  button,
  ensureId,
  formCard,
  hint,
  iconButton,
  liveRegion,
  row,
} from "../shell/forms/parts.js";
import { makeAddPhoneButton } from "../shell/add-phone.js";
import { disable, enable, getPushState } from "../net/push.js";
import { confirmDialog } from "../ui/dialog.js";
import { icon, make, setText } from "../ui/dom.js";
import { KeyedList } from "../ui/keyed-list.js";
import { t, translateIfKnown } from "../ui/i18n.js";
import { account, attempt, poll, request, TEST_TIMEOUT_MS } from "../shell/forms/api.js";
import { formatTimeAgo } from "../shell/forms/formats.js";

const DEVICES_PATH = "/api/me/devices";
/** @type {Record<string, import("../ui/i18n.js").Key | undefined>} why push is unavailable */
const UNAVAILABLE_TEXTS = {
  insecure: "devices.needs_https",
  needs_install: "devices.needs_install",
  unsupported: "devices.unsupported",
  blocked: "devices.blocked",
};

export class DevicesCard {
  #list = make("ul", "devices");
  #unavailableHint = liveRegion("form-hint");
  #result = liveRegion();
  #errorLabel = liveRegion("problem", "alert");
  #pushState = "";
  #reload;

  constructor() {
    this.#list.tabIndex = -1;
    /** @type {KeyedList<Device>} */
    const rows = new KeyedList(this.#list, {
      getKey: ({ id }) => id,
      make: (device) => this.#makeRow(device),
      update: (element, device) => this.#updateRow(element, device),
    });
    this.#reload = poll(DEVICES_PATH, async (devices) => {
      this.#pushState = await getPushState();
      const reasonKey = UNAVAILABLE_TEXTS[this.#pushState];
      setText(this.#unavailableHint, reasonKey ? t(reasonKey) : "");
      rows.show(devices);
    });
    const help = account.auditor ? [] : [this.#unavailableHint, row(makeAddPhoneButton())];
    this.element = formCard(
      t("devices.title"),
      this.#list,
      this.#result,
      this.#errorLabel,
      ...help,
    );
  }

  /** @param {Device} device */
  #makeRow(device) {
    const name = make("div", "device-name", deviceName(device), hint());
    const testButton = button(
      t("devices.test"),
      () => this.#run(() => this.#test(device)),
      "quiet",
    );
    const actionButton = device.current
      ? button("", () => this.#run(() => (testButton.hidden ? this.#enablePush() : disable())))
      : iconButton("remove", t("devices.remove"), () => this.#run(() => this.#remove(device)));
    for (const action of [testButton, actionButton]) {
      action.setAttribute("aria-describedby", ensureId(name));
    }
    const iconName = /iPhone|iPad|Android/.test(device.label) ? "phone" : "computer";
    return make("li", "form-row", icon(iconName), name, row(testButton, actionButton));
  }

  /**
   * @param {HTMLElement} element
   * @param {Device} device
   */
  #updateRow(element, { current, installed, push, usedAt }) {
    const [[details], [testButton, actionButton]] = [
      element.querySelectorAll("p"),
      element.querySelectorAll("button"),
    ];
    const isPushOn = push && (!current || this.#pushState === "on");
    const labels = [
      current ? t("devices.current") : t("devices.used", { time: formatTimeAgo(usedAt) }),
      ...(installed ? [t("devices.installed")] : []),
      t(isPushOn ? "devices.on" : "devices.off"),
    ];
    setText(details, labels.join(" · "));
    testButton.hidden = !isPushOn;
    if (!current) return;
    setText(actionButton, t(isPushOn ? "devices.turn_off" : "devices.turn_on"));
    actionButton.hidden = account.auditor || this.#pushState in UNAVAILABLE_TEXTS;
  }

  /** @param {() => Promise<unknown>} action */
  async #run(action) {
    setText(this.#result, "");
    await attempt(this.#errorLabel, action);
    await this.#reload();
    if (document.activeElement === document.body) this.#list.focus(); // the button was removed
  }

  async #enablePush() {
    const outcome = await enable();
    if (outcome === "failed") setText(this.#result, t("devices.subscribe_failed"));
    if (outcome === "off") setText(this.#result, t("devices.needs_permission"));
  }

  /** @param {Device} device */
  async #test({ id }) {
    const result = await request(`${DEVICES_PATH}/${id}/test`, {}, TEST_TIMEOUT_MS);
    const failure =
      translateIfKnown(`invalid.${result.reason}`) ??
      t("devices.test_failed", { reason: result.status || result.response });
    setText(this.#result, result.ok ? t("devices.test_sent") : failure);
  }

  /** @param {Device} device */
  async #remove(device) {
    const question = t("devices.remove_question", { name: deviceName(device) });
    const answers = { yes: t("devices.remove"), no: t("form.cancel") };
    if (await confirmDialog(question, answers)) {
      await request(`${DEVICES_PATH}/${device.id}/remove`, {});
    }
  }
}

/** @param {Device} device */
function deviceName({ label }) {
  return label || t("devices.unknown");
}
