/**
 * The page of a messenger, for all kinds, and for new accounts as for existing ones.
 *
 * @typedef {import("./account.js").Overview} Overview
 */

import { poll, request } from "../../shell/forms/api.js";
import { textControl, NO_AUTOCORRECT } from "../../shell/forms/controls.js";
import { hint } from "../../shell/forms/parts.js";
import { make, pathIcon, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { getCard } from "../cards.js";
import { makeHealthCell } from "../channels/channel-health.js";
import { saveAll, settingField } from "../setting.js";
import { Account, loadKinds, MESSENGERS_API } from "./account.js";
import { Connection } from "./connection.js";
import { assessMessenger } from "./messenger-health.js";
import { makeOptionsCard } from "./options.js";
import { whenLoaded } from "../../shell/forms/loading.js";

/**
 * @returns {Promise<import("../settings.js").Page>}
 */
export async function makeMessengerPage() {
  const account = await loadAccount();
  if (!account) return { cards: [make("p", "form-card", t("messenger.missing"))] };
  const connection = new Connection(account);
  const aside = Object.assign(make("div", "form-stack", connection.testCard), { id: "messenger-aside" });
  /** @type {HTMLElement | undefined} */
  let options;
  account.card.watch(() => {
    if (!account.card.values["kind"]) return; // a new account's card is not loaded yet
    options ??= aside.appendChild(makeOptionsCard(account, () => connection.showPaused()));
  });
  const columns = make("div", "settings-columns", make("div", "form-stack", ...connection.cards), aside);
  return { title: account.kind.title, cards: [makeSummary(account), columns] };
}

async function loadAccount() {
  const query = new URLSearchParams(location.search);
  const kinds = await loadKinds();
  if (kinds.length === 0) return undefined;
  /** @type {Overview} */
  const { accounts, publicUrl } = await whenLoaded(() => request(MESSENGERS_API));
  const status = accounts.find(({ id }) => id === query.get("id"));
  const kind = kinds.find(({ name }) => name === (status?.kind ?? query.get("kind")));
  return kind && new Account(kind, publicUrl, status);
}

/** @param {Account} account */
function makeSummary(account) {
  const { kind, card } = account;
  const health = makeHealthCell("");
  const address = makeAddressWarning(account);
  health.element.hidden = true;
  account.onChanged = poll(MESSENGERS_API, (/** @type {Overview} */ overview) => {
    const status = overview.accounts.find(({ id }) => id === card.item);
    account.update(overview);
    health.element.hidden = !status;
    if (status) health.show(assessMessenger(kind, status));
    if (kind.hasHook) address.show(overview.isPublic);
  });
  const untried = kind.isUntried ? hint(t("messenger.untried", { name: kind.title })) : "";
  const cells = make("div", "channel-summary", makeIdentity(account), health.element);
  return make("div", "form-card", cells, untried, address.element);
}

/** @param {Account} account */
function makeIdentity(account) {
  const name = make("bdi");
  account.card.watch(() => setText(name, account.name));
  const about = make("div", "", make("strong", "", name), hint(account.text("about") ?? ""));
  return make("div", "messenger-identity", make("span", "channel-icon", pathIcon(account.kind.icon)), about);
}

/**
 * A warning with the field for the chat's public address. The field stays after it is corrected.
 * @param {Account} account
 */
function makeAddressWarning(account) {
  const warning = make("p", "form-panel", t("messenger.problem_no_public_url", { name: account.kind.title }));
  const url = textControl({ ...NO_AUTOCORRECT, inputMode: "url", placeholder: "https://chat.shop.example" });
  const element = make("div", "form-stack", warning, settingField(getCard("mail"), "url", t("messenger.public_url"), url));
  element.hidden = true;
  url.element.addEventListener("change", () => saveAll().then(account.onChanged));
  return { element, show };

  /** @param {boolean} isPublic */
  function show(isPublic) {
    warning.hidden = isPublic;
    element.hidden &&= isPublic;
  }
}
