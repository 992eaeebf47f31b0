/** The desk's search: the palette, and the list of all results that it can open. */

import { byId } from "../../ui/dom.js";
import { Palette } from "./palette.js";
import { ResultList } from "./result-list.js";
import { conversationUnlisted, messageEdited } from "../state/signals.js";

export class Search {
  palette;
  #sources;
  #list;

  /** @param {import("./search-groups.js").SearchSources} sources */
  constructor(sources) {
    this.#sources = sources;
    this.#list = new ResultList(sources);
    this.palette = new Palette(sources, (view) => this.#list.open(view));
    const button = byId("search-open", HTMLButtonElement);
    button.addEventListener("click", () => this.open());
    button.addEventListener("keydown", (event) => {
      if (event.key !== "ArrowDown") return;
      event.preventDefault();
      this.#list.focus();
    });
    conversationUnlisted.subscribe((name) => this.forget(name));
    messageEdited.subscribe((message) => this.onEdit(message));
  }

  /** @param {import("./search-groups.js").LabelSource} labels */
  setLabels(labels) {
    this.#sources.labels = labels;
  }

  /** @param {(query: string, id?: number) => void} open shows set-aside mail, which is searched from now on */
  setSetAside(open) {
    this.#sources.openSetAside = open;
  }

  get hasFocus() {
    return this.palette.isOpen || this.#list.hasFocus;
  }

  /** Open the palette. If results are listed, their query can be refined. */
  open() {
    this.palette.open(this.#list.view.request.query);
  }

  /** Show the lists again. */
  close() {
    this.palette.close();
    this.#list.close();
  }

  /** @param {string} conversation an erased or hidden conversation */
  forget(conversation) {
    for (const { view } of [this.palette, this.#list]) view.forget(conversation);
  }

  /** @param {import("../../client/protocol.js").Message} message an edited or withdrawn message */
  onEdit(message) {
    for (const { view } of [this.palette, this.#list]) view.onEdit(message);
  }

  /** Discard the results, and search again. */
  refresh() {
    for (const { view } of [this.palette, this.#list]) view.refresh();
  }
}
