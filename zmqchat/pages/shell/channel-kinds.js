/** The names and icons of the kinds of channel. The kind "" is the website's chat. */

import { icon, metaContent, pathIcon } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { isMessenger } from "./is-messenger.js";

/** @type {Map<string, {title: string, icon: string, isUsed: boolean}> | undefined} */
let kinds;

function getKinds() {
  return (kinds ??= new Map(Object.entries(JSON.parse(metaContent("zmqchat-channels")))));
}

/** List the kinds that were connected when the page loaded, other than the chat. */
export function listUsedKinds() {
  return [...getKinds()].filter(([, { isUsed }]) => isUsed).map(([kind]) => kind);
}

/** @param {string} kind */
export function kindName(kind) {
  if (isMessenger(kind)) return getKinds().get(kind)?.title ?? kind;
  return t(kind ? "route.email" : "route.chat");
}

/** @param {string} kind that which a message took */
export function describeVia(kind) {
  if (isMessenger(kind)) return t("route.via", { channel: kindName(kind) });
  return t(kind ? "route.via_email" : "route.via_chat");
}

/** @param {string} kind */
export function kindIcon(kind) {
  const path = isMessenger(kind) && getKinds().get(kind)?.icon;
  return path ? pathIcon(path) : icon(kind === "email" ? "email" : "chat");
}
