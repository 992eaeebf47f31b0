/**
 * Links from the full-page chat to the site's website. If that has another domain, a
 * conversation that began in the widget does not appear on this page.
 */

import { byId, make, metaContent, setText } from "../ui/dom.js";
import { t, watchLanguage } from "../ui/i18n.js";

/** Show one link in the header, and one that the style sheet hides once there are messages. */
export function showWebsiteLinks() {
  const href = metaContent("zmqchat-website");
  if (!href) return;
  Object.assign(byId("website", HTMLAnchorElement), { href, hidden: false });
  const link = Object.assign(make("a", "continue-on"), { href });
  const website = link.host.replace(/^www\./, "");
  const render = () => setText(link, t("intro.continue_on", { website }));
  watchLanguage(render);
  render();
  byId("chat", HTMLElement).prepend(link);
}
