/**
 * What stands where a site has no chat: some words, in the reader's language and light.
 */

import "./ui/theme.js";
import "./i18n.js";

// The widget says it in its own words, whosever page it is on.
if (parent !== window) parent.postMessage({ zmqchat: 1, type: "not_listed" }, "*");
