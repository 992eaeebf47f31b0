/**
 * What stands where there is no page: some words, in the reader's language and light.
 */

import "./ui/theme.js";
import "./i18n.js";
