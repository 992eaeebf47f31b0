/** The menu in which agents set themselves available or away. */

import { make } from "../ui/dom.js";
import { Listbox } from "../ui/listbox.js";
import { Popover } from "../ui/popover.js";
import { t } from "../i18n.js";

/**
 * @param {HTMLElement} anchor
 * @param {boolean} isAway
 * @param {(isAway: boolean) => void} onChoose
 */
export function openStatusMenu(anchor, isAway, onChoose) {
  const title = t("away.title");
  const list = new Listbox({
    id: "status-options",
    label: title,
    onPick: ({ key }) => {
      popover.close();
      onChoose(key === "away");
    },
  });
  const options = [
    { key: "available", label: t("away.is_not"), icon: make("span", "agent-status") },
    { key: "away", label: t("away.is"), icon: make("span", "agent-status away") },
  ];
  list.show(options, isAway ? "away" : "available");
  const content = [list.element, make("p", "status-hint", t("away.hint"))];
  /** @type {Popover} */
  const popover = new Popover({ id: "status-menu", title, anchor, content, focus: list.element });
}
