/**
 * Ideas for new replies: answers that the team often writes, and frequent questions without one.
 *
 * @typedef {ApiSchemas["Proposal"] & {isQuestion: boolean}} Proposal
 */

import { Resource } from "../../net/resource.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { button, hint } from "../forms/parts.js";
import { TIMEOUT_MS } from "./library.js";

const MAX_LISTED = 3; // of each kind, so that the replies stay in view; the others move up

export class Proposals {
  /** @type {Resource<Proposal[]>} */
  content;
  #library;

  /**
   * @param {import("./library.js").Library} library
   * @param {() => void} onChanged
   */
  constructor(library, onChanged) {
    this.#library = library;
    this.content = new Resource(() => this.#fetch(), onChanged);
  }

  get #all() {
    return this.content.data ?? [];
  }

  async #fetch() {
    return (await Promise.all([this.#read(false), this.#library.mayPublish ? this.#read(true) : []])).flat();
  }

  /** @param {string} id */
  find(id) {
    return this.#all.find((proposal) => draftId(proposal) === id);
  }

  /** @returns {import("./list.js").Group[]} */
  get groups() {
    const { draftIds } = this.#library;
    return [false, true].map((isQuestion) => [
      describeKind(isQuestion),
      this.#all
        .filter((proposal) => proposal.isQuestion === isQuestion)
        .map(toRow)
        .filter(({ id }, index) => index < MAX_LISTED || draftIds.includes(id)),
      true,
    ]);
  }

  /**
   * A customer's question is not copied: a reply would outlive the customer's erasure.
   * @param {string} id
   */
  toFields(id) {
    const proposal = this.find(id);
    return proposal && !proposal.isQuestion ? { texts: { [this.#library.languages[0]]: proposal.text } } : {};
  }

  /** @param {string} id */
  async dismiss(id) {
    const proposal = this.find(id);
    if (!proposal) return;
    const { api } = this.#library;
    const body = { dismiss: proposal.id };
    if (proposal.isQuestion) await api.changes.send("/api/unanswered-questions", { body, repeat: "safe" });
    else await api.changes.send("/api/reply-proposals", { body, repeat: "safe" });
    this.content.set("", this.#all.filter((other) => draftId(other) !== id));
  }

  /** @param {boolean} isQuestion */
  async #read(isQuestion) {
    const route = isQuestion ? "/api/unanswered-questions" : "/api/reply-proposals";
    const { data } = await this.#library.api.get(route, { timeoutMs: TIMEOUT_MS });
    return data.map((row) => ({ ...row, isQuestion }));
  }
}

/**
 * @param {Proposal} proposal
 * @param {() => unknown} dismiss
 */
export function makeBanner({ isQuestion, text }, dismiss) {
  const detail = hint(isQuestion ? make("bdi", "", text) : t("proposals.often_hint"));
  return [make("div", "", make("strong", "", describeKind(isQuestion)), detail), button(t("proposals.dismiss"), dismiss, "quiet")];
}

/** @param {boolean} isQuestion */
function describeKind(isQuestion) {
  return t(isQuestion ? "proposals.unanswered" : "proposals.often");
}

/** @param {Proposal} proposal */
function draftId({ id, isQuestion }) {
  return (isQuestion ? "question-" : "answer-") + id;
}

/** @param {Proposal} proposal */
function toRow(proposal) {
  const detail = t(proposal.isQuestion ? "proposals.asked_by" : "proposals.sent_to", { count: proposal.customers });
  return { id: draftId(proposal), title: proposal.text.replace(/\{[^{}]*\}/g, "…"), detail };
}
