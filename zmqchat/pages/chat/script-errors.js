/** Asks for a reload after a bug in the page's own scripts. Browser extensions are ignored. */

import { Refused, Unreachable } from "../client/rest.js";
import { byId } from "../ui/dom.js";

export function watchScriptErrors() {
  addEventListener("error", ({ error, filename }) => onUncaught(error, filename));
  addEventListener("unhandledrejection", ({ reason }) => onUncaught(reason));
}

/** @param {any} error */
function onUncaught(error, filename = "") {
  if (error instanceof Refused || error instanceof Unreachable) return;
  const isOwn = `${filename} ${error?.stack}`.includes(`${location.origin}/pages/`);
  if (isOwn) byId("script-error", HTMLElement).hidden = false;
}
