/**
 * The sources of an import, and the fields that each one needs.
 *
 * @typedef {import("./run.js").ImportRequest} ImportRequest
 *
 * @typedef {object} SourceField
 * @property {keyof ImportRequest} name
 * @property {string} label
 * @property {import("../../shell/forms/controls.js").Control} control
 * @property {string} [help]
 * @property {boolean} [isOptional]
 * @property {(value: any) => Partial<ImportRequest> | null} [read] returns null for a bad value
 * @property {(request: ImportRequest) => unknown} [restore] the opposite of `read`
 *
 * @typedef {{name: string, note: string, guide: Node[], fields: SourceField[]}} Source
 */

import { input, menuControl, NO_AUTOCORRECT, textControl } from "../../shell/forms/controls.js";
import { codeBlock, hint } from "../../shell/forms/parts.js";
import { currentLocale, formatList, t } from "../../ui/i18n.js";
import { getCards } from "../cards.js";
import { timeZoneControl } from "../hours/time-zone.js";
import { BROWSER_ZONE } from "../hours/week.js";
import { siteName } from "../website/sites.js";

const MYSQL_COMMAND = ["zmqchat", "import", "tutorial", "mysql://USER@HOST/atp", "--time-zone", BROWSER_ZONE];

/** @returns {Record<string, Source>} */
export function makeSources() {
  return {
    chatwoot: makeService("Chatwoot", t("import.chatwoot_hint"), makeChatwootField(), "identifier"),
    intercom: makeService("Intercom", t("import.intercom_hint"), makeRegionField(), "external_id"),
    mbox: {
      name: t("import.mbox"),
      note: t("import.mbox_files"),
      guide: [hint(t("import.mbox_hint"))],
      fields: [makeFileField(t("import.mbox_files"), { multiple: true }), makeAddressesField()],
    },
    archive: {
      name: "zmqchat",
      note: t("import.archive_file"),
      guide: [hint(t("import.archive_hint"))],
      fields: [makeFileField(t("import.archive_file"), { accept: ".zip" })],
    },
    tutorial: {
      name: t("import.tutorial"),
      note: formatList(["MySQL", "SQLite"]),
      guide: [hint(t("import.tutorial_hint")), Object.assign(codeBlock(MYSQL_COMMAND.join(" ")), { dir: "ltr" })],
      fields: makeTutorialFields(),
    },
  };
}

/**
 * @param {string} name
 * @param {string} guide
 * @param {SourceField} place
 * @param {string} idField the service's name for a contact's user id
 * @returns {Source}
 */
function makeService(name, guide, place, idField) {
  const control = textControl({ ...NO_AUTOCORRECT, type: "password", autocomplete: "new-password" });
  return {
    name,
    note: t("import.with_token"),
    guide: [hint(`${guide} ${t("import.untried", { name })}`)],
    fields: [place, ...listSiteFields(idField), { name: "token", label: t("whatsapp.access_token"), help: t("import.token_hint"), control }],
  };
}

/**
 * @param {string} idField
 * @returns {SourceField[]} none unless a site exists
 */
function listSiteFields(idField) {
  const names = new Map(getCards("site").map((site) => [site.item, siteName(site)]));
  if (names.size === 0) return [];
  const control = menuControl(["", ...names.keys()], (id) => (id ? (names.get(id) ?? id) : t("import.no_site")));
  return [{ name: "site", label: t("import.site"), help: t("import.site_hint", { field: idField }), control, isOptional: true }];
}

/** @returns {SourceField} */
function makeChatwootField() {
  const placeholder = "https://app.chatwoot.com/app/accounts/123";
  return {
    name: "url",
    label: t("import.chatwoot_url"),
    help: `${t("import.chatwoot_url_hint")} ${t("import.private_hint")}`,
    control: textControl({ ...NO_AUTOCORRECT, inputMode: "url", placeholder }),
    read: (address) => ({ url: address.includes("://") ? address : `https://${address}` }),
    restore: ({ url, account }) => (account ? `${url}/app/accounts/${account}` : url),
  };
}

/** @returns {SourceField} */
function makeRegionField() {
  const names = new Intl.DisplayNames(currentLocale(), { type: "region" });
  const control = menuControl(["us", "eu", "au"], (code) => names.of(code.toUpperCase()) ?? code);
  return { name: "region", label: t("import.region"), control };
}

/** @returns {SourceField} */
function makeAddressesField() {
  return {
    name: "addresses",
    label: t("import.addresses"),
    help: t("import.addresses_hint"),
    control: textControl({ ...NO_AUTOCORRECT, inputMode: "email" }),
    isOptional: true,
    read(/** @type {string | null} */ text) {
      const addresses = text?.match(/[^\s,;，、،]+/g) ?? [];
      return addresses.every((address) => address.includes("@")) ? { addresses } : null;
    },
    restore: ({ addresses }) => addresses?.join(", "),
  };
}

/** @returns {SourceField[]} */
function makeTutorialFields() {
  return [
    makeFileField(t("import.database_file")),
    { name: "table", label: t("import.table"), control: textControl({ ...NO_AUTOCORRECT, value: "chat_msg" }) },
    { name: "timeZone", label: t("hours.zone"), help: t("import.zone_hint"), control: timeZoneControl() },
  ];
}

/**
 * @param {string} label
 * @param {Partial<HTMLInputElement>} [properties]
 * @returns {SourceField} a field whose value lists the chosen files
 */
function makeFileField(label, properties) {
  const element = input({ type: "file", ...properties });
  const control = { element, get: () => [...(element.files ?? [])], set() {} };
  return { name: "uploads", label, control, read: () => ({}) };
}
