/**
 * Turns web push on and off for this browser and the signed-in agent.
 *
 * @typedef {"insecure" | "needs_install" | "unsupported" | "blocked"} PushObstacle
 * @typedef {PushObstacle | "on" | "off"} PushState
 */

import { currentLanguage } from "../i18n.js";
import { findWorker, ignoreBrowserRefusal, startWorker } from "../ui/service-worker.js";
import { browserStorage } from "../ui/storage.js";
import { currentAccount, postSignedIn, requestOwnNode } from "./account.js";

// The browser's subscription outlives a sign-in, and a colleague must not inherit it.
const OWNER = "zmqchat-push-owner";
const SERVER_KEY = "zmqchat-push-key";

/** @returns {Promise<PushState>} */
export async function state() {
  return findObstacle() ?? ((await isWanted()) && (await findSubscription()) ? "on" : "off");
}

/**
 * Ask for permission and subscribe. Safari requires a call directly from a click handler.
 * @returns {Promise<PushState | "failed">} "failed" if the browser could not subscribe
 */
export async function enable() {
  const isGranted = !findObstacle() && (await Notification.requestPermission()) === "granted";
  return isGranted ? subscribe() : state();
}

export async function disable() {
  await postSignedIn("/api/push/unsubscribe", {});
  browserStorage.set(OWNER, "");
  await unsubscribeBrowser();
}

/**
 * Subscribe again if the agent has turned push on: the sign-in, the language or the browser's
 * subscription may have changed.
 * @returns {Promise<PushState | "failed">}
 */
export async function refresh() {
  const obstacle = findObstacle();
  if (obstacle) return obstacle;
  if (await isWanted()) return subscribe();
  await unsubscribeBrowser(); // or the worker would renew a colleague's subscription
  return "off";
}

/** @returns {PushObstacle | null} */
function findObstacle() {
  if (!isSecureContext) return "insecure";
  if ("PushManager" in window && "Notification" in window && navigator.serviceWorker) {
    return Notification.permission === "denied" ? "blocked" : null;
  }
  const isIosTab = Reflect.get(navigator, "standalone") === false;
  return isIosTab ? "needs_install" : "unsupported";
}

async function isWanted() {
  const owner = browserStorage.get(OWNER);
  if (owner === "" || Notification.permission !== "granted") return false;
  return owner === (await currentAccount()).user;
}

async function findSubscription() {
  return (await findWorker())?.pushManager.getSubscription().catch(ignoreBrowserRefusal);
}

async function unsubscribeBrowser() {
  await (await findSubscription())?.unsubscribe().catch(ignoreBrowserRefusal);
}

/** @returns {Promise<"on" | "failed">} */
async function subscribe() {
  const { key } = (await requestOwnNode({ path: "/api/push/key" })).data;
  const subscription = await subscribeBrowser(key).catch(ignoreBrowserRefusal);
  if (!subscription) return "failed";
  const body = { ...subscription.toJSON(), language: currentLanguage() };
  browserStorage.set(OWNER, await postSignedIn("/api/push/subscribe", body));
  return "on";
}

/** @param {string} key the cluster's public key */
async function subscribeBrowser(key) {
  const { pushManager } = await startWorker();
  // A browser rejects a new key while it has a subscription for another.
  if (browserStorage.get(SERVER_KEY) !== key) await unsubscribeBrowser();
  browserStorage.set(SERVER_KEY, key);
  return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
}
