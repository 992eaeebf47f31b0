/**
 * The list of replies and articles beside their form. It is a page of the settings, and a dialog at
 * the desk. Needs editor.css.
 */

import { newClientId } from "../../client/client-id.js";
import { rethrowUnexpected } from "../../client/rest.js";
import { showLoadState } from "../../net/load-state.js";
import { icon, make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { button, externalLink } from "../forms/parts.js";
import { importReplies } from "./csv-import.js";
import { ReplyForm } from "./form.js";
import { ReplyList } from "./list.js";
import { showProblemOf } from "./problems.js";
import { makeBanner, Proposals } from "./proposals.js";

export class ReplyEditor {
  #loadState = make("div");
  #banner = make("div", "reply-banner");
  #helpCentre = Object.assign(externalLink(t("replies.help_centre"), "/help"), { hidden: true });
  #add = Object.assign(button(t("replies.add"), () => this.#choose(newClientId())), { disabled: true });
  #library;
  #proposals;
  #list;
  #form;
  #panes;

  /** @param {import("./library.js").Library} library */
  constructor(library) {
    this.#library = library;
    this.#proposals = new Proposals(library, () => this.#show());
    library.onChanged = () => this.#onLoaded();
    this.#list = new ReplyList(library, this.#proposals, (id) => this.#choose(id));
    this.#form = new ReplyForm(library, {
      onChanged: () => this.#show(),
      onSaved: (previousId) => this.#proposals.dismiss(previousId).catch(rethrowUnexpected),
      onRemoved: () => this.#closeDraft(),
    });
    const back = button(t("replies.back"), () => this.#showPane("list"), "quiet");
    back.prepend(icon("back"));
    const detail = make("div", "reply-detail", back, this.#banner, this.#form.element);
    this.#panes = Object.assign(make("div", "reply-panes", this.#list.element, detail), { hidden: true });
    this.element = make("div", "reply-editor", this.#loadState, this.#panes);
    const startImport = () => importReplies(library.languages[0]).then(() => this.load());
    /** Shown beside the title. */
    this.actions = [this.#helpCentre, ...(library.mayPublish ? [button(t("csv.open"), startImport, "quiet")] : []), this.#add];
    library.watchDrafts((id) => this.element.isConnected && this.#onOtherTab(id));
  }

  /** Load the replies, and continue with a draft if there is one. */
  async load() {
    showLoadState(this.#loadState, this.#library.content, t("pages.replies"));
    await this.#library.content.open("");
    if (this.#library.content.state !== "loaded") return;
    this.#open(this.#form.draft.id);
    this.reloadCustomerTexts();
  }

  close() {
    this.#library.content.close();
    this.#proposals.content.close();
    this.#form.close();
  }

  #onLoaded() {
    const { content, draftIds } = this.#library;
    showLoadState(this.#loadState, content, t("pages.replies"));
    if (content.state !== "loaded") return;
    this.#panes.hidden = this.#add.disabled = false;
    const { id, version } = this.#form.draft;
    const isOutdated = (this.#library.find(id)?.version ?? version) !== version;
    if (id === "") this.#open(draftIds[0] ?? newClientId());
    else if (isOutdated && !draftIds.includes(id)) this.#open(id);
    else this.#show();
  }

  reloadCustomerTexts() {
    this.#form.reloadExamples();
    this.#proposals.content.open("");
  }

  focus() {
    this.#form.title.focus();
  }

  /** @param {string} id */
  #onOtherTab(id) {
    if (id !== this.#form.draft.id) this.#show();
    else if (this.#library.draftIds.includes(id)) this.#open(id);
    else this.load(); // it was saved or discarded
  }

  /** @param {string} id */
  #choose(id) {
    if (id !== this.#form.draft.id) this.#open(id);
    this.#showPane("form");
  }

  /** @param {string} id */
  #open(id) {
    this.#form.open(this.#library.openDraft(id, this.#proposals.toFields(id)));
    this.#show();
  }

  #closeDraft() {
    this.#open(newClientId());
    this.#showPane("list");
  }

  /** @param {"list" | "form"} pane a narrow screen shows only one */
  #showPane(pane) {
    this.#panes.classList.toggle("shows-form", pane === "form");
    (pane === "form" ? this : this.#list).focus();
  }

  #show() {
    const { id } = this.#form.draft;
    const proposal = this.#proposals.find(id);
    this.#list.show(id);
    this.#banner.replaceChildren(...(proposal ? makeBanner(proposal, () => this.#dismiss(id)) : []));
    this.#helpCentre.hidden = !this.#library.replies.some((reply) => reply.public);
  }

  /** @param {string} id */
  async #dismiss(id) {
    if (await showProblemOf(this.#form.errorLabel, () => this.#proposals.dismiss(id))) this.#closeDraft();
  }
}
