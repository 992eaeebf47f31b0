/** Building blocks of forms: cards, panels, hints and buttons. Styled by forms.css. */

import { icon, make } from "../../ui/dom.js";

let lastId = 0;

/**
 * Return the ID of an element, assigning one if necessary.
 * @param {Element} element
 */
export function ensureId(element) {
  return (element.id ||= `part-${++lastId}`);
}

/**
 * Set the accessible name of an element that has no visible label.
 * @template {Element} T
 * @param {T} element
 * @param {string} label
 */
export function setAriaLabel(element, label) {
  element.setAttribute("aria-label", label);
  return element;
}

/**
 * @param {string} title
 * @param {...Node} children
 */
export function formCard(title, ...children) {
  return make("section", "form-card", make("h2", "", title), ...children);
}

/**
 * Create a highlighted message that needs attention or a decision.
 * @param {string} title
 * @param {...Node} children
 */
export function panel(title, ...children) {
  return make("div", "form-panel", make("strong", "", title), ...children);
}

/** @param {...(Node | string)} children */
export function row(...children) {
  return make("div", "form-row", ...children);
}

/** @param {...(Node | string)} children */
export function hint(...children) {
  return make("p", "form-hint", ...children);
}

/**
 * @param {string} summary
 * @param {...Node} children hidden until the user expands them
 */
export function disclosure(summary, ...children) {
  return make("details", "", make("summary", "", summary), make("div", "form-stack", ...children));
}

/**
 * Create an ARIA live region. Screen readers announce changes to its content.
 * @param {string} [className]
 * @param {"status" | "alert"} [role]
 */
export function liveRegion(className = "", role = "status") {
  const element = make("div", className);
  element.setAttribute("role", role);
  return element;
}

/**
 * @param {string} text
 * @param {string} href
 */
export function link(text, href) {
  return Object.assign(make("a", "form-link", text), { href });
}

/**
 * @param {string} text
 * @param {string} href opens in a new tab
 */
export function externalLink(text, href) {
  return Object.assign(link(text, href), { target: "_blank", rel: "noreferrer" });
}

/**
 * Create a button that ignores clicks while its action runs.
 * @param {string | Node} label
 * @param {() => unknown} action
 * @param {"" | "light" | "quiet"} [style]
 */
export function button(label, action, style = "light") {
  const element = make("button", style, label);
  element.type = "button";
  element.addEventListener("click", async () => {
    if (element.hasAttribute("aria-disabled")) return;
    element.setAttribute("aria-disabled", "true"); // `disabled` would drop the focus
    try {
      await action();
    } finally {
      element.removeAttribute("aria-disabled");
    }
  });
  return element;
}

/**
 * @param {string} name the icon's name
 * @param {string} label
 * @param {() => unknown} action
 */
export function iconButton(name, label, action) {
  return setAriaLabel(Object.assign(button(icon(name), action, "quiet"), { title: label }), label);
}

/** @param {string} text */
export function codeBlock(text) {
  return make("pre", "form-code", text);
}
