/**
 * Finds the commands that match a query, as rows of the palette.
 *
 * @typedef {import("./commands.js").Command} Command
 * @typedef {import("./palette.js").SearchOption} SearchOption
 */

import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { tokenize } from "../../ui/search-text.js";
import { showError } from "../../ui/toasts.js";
import { commandText, isAvailable, makeKeycaps, runCommand } from "../shortcuts.js";
import { excerpt } from "./highlight.js";
import { makeHit } from "./search-groups.js";

const MAX_ROWS = 12; // enough for all that "settings" finds
// Scripts in which a word need not follow a space.
const UNSPACED = /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}\p{sc=Arabic}]/u;

export class CommandResults {
  #commands;
  #desk;

  /**
   * @param {readonly Command[]} commands
   * @param {object} desk
   * @param {() => string | null} desk.conversation the open conversation
   * @param {(conversation: string) => string} desk.getName
   * @param {() => void} desk.closePalette
   */
  constructor(commands, desk) {
    this.#commands = commands;
    this.#desk = desk;
  }

  /**
   * @param {string} query
   * @param {boolean} showsAll whether a query without words finds all commands, or the common ones
   * @returns {SearchOption[]}
   */
  find(query, showsAll) {
    const words = tokenize(query);
    const conversation = this.#desk.conversation();
    const name = conversation === null ? "" : this.#desk.getName(conversation);
    if (words.length === 0) {
      const titles = { conversation: t("palette.with", { name }), go: t("palette.go"), you: t("palette.you") };
      const listed = this.#commands.filter((command) => (showsAll || command.isCommon) && isAvailable(command));
      return listed.map((command) => this.#toOption(command, titles[command.group], "", ""));
    }
    const found = this.#listAvailable().filter((command) => matches(command, words));
    const isExact = (/** @type {Command} */ command) => tokenize(commandText(command)).join() === words.join();
    found.sort((left, right) => Number(isExact(right)) - Number(isExact(left)));
    return found.slice(0, MAX_ROWS).map((command) => {
      const detail = command.detail?.() || (command.group === "conversation" ? name : "");
      return this.#toOption(command, t("palette.commands"), query, detail);
    });
  }

  /** @returns {Command[]} the available commands, followed by their variants */
  #listAvailable() {
    const available = this.#commands.filter(isAvailable);
    return [...available, ...available.flatMap((command) => command.variants?.() ?? [])];
  }

  /**
   * @param {Command} command
   * @param {string} group
   * @param {string} query
   * @param {string} detail
   * @returns {SearchOption}
   */
  #toOption(command, group, query, detail) {
    const key = this.#getKey(command);
    const title = make("span", "", ...excerpt(commandText(command), query, Infinity, Infinity));
    const keys = make("span", "keys", ...makeKeycaps(command.keys));
    const open = () => {
      // A colleague may have changed the conversation, so that its button now does the opposite.
      const current = this.#listAvailable().find((other) => this.#getKey(other) === key);
      if (!current?.opensPalette) this.#desk.closePalette();
      if (current) runCommand(current);
      else showError(t("palette.outdated"));
    };
    return { key, group, label: makeHit(command.icon, title, [detail], keys), open };
  }

  /** @param {Command} command */
  #getKey(command) {
    const conversation = command.group === "conversation" && this.#desk.conversation();
    return JSON.stringify([conversation, commandText(command), command.id]);
  }
}

/**
 * Whether each word begins a word of the command. The name of a colleague or label alone does not
 * find a variant, because it may as well be a search for that name.
 * @param {Command} command
 * @param {string[]} words
 */
function matches(command, words) {
  /** @param {string} text */
  const hasAll = (text) => {
    const own = tokenize(text);
    return words.every((word) => own.some((one) => (UNSPACED.test(word) ? one.includes(word) : one.startsWith(word))));
  };
  const { argument = "", group, detail } = command;
  const place = group === "go" ? (detail?.() ?? "") : ""; // "settings" finds the settings pages
  return hasAll(`${commandText(command)} ${place}`) && !hasAll(argument);
}
