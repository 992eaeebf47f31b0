/**
 * The settings pages. To add a page, list it in `PAGES`, in settings-nav.html and in the server's
 * routes.
 *
 * @typedef {object} Page
 * @property {Node[]} cards
 * @property {Node} [aside] the second column
 * @property {Node[]} [actions] shown beside the title
 */

import { panel } from "../shell/forms/parts.js";
import { makeAlertsPage } from "./alerts/alerts.js";
import { account, credentials } from "../shell/forms/api.js";
import { makeAssignmentPage } from "./rules/assignment.js";
import { loadCards } from "./cards.js";
import { makeDataPage } from "./data.js";
import { makeDeskPage } from "./rules/closing.js";
import { makeProblemPanel } from "./health.js";
import { makeHoursPage } from "./hours/hours.js";
import { makeMailPage } from "./channels/mail.js";
import { hasUnsaved, navigate, reloadPage } from "./setting.js";
import { makeSignInPage } from "./sign-in.js";
import { makeTeamsPage } from "./teams/teams.js";
import { makeTextsPage } from "./website/texts.js";
import { makeWebhooksPage } from "./channels/webhooks.js";
import { makeWebsitePage } from "./website/website.js";
import { activateAppHeader } from "../shell/app-header.js";
import { byId, make, setText } from "../ui/dom.js";
import { SetupStatus } from "../shell/setup-status.js";
import { t, watchLanguage } from "../ui/i18n.js";

/** @type {Record<string, () => Page>} */
const PAGES = {
  website: makeWebsitePage,
  texts: makeTextsPage,
  hours: makeHoursPage,
  teams: makeTeamsPage,
  assignment: makeAssignmentPage,
  desk: makeDeskPage,
  alerts: makeAlertsPage,
  mail: makeMailPage,
  webhooks: makeWebhooksPage,
  "sign-in": makeSignInPage,
  data: makeDataPage,
};

const menu = byId("settings-nav", HTMLElement);

activateAppHeader(account);
menu.hidden = account.role !== "admin";
watchLanguage(reloadPage);
if (await loadCards(byId("problem", HTMLElement))) {
  const name = location.pathname.split("/")[2];
  byId("frame", HTMLElement).classList.toggle("shows-menu", !name);
  showPage(name || "website");
  byId("upgrade", HTMLElement).append(makeProblemPanel());
  new SetupStatus(credentials, makeUpgradeNotice(name)).refresh();
  document.addEventListener("click", saveBeforeLeaving);
}

/** @param {string} name */
function showPage(name) {
  const entry = /** @type {HTMLElement} */ (menu.querySelector(`[href="/settings/${name}"]`));
  entry.setAttribute("aria-current", "page");
  const title = entry.textContent?.trim() ?? "";
  setText(byId("title", HTMLElement), title);
  document.title = `${title} · ${document.title}`;
  const { cards, aside = "", actions = [] } = PAGES[name]();
  byId("actions", HTMLElement).append(...actions);
  byId("content", HTMLElement).append(make("div", "form-stack", ...cards), aside);
}

/**
 * Explain what is unavailable while nodes of the previous release are running.
 * @param {string} page
 */
function makeUpgradeNotice(page) {
  const key = ["teams", "assignment"].includes(page) ? "access.old_nodes" : "pages.old_nodes";
  const text = make("p");
  const masking = make("p");
  const notice = panel(t("pages.upgrading"), text, masking);
  notice.hidden = true;
  byId("upgrade", HTMLElement).append(notice);
  return {
    isVisible: false,
    /** @param {import("../shell/setup-status.js").Setup} setup */
    show({ oldNodes, nodesWithoutMasking = [] }) {
      text.hidden = oldNodes.length === 0;
      masking.hidden = page !== "data" || nodesWithoutMasking.length === 0;
      this.isVisible = !text.hidden || !masking.hidden;
      notice.hidden = !this.isVisible;
      setText(text, t(key, { nodes: oldNodes.join(", ") }));
      setText(masking, t("data.masking_old_nodes", { nodes: nodesWithoutMasking.join(", ") }));
    },
  };
}

/** @param {MouseEvent} event */
function saveBeforeLeaving(event) {
  const link = event.target instanceof Element ? event.target.closest("a") : null;
  const opensNewTab = event.ctrlKey || event.metaKey || event.shiftKey;
  if (link?.origin !== location.origin || opensNewTab || !hasUnsaved()) return;
  event.preventDefault();
  navigate(link.href);
}
