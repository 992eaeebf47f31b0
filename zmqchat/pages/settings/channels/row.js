/** A row that links to the page of a channel or service, and shows its health. */

import { ensureId, hint } from "../../shell/forms/parts.js";
import { icon, make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { makeStatus } from "./channel-health.js";

/**
 * The whole row is one link, so its "buttons" only look like buttons.
 * @param {Node} symbol
 * @param {string} name
 * @param {string} summary
 * @param {string} href
 */
export function makeRow(symbol, name, summary, href) {
  const [status, summaryText, troubleText] = [
    makeStatus(),
    hint(make("bdi", "", summary)),
    make("p"),
  ];
  const anchor = Object.assign(make("a", "", name), { href });
  anchor.setAttribute("aria-describedby", ensureId(summaryText));
  const element = make(
    "li",
    "",
    make("span", "channel-icon", symbol),
    make("div", "", make("h2", "", anchor), summaryText),
    status.element,
    make("span", "channel-next", icon("onward"), make("span", "channel-action", t("form.set_up"))),
    make("div", "channel-trouble", troubleText, make("span", "channel-action", t("overview.fix"))),
  );
  return { element, show };

  /** @param {import("./channel-health.js").Health} health */
  function show(health) {
    element.dataset.state = health.state;
    status.show(health);
    setText(troubleText, health.trouble ?? "");
  }
}

/** @param {string} url */
export function getHost(url) {
  return url.split("/")[2] ?? url;
}
