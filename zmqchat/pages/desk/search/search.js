/** Connects the desk's searches to its events: the palette's, the list's, and the open conversation's. */

import { plainText } from "../../chat/formatting/parse.js";
import { byId } from "../../ui/dom.js";
import { conversationUnlisted, messageEdited } from "../state/signals.js";
import { EarlierMatch } from "./earlier-match.js";
import { Palette } from "./palette.js";

export class Search {
  palette;
  earlierMatch;
  #lists;
  #searches;

  /**
   * @param {import("./search-groups.js").SearchSources} sources
   * @param {import("../lists/lists.js").Lists} lists
   */
  constructor(sources, lists) {
    this.#lists = lists;
    this.palette = new Palette(sources);
    this.earlierMatch = new EarlierMatch(lists, sources.onJump);
    this.#searches = [this.palette.matches, lists.found.matches, this.earlierMatch.matches];
    const button = byId("search-open", HTMLButtonElement);
    button.addEventListener("click", () => this.open());
    button.addEventListener("keydown", (event) => {
      if (event.key !== "ArrowDown") return;
      event.preventDefault();
      lists.focus();
    });
    conversationUnlisted.subscribe((name) => {
      for (const holder of [sources.requests, ...this.#searches]) holder.forget(name);
    });
    messageEdited.subscribe((message) => {
      const text = message.withdrawn ? null : plainText(message, true);
      for (const matches of this.#searches) matches.edit(message.id, text);
    });
  }

  get hasFocus() {
    return this.palette.isOpen;
  }

  /** Open the palette with the list's text, so that it can be refined. */
  open() {
    this.palette.open(this.#lists.query.text ?? "");
  }

  /** Discard the results, and search again. */
  refresh() {
    for (const matches of this.#searches) matches.refresh();
  }
}
