/**
 * Turns web push on and off for this browser and the signed-in agent.
 *
 * @typedef {"insecure" | "needs_install" | "unsupported" | "blocked"} PushBlocker The reason why
 *   push is unavailable.
 * @typedef {PushBlocker | "on" | "off"} PushState
 */

import { currentLanguage } from "../ui/i18n.js";
import { findWorker, ignoreBrowserRefusal, startWorker } from "../ui/browser/service-worker.js";
import { browserStorage } from "../ui/browser/storage.js";
import { currentAccount } from "./account.js";
import { ownNode } from "./own-node.js";

// This storage key records which account subscribed. The browser's subscription outlives a sign-in,
// and the next user must not inherit it.
const SUBSCRIBER_KEY = "zmqchat-push-owner";
const SERVER_KEY = "zmqchat-push-key"; // storage key of the public key used to subscribe

/** @returns {Promise<PushState>} */
export async function getPushState() {
  return findBlocker() ?? ((await isOptedIn()) && (await findSubscription()) ? "on" : "off");
}

/**
 * Ask for permission and subscribe. In Safari, this must be called directly from a click handler.
 * @returns {Promise<PushState | "failed">} "failed" if the browser could not subscribe
 */
export async function enable() {
  const isGranted = !findBlocker() && (await Notification.requestPermission()) === "granted";
  return isGranted ? subscribe() : getPushState();
}

export async function disable() {
  await ownNode.changes.send("/api/push/unsubscribe", { repeat: "never" });
  browserStorage.set(SUBSCRIBER_KEY, "");
  await unsubscribeBrowser();
}

/**
 * Subscribe again if the agent has turned push on: the sign-in, the language or the browser's
 * subscription may have changed.
 * @returns {Promise<PushState | "failed">}
 */
export async function refresh() {
  const reason = findBlocker();
  if (reason) return reason;
  if (await isOptedIn()) return subscribe();
  await unsubscribeBrowser(); // otherwise the worker would renew another user's subscription
  return "off";
}

/** @returns {PushBlocker | null} */
function findBlocker() {
  if (!isSecureContext) return "insecure";
  if ("PushManager" in window && "Notification" in window && navigator.serviceWorker) {
    return Notification.permission === "denied" ? "blocked" : null;
  }
  const isIosTab = Reflect.get(navigator, "standalone") === false;
  return isIosTab ? "needs_install" : "unsupported";
}

async function isOptedIn() {
  const subscriber = browserStorage.get(SUBSCRIBER_KEY);
  if (subscriber === "" || Notification.permission !== "granted") return false;
  return subscriber === (await currentAccount()).user;
}

async function findSubscription() {
  return (await findWorker())?.pushManager.getSubscription().catch(ignoreBrowserRefusal);
}

async function unsubscribeBrowser() {
  await (await findSubscription())?.unsubscribe().catch(ignoreBrowserRefusal);
}

/** @returns {Promise<"on" | "failed">} */
async function subscribe() {
  const { user } = await currentAccount();
  const { key } = (await ownNode.get("/api/push/key")).data;
  const subscription = await subscribeBrowser(key).catch(ignoreBrowserRefusal);
  if (!subscription) return "failed";
  const json = /** @type {{endpoint: string, keys: {p256dh: string, auth: string}}} */ (
    subscription.toJSON()
  );
  const body = { ...json, language: currentLanguage() };
  // A repeat could turn push on again after the agent has turned it off.
  await ownNode.changes.send("/api/push/subscribe", { body, repeat: "never" });
  browserStorage.set(SUBSCRIBER_KEY, user);
  return "on";
}

/** @param {string} key the cluster's public key */
async function subscribeBrowser(key) {
  const { pushManager } = await startWorker();
  // A browser rejects a new key while it has a subscription with a different key.
  if (browserStorage.get(SERVER_KEY) !== key) await unsubscribeBrowser();
  browserStorage.set(SERVER_KEY, key);
  return pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: key });
}
