/** The appearance page: a site owner previews the widget and copies its script tag. */

import { copyText } from "../ui/browser/clipboard.js";
import "../ui/cut-text.js";
import { byId, setText } from "../ui/dom.js";
import "../ui/theme.js";
import { t, currentLanguage } from "../ui/i18n.js";
import { acceptInput } from "../ui/readiness.js";

const DEBOUNCE_MS = 400; // delays preview updates during typing
const DEFAULTS = { name: "", colour: "#5b3cc4", greeting: "", position: "auto", theme: "" };

const form = byId("look", HTMLFormElement);
const embedCode = byId("tag", HTMLElement);
const widget = /** @type {any} */ (window).zmqchat;

/** @type {ReturnType<typeof setTimeout> | undefined} */
let timer;
acceptInput();
form.addEventListener("input", () => {
  clearTimeout(timer);
  timer = setTimeout(updatePreview, DEBOUNCE_MS);
});
form.querySelector("select[name=site]")?.addEventListener("change", fillForm);
form.addEventListener("submit", (event) => event.preventDefault());
byId("copy", HTMLButtonElement).addEventListener("click", () => {
  const isCopied = copyText(embedCode);
  setText(byId("copied", HTMLElement), isCopied ? t("look.copied") : "");
});
fillForm();
updatePreview();

/** Fill the form with the site's appearance from nodes.yaml. */
function fillForm() {
  for (const [name, value] of Object.entries({ ...DEFAULTS, ...getSiteAppearance() })) {
    const field = form.elements.namedItem(name);
    if (field instanceof HTMLInputElement || field instanceof HTMLSelectElement) {
      field.value = value;
    }
  }
}

/** @returns {Record<string, string>} */
function getSiteAppearance() {
  const [option] = form.querySelector("select")?.selectedOptions ?? [];
  const { greeting = {}, ...appearance } = JSON.parse(option?.dataset["look"] ?? "{}");
  return { ...appearance, greeting: greeting[currentLanguage()] ?? "" };
}

function updatePreview() {
  const formValues = [...new FormData(form)].map(([name, value]) => [name, `${value}`.trim()]);
  const { site, ...appearance } = Object.fromEntries(formValues);
  setText(embedCode, buildScriptTag({ site, ...appearance }));
  const focused = /** @type {HTMLElement} */ (document.activeElement);
  widget("boot", { ...appearance, site: "" });
  if (matchMedia("(min-width: 801px)").matches) widget("open"); // on phones it covers the form
  /** @type {HTMLElement} */ (document.activeElement).blur();
  focused.focus({ preventScroll: true }); // keep the focus in the form
}

/**
 * @param {Record<string, string>} values the form's values; site defaults are left out of the tag
 */
function buildScriptTag({ site, ...appearance }) {
  const defaults = { ...DEFAULTS, ...getSiteAppearance() };
  const custom = Object.entries(appearance).filter(
    ([name, value]) => value !== Reflect.get(defaults, name),
  );
  const entries = [["site", site || "shop"], ["title", "on"], ...custom];
  const query = new URLSearchParams(entries.slice(0, 2));
  const attributes = [["src", `${location.origin}/widget.js?${query}`]].concat(
    [...entries, ["no-minify", "1"]].map(([name, value]) => [`data-${name}`, value]),
  );
  const attributeText = attributes
    .map(([name, value]) => `${name}="${escapeAttribute(value)}"`)
    .join("\n  ");
  return `<script async ${attributeText}></script>`;
}

/** @param {string} value an attribute value */
function escapeAttribute(value) {
  return value.replaceAll("&", "&amp;").replaceAll('"', "&quot;").replaceAll("<", "&lt;");
}
