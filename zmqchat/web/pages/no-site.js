/** The error page for a site without a chat. Applies the user's language and theme. */

import "./ui/theme.js";
import "./i18n.js";

// Notify the widget, whatever its origin, so that it can show its own error message.
if (parent !== window) parent.postMessage({ zmqchat: 1, type: "not_listed", isFinal: true }, "*");
