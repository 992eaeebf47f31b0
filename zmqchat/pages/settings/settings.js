/**
 * The settings pages. To add a page, list it in `PAGES`, in settings-nav.html and in the server's
 * routes.
 *
 * @typedef {object} Page
 * @property {Node[]} cards
 * @property {string} [title] if it depends on loaded data
 * @property {Node} [aside] the second column
 * @property {Node[]} [actions] shown beside the title
 *
 * @typedef {(errorLabel: HTMLElement) => Page | Promise<Page>} Builder
 */

import { setAriaLabel } from "../shell/forms/parts.js";
import { makeAlertsPage } from "./alerts/alerts.js";
import { account, credentials, getLeavingUrl } from "../shell/forms/api.js";
import { loadCards } from "./cards.js";
import { makeChannelsPage } from "./channels/channels.js";
import { makeMailPage } from "./channels/mail.js";
import { makeDataPage } from "./data.js";
import { watchHealth } from "./health.js";
import { makeHoursPage } from "./hours/hours.js";
import { makeImportPage } from "./import/import.js";
import { makeIntegrationsPage } from "./integrations/integrations.js";
import { makeWebhooksPage } from "./integrations/webhooks.js";
import { makeMailboxPage } from "./mailboxes/mailbox.js";
import { makeMessengerPage } from "./messengers/messenger.js";
import { makeRepliesPage } from "./replies.js";
import { makeRulesPage } from "./rules/rules.js";
import { hasUnsaved, navigate, reloadPage } from "./setting.js";
import { makeSignInPage } from "./sign-in.js";
import { makeTeamsPage } from "./teams/teams.js";
import { makeAppearancePage } from "./website/appearance.js";
import { makeWebsitePage } from "./website/website.js";
import { activateAppHeader } from "../shell/app-header.js";
import { CHANNELS_PATH, INTEGRATIONS_PATH, markProblems, showMenu } from "../shell/settings-menu.js";
import { byId, make, setText } from "../ui/dom.js";
import { SetupStatus } from "../shell/setup-status.js";
import { t, watchLanguage } from "../ui/i18n.js";
import { acceptInput } from "../ui/readiness.js";

const isNewMailbox = !new URLSearchParams(location.search).has("id");
/**
 * Pages by the last part of their address. `under` is the menu entry of a page that has none.
 * @type {Record<string, {title: import("../ui/i18n.js").Key, build: Builder, under?: string}>}
 */
const PAGES = {
  channels: { title: "pages.channels", build: makeChannelsPage },
  website: { title: "website.title", build: makeWebsitePage, under: CHANNELS_PATH },
  mailbox: { title: isNewMailbox ? "mailbox.connect" : "pages.mail", build: makeMailboxPage, under: CHANNELS_PATH },
  messenger: { title: "messenger.connect", build: makeMessengerPage, under: CHANNELS_PATH },
  mail: { title: "email.send_only", build: makeMailPage, under: CHANNELS_PATH },
  webhooks: { title: "pages.webhooks", build: makeWebhooksPage, under: INTEGRATIONS_PATH },
  appearance: { title: "website.appearance", build: makeAppearancePage },
  hours: { title: "pages.hours", build: makeHoursPage },
  replies: { title: "pages.replies", build: makeRepliesPage },
  teams: { title: "pages.team", build: makeTeamsPage, under: "/team" },
  rules: { title: "pages.rules", build: makeRulesPage },
  alerts: { title: "pages.alerts", build: makeAlertsPage },
  integrations: { title: "pages.integrations", build: makeIntegrationsPage },
  "sign-in": { title: "pages.sign_in", build: makeSignInPage },
  data: { title: "pages.data", build: makeDataPage },
  import: { title: "pages.data", build: makeImportPage, under: "/settings/data" },
};

const errorLabel = byId("problem", HTMLElement);
const baseTitle = document.title;
const requestedName = location.pathname.split("/")[2];
const pageName = requestedName ?? "channels";

acceptInput();
activateAppHeader(account);
watchLanguage(reloadPage);
if (account.role === "admin") showFrame();
if (await loadCards(errorLabel)) {
  showContent(await PAGES[pageName].build(errorLabel));
  watchHealth(markProblems);
  new SetupStatus(credentials).refresh();
  document.addEventListener("click", saveBeforeLeaving);
}

function showFrame() {
  const { title, under } = PAGES[pageName];
  const path = `/settings/${pageName}`;
  showMenu(under ?? path, path);
  byId("frame", HTMLElement).classList.toggle("shows-menu", !requestedName);
  showTitle(t(title));
  if (under !== CHANNELS_PATH && under !== INTEGRATIONS_PATH) return; // the others are tabs
  const parentTitle = t(PAGES[under.split("/")[2]].title);
  Object.assign(byId("parent", HTMLElement), { hidden: false, href: under, textContent: parentTitle });
  setAriaLabel(byId("back", HTMLAnchorElement), parentTitle).href = under;
}

/** @param {string} title */
function showTitle(title) {
  setText(byId("title", HTMLElement), title);
  document.title = `${title} · ${baseTitle}`;
}

/** @param {Page} page */
function showContent({ title, cards, aside, actions = [] }) {
  if (title) showTitle(title);
  const content = byId("content", HTMLElement);
  byId("actions", HTMLElement).append(...actions);
  content.append(make("div", "form-stack", ...cards), aside ?? "");
  if (location.hash) document.getElementById(location.hash.slice(1))?.scrollIntoView();
}

/** @param {MouseEvent} event */
function saveBeforeLeaving(event) {
  const url = getLeavingUrl(event);
  if (!url || !hasUnsaved()) return;
  event.preventDefault();
  navigate(url);
}
