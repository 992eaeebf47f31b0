/** The setup checklist on an admin's empty desk, shown until it is completed or dismissed. */

import { byId, setText } from "../../ui/dom.js";
import { browserStorage } from "../../ui/browser/storage.js";
import { t, watchLanguage } from "../../ui/i18n.js";
import { watchPhoneLayout } from "../phone.js";

const HIDDEN_KEY = "zmqchat-checklist-hidden";

export class Checklist {
  #element = byId("checklist", HTMLElement);
  #isAdmin;

  /** @param {import("../../client/protocol.js").Account} account */
  constructor({ role, user, displayName: name }) {
    this.#isAdmin = role === "admin";
    const title = byId("checklist-title", HTMLElement);
    const hasName = name !== user;
    const updateTitle = () => {
      setText(title, hasName ? t("checklist.title", { name }) : t("checklist.welcome"));
    };
    watchLanguage(updateTitle);
    updateTitle();

    watchPhoneLayout((isPhone) => {
      byId(isPhone ? "waiting-panel" : "empty-pane", HTMLElement).append(this.#element);
    });

    byId("checklist-hide", HTMLElement).addEventListener("click", () => {
      browserStorage.set(HIDDEN_KEY, "yes");
      this.#setVisible(false);
    });
  }

  get isVisible() {
    return this.#element.clientHeight > 0;
  }

  /** @param {import("../../shell/setup-status.js").Setup} setup */
  show({ steps, unconfirmedEmail: email }) {
    for (const row of this.#element.querySelectorAll("li")) {
      row.classList.toggle("done", steps[row.dataset.step ?? ""] === true);
    }
    byId("checklist-address", HTMLElement).hidden = !email;
    setText(byId("checklist-address-hint", HTMLElement), email ? t("own_address.unconfirmed", { email }) : "");
    const isComplete = !email && Object.values(steps).every(Boolean);
    this.#setVisible(this.#isAdmin && !isComplete && !browserStorage.get(HIDDEN_KEY));
  }

  /** @param {boolean} isShown */
  #setVisible(isShown) {
    this.#element.hidden = !isShown;
    byId("empty-pane", HTMLElement).classList.toggle("with-checklist", isShown);
  }
}
