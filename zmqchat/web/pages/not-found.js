/** The 404 page. Applies the user's language and theme. */

import "./ui/theme.js";
import "./i18n.js";
