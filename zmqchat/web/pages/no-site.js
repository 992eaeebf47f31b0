/** The error page for a site without a chat. Applies the user's language and theme. */

import "./ui/theme.js";
import "./i18n.js";

// Notify the widget on any host page, so that the widget can show its own error message.
if (parent !== window) parent.postMessage({ zmqchat: 1, type: "not_listed", isFinal: true }, "*");
