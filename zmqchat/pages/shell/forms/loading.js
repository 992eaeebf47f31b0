/**
 * Loads the data of the staff pages other than the desk. One line above the page's content reports
 * all its slow or failed loads.
 */

import { showLoadState } from "../../net/load-state.js";
import { Resource } from "../../net/resource.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";

const QUICK_MS = 300; // even an empty line moves the content, so a quick load adds none

const line = make("div");
/** @type {Set<Resource<any, any>>} */
const reported = new Set();

/**
 * Call this whenever a resource was opened or closed, or has changed.
 * @param {Resource<any, any>} resource
 * @param {boolean} isReported false if the caller explains its state
 */
export function reportLoad(resource, isReported = true) {
  if (isReported && resource.key !== null) reported.add(resource);
  else reported.delete(resource);
  if (line.isConnected) render();
  else setTimeout(render, QUICK_MS);
}

function render() {
  const error = [...reported].find((one) => one.error)?.error ?? null;
  const isLoading = [...reported].some(({ state }) => state === "loading");
  if (!error && !isLoading) return line.remove();
  if (!line.isConnected) document.querySelector("#problem, #cards")?.before(line);
  showLoadState(line, { state: error ? "failed" : "loading", error }, t("staff_page.data"));
}

/**
 * Load now, after a reconnect, and after a change with an unknown outcome.
 * @template T
 * @param {() => Promise<T>} load
 * @param {(data: T) => unknown} show
 */
export function keepLoaded(load, show) {
  /** @type {Resource<T>} */
  const resource = new Resource(load, () => {
    if (!resource.error) show(/** @type {T} */ (resource.data));
    reportLoad(resource);
  });
  resource.open("");
  reportLoad(resource);
  return resource;
}

/**
 * Wait for the data that a form is built from, however many attempts that takes.
 * @template T
 * @param {() => Promise<T>} load
 * @returns {Promise<T>}
 */
export function whenLoaded(load) {
  return new Promise((resolve) => {
    const resource = keepLoaded(load, (data) => {
      resource.close();
      resolve(data);
    });
  });
}
