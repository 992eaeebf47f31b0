/**
 * Ideas for new replies: answers that the team often writes, and frequent questions without one.
 *
 * @typedef {ApiSchemas["Proposal"] & {isQuestion: boolean}} Proposal
 */

import { rethrowUnexpected } from "../../client/rest.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { button, hint } from "../forms/parts.js";

const ANSWERS_PATH = "/api/reply-proposals";
const QUESTIONS_PATH = "/api/unanswered-questions";
const MAX_LISTED = 3; // of each kind, so that the replies stay in view; the others move up

export class Proposals {
  /** @type {Proposal[]} */
  #all = [];
  #library;

  /** @param {import("./library.js").Library} library */
  constructor(library) {
    this.#library = library;
  }

  async load() {
    this.#all = (await Promise.all([this.#read(false), this.#library.mayPublish ? this.#read(true) : []])).flat();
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
    await this.#library.request(proposal.isQuestion ? QUESTIONS_PATH : ANSWERS_PATH, { dismiss: proposal.id });
    this.#all = this.#all.filter((other) => other !== proposal);
  }

  /** @param {boolean} isQuestion */
  async #read(isQuestion) {
    /** @type {Proposal[]} */
    const rows = (await this.#library.request(isQuestion ? QUESTIONS_PATH : ANSWERS_PATH).catch(rethrowUnexpected)) ?? [];
    return rows.map((row) => ({ ...row, isQuestion }));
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
