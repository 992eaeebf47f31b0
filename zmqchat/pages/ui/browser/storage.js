/** Key-value storage that survives a reload, per tab or per browser. */

import { SafeStorage } from "../../client/safe-storage.js";

export const tabStorage = new SafeStorage(() => sessionStorage);
export const browserStorage = new SafeStorage(() => localStorage);
/** Like `browserStorage`, but never delegated. */
export const originStorage = new SafeStorage(() => localStorage);

export const IDENTITY_KEY = "zmqchat-identity";
/** Whether a customer is signed in for this tab only; if so, nothing of theirs may outlast it. */
export const hasTabIdentity = () => tabStorage.get(IDENTITY_KEY) !== "";
export const personalStorage = () => (hasTabIdentity() ? tabStorage : browserStorage);
