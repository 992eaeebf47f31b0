/** The error page for a site without a chat. Applies the user's language and theme. */

import "./ui/theme.js";
import "./i18n.js";

// Lets the widget show its own error message, on any origin.
if (parent !== window) parent.postMessage({ zmqchat: 1, type: "not_listed", isFinal: true }, "*");
