/** Steps through the matches within the open conversation, while the list shows a search. */

import { byId, make, setText } from "../../ui/dom.js";
import { formatCount, t } from "../../ui/i18n.js";
import { Matches } from "../state/matches.js";

export class EarlierMatch {
  matches = new Matches(() => this.#render());
  #conversation = "";
  #index = 0;
  #lists;
  #position = make("span");
  #button = make("button", "quiet");
  #bar = Object.assign(make("p", "thanks-bar", this.#position, this.#button), {
    id: "match-bar",
    hidden: true,
  });

  /**
   * @param {import("../lists/lists.js").Lists} lists
   * @param {(match: import("../state/matches.js").Match) => void} onJump
   */
  constructor(lists, onJump) {
    this.#lists = lists;
    byId("thanks", HTMLElement).before(this.#bar);
    this.#button.addEventListener("click", () => {
      this.#index = (this.#index + 1) % this.matches.all.length;
      onJump(this.matches.all[this.#index]);
      this.#render();
    });
  }

  /** @param {string | null} selected the open conversation */
  follow(selected) {
    const match = this.#lists.found.byName.get(selected ?? "");
    const conversation = match && match.kind !== "conversation" ? match.conversation : "";
    if (conversation === this.#conversation) return;
    this.#conversation = conversation;
    this.#index = 0;
    // Without the filters, which the conversation may no longer match.
    const fetchPage = () => this.#lists.fetchMatches({ conversation, filters: [], rows: 0 });
    this.matches.find(conversation ? fetchPage : null);
  }

  #render() {
    const { all, page } = this.matches;
    const position = [Math.min(this.#index + 1, all.length), all.length].map(formatCount).join("/");
    this.#bar.hidden = all.length < 2;
    setText(this.#button, t("search.earlier"));
    setText(this.#position, page?.next ? `${position}+` : position);
  }
}
