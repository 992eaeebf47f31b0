/**
 * Suggests emoji after a colon and two letters, such as `:sm`.
 *
 * The colon must begin a word, so times and URLs open no list. One letter is not enough, because
 * Enter must still send a message that ends in `:D` or `:p`.
 */

import { make } from "../../ui/dom.js";
import { Listbox } from "../../ui/listbox.js";
import { EMOJI } from "./emoji.js";
import { isPaste } from "./pasting.js";
import { startsWithSlash } from "./slash.js";
import { replaceRange, watchSelection } from "../../shell/writing/field-edits.js";

const QUERY = /(?:^|[\s(\p{Extended_Pictographic}\ufe0f])[:：]([a-z][a-z_]+|\+1)$/iu;
const MAX_QUERY_CHARS = 32;
const MAX_OPTIONS = 8;

/**
 * @param {string} before the text before the cursor
 * @returns {{typed: string, found: {emoji: string, names: string[]}[]}} `typed` has the colon
 */
export function findEmoji(before) {
  const query = QUERY.exec(before.slice(-MAX_QUERY_CHARS))?.[1].toLowerCase();
  if (query === undefined) return { typed: "", found: [] };
  const found = Object.entries(EMOJI).flatMap(([emoji, words]) => {
    const names = words.split(" ");
    return names.some((name) => `_${name}`.includes(`_${query}`)) ? [{ emoji, names }] : [];
  });
  found.sort((a, b) => Number(b.names.includes(query)) - Number(a.names.includes(query)));
  return { typed: before.slice(-query.length - 1), found: found.slice(0, MAX_OPTIONS) };
}

/** @param {{emoji: string, names: string[]}} found */
function makeOption({ emoji, names }) {
  const label = make("span", "", names[0].replaceAll("_", " "));
  label.lang = "en";
  return { key: emoji, label, icon: make("span", "emoji", emoji) };
}

/** @param {HTMLTextAreaElement} field */
export function activateEmojiPicker(field) {
  const otherLists = field.getAttribute("aria-controls") ?? "";
  const list = new Listbox({
    id: `${field.id}-emoji`,
    label: "emoji.title",
    control: field,
    onPick: ({ key }) => insert(key),
  });
  field.setAttribute("aria-controls", `${otherLists} ${list.element.id}`.trim());
  field.setAttribute("aria-autocomplete", "list");
  list.element.classList.add("mention-list", "emoji-list");
  list.element.hidden = true;
  field.parentElement?.before(list.element);

  const find = () => findEmoji(field.value.slice(0, field.selectionEnd));
  let shownFor = "";
  // An empty list would also reset the selected option of the field's other list.
  const close = () => list.selected && list.show([]);
  const insert = (/** @type {string} */ emoji) => {
    const [{ typed }, end] = [find(), field.selectionEnd];
    if (typed) replaceRange(field, end - typed.length, end, emoji);
    close();
  };
  field.addEventListener("input", (event) => {
    if (isPaste(event)) return close(); // or Enter would replace the end of "render :ok"
    const { typed, found } = find();
    if (found.length === 0 || startsWithSlash(field.value)) return close(); // "/" finds replies
    shownFor = typed;
    list.show(found.map(makeOption));
  });
  watchSelection(field, () => list.selected && find().typed !== shownFor && close());
  field.addEventListener("blur", close);
  const onKey = (/** @type {KeyboardEvent} */ event) => {
    if (!list.selected) return;
    if (event.key === "Tab" && !event.shiftKey) insert(list.selected.key);
    else if (event.key === "Escape") close();
    else return;
    event.preventDefault();
    event.stopImmediatePropagation();
  };
  field.addEventListener("keydown", onKey, true);
}
