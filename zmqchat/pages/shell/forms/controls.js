/**
 * Form controls with a common interface. Like native inputs, they fire `input` while the user
 * edits and `change` when the value is complete.
 *
 * @typedef {object} Control
 * @property {HTMLElement} element
 * @property {() => any} get
 * @property {(value: any) => void} set
 * @property {(value: any) => string} [describe] formats a value for the user
 *
 * @typedef {[value: any, label: string][]} Options
 */

import { icon, make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { hideFromPasswordManagers } from "./autofill.js";
import { ensureId } from "./parts.js";

/** Input properties for addresses and other technical text. */
export const NO_AUTOCORRECT = Object.freeze({ spellcheck: false, autocapitalize: "none", dir: "ltr" });

/**
 * Report a change that a script made on behalf of the user.
 * @param {HTMLElement} element
 */
export function notifyChange(element) {
  for (const type of ["input", "change"]) element.dispatchEvent(new Event(type, { bubbles: true }));
}

/**
 * Create an input. Password managers are told to ignore it, unless `autocomplete` asks for the
 * user's own data. "new-password" does not: it is the only value that stops the browser's own manager.
 * @param {Partial<HTMLInputElement>} [properties]
 * @returns {HTMLInputElement}
 */
export function input(properties = {}) {
  const { autocomplete = "off" } = properties;
  const element = Object.assign(make("input"), { autocomplete }, properties);
  if (autocomplete === "off" || autocomplete === "new-password") hideFromPasswordManagers(element);
  return element;
}

/**
 * @param {Partial<HTMLInputElement>} [properties]
 * @returns {Control} a control whose value is null when it is empty
 */
export function textControl(properties = {}) {
  const element = input(properties);
  return {
    element,
    get: () => element.value.trim() || null,
    set: (value) => (element.value = value ?? ""),
  };
}

/** @returns {Control} */
export function switchControl() {
  const element = input({ type: "checkbox", className: "form-switch" });
  element.setAttribute("role", "switch");
  return checkboxControl(element);
}

/**
 * @param {HTMLInputElement} element
 * @returns {Control}
 */
function checkboxControl(element) {
  return {
    element,
    get: () => element.checked,
    set: (value) => (element.checked = value),
    describe: (value) => t(value ? "form.on" : "form.off"),
  };
}

/**
 * Create a checkbox in the shape of a chip. Styled by alerts.css.
 * @param {string} iconName
 * @param {string} text
 * @returns {Control}
 */
export function chipControl(iconName, text) {
  const choiceInput = input({ type: "checkbox" });
  const chip = make("label", "chip", choiceInput, icon(iconName), make("span", "", text));
  return { ...checkboxControl(choiceInput), element: make("div", "", chip) };
}

/**
 * Create a drop-down menu. Setting a value that is not in the menu adds an option for it.
 * @param {any[]} choices
 * @param {(value: any) => string} describe
 * @returns {Control}
 */
export function menuControl(choices, describe) {
  const values = [...choices];
  const element = make("select", "", ...values.map((value) => new Option(describe(value))));
  return {
    element,
    describe,
    get: () => values[element.selectedIndex],
    set(value) {
      if (!values.includes(value)) {
        values.push(value);
        element.add(new Option(describe(value)));
      }
      element.selectedIndex = values.indexOf(value);
    },
  };
}

/**
 * Create radio buttons styled as a segmented control.
 * @param {Options} options
 * @returns {Control}
 */
export function segmentedControl(options) {
  const group = makeOptionGroup("radio", "form-segments", options);
  return {
    element: group.element,
    get: () => group.get()[0] ?? null,
    set: (value) => group.set([value]),
    describe: (value) => group.describe([value]),
  };
}

/**
 * @param {Options} options
 * @returns {Control} a control whose value lists the checked options
 */
export function checklistControl(options) {
  return makeOptionGroup("checkbox", "form-checklist", options);
}

/**
 * @param {"radio" | "checkbox"} type
 * @param {string} className
 * @param {Options} options
 * @returns {Required<Control>}
 */
function makeOptionGroup(type, className, options) {
  const element = make("div", className);
  const inputs = options.map(([, label]) => {
    const choiceInput = input({ type, name: ensureId(element) });
    element.append(make("label", "choice", choiceInput, make("span", "", label)));
    return choiceInput;
  });
  return {
    element,
    get: () => options.filter((_, index) => inputs[index].checked).map(([value]) => value),
    set: (values) => options.forEach(([value], i) => (inputs[i].checked = values.includes(value))),
    describe: (values) =>
      options.flatMap(([value, label]) => (values.includes(value) ? [label] : [])).join(", "),
  };
}
