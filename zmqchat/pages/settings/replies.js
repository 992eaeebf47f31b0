/** The "Replies and articles" page. */

import { Api } from "../net/api.js";
import { showPendingChanges } from "../net/load-state.js";
import { NodeList } from "../client/nodes.js";
import { account, credentials } from "../shell/forms/api.js";
import { ReplyEditor } from "../shell/replies/editor.js";
import { Library } from "../shell/replies/library.js";
import { getCards } from "./cards.js";
import { makeSuggestionsCard } from "./suggestions.js";
import { currentSite, siteName } from "./website/sites.js";
import { usedLanguages } from "./website/texts.js";

export function makeRepliesPage() {
  const library = new Library(new Api(new NodeList([location.origin]), credentials), account, {
    languages: usedLanguages(currentSite()),
    sites: getCards("site").map((site) => [site.item, siteName(site)]),
  });
  showPendingChanges(library.api.changes);
  const editor = new ReplyEditor(library);
  editor.load();
  return { cards: [editor.element, makeSuggestionsCard()], actions: editor.actions };
}
