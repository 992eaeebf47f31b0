/**
 * Leniently parses the settings from the script tag or a `boot` call.
 *
 * Invalid values are logged to the console and ignored, so the site's settings in nodes.yaml apply.
 */

const DARK = "(prefers-color-scheme: dark)";

/** @type {Record<string, string[]>} */
const CHOICES = {
  position: ["left", "right"],
  theme: ["light", "dark", "system"],
  lang: ["en", "zh"],
};

/**
 * @param {Record<string, any>} raw
 * @returns {Record<string, any>} "" means the site's default
 */
function parseSettings(raw) {
  /** @type {Record<string, any>} */
  const settings = {};
  for (const [name, value] of Object.entries(raw)) {
    const key = name === "color" ? "colour" : name;
    const text = typeof value === "object" ? value || "" : toText(value);
    const [choices, lower] = [CHOICES[key], `${text}`.toLowerCase()];
    settings[key] = text;
    if (choices) settings[key] = choices.find((one) => lower.startsWith(one)) || "";
    if (key === "colour") settings[key] = toHex(lower);
    if (text && !settings[key]) {
      const expected = choices ? choices.join(" or ") : "a CSS colour";
      console.warn(`zmqchat: data-${name}="${text}" is ignored, expected ${expected}`);
    }
  }
  return settings;
}

/** @param {string} text @returns {string} "#rrggbb" */
function toHex(text) {
  const digits = /^#?([0-9a-f]{3}|[0-9a-f]{6})$/.exec(text);
  if (digits) return `#${digits[1].length === 3 ? digits[1].replace(/./g, "$&$&") : digits[1]}`;
  const ctx = /^[a-z]+$/.test(text) && make("canvas").getContext("2d");
  if (!ctx) return "";
  const unknown = "#010203"; // sentinel: no named colour has this value
  ctx.fillStyle = unknown;
  ctx.fillStyle = text;
  return /^#/.test(ctx.fillStyle) && ctx.fillStyle !== unknown ? ctx.fillStyle : "";
}

/** @param {HTMLElement} root @param {Record<string, any>} look */
function applyTheme(root, { colour, position, theme }) {
  const accent = colour || "#5b3cc4";
  root.style.setProperty("--colour", accent);
  root.style.setProperty("--on", isLight(accent) ? "#000" : "#fff");
  root.setAttribute("position", position || "right");
  const isDark = theme === "dark" || (theme !== "light" && matchMedia(DARK).matches);
  root.toggleAttribute("dark", isDark);
}

/** @param {ShadowRoot} shadow @param {string} text */
function addStyle(shadow, text) {
  try {
    const sheet = new CSSStyleSheet(); // allowed by any Content-Security-Policy
    sheet.replaceSync(text);
    shadow.adoptedStyleSheets = [sheet];
  } catch (_) {
    const style = make("style");
    style.textContent = text;
    shadow.append(style);
  }
}

/** @param {string} colour @returns {boolean} whether white would be hard to read on it */
function isLight(colour) {
  const [red, green, blue] = [1, 3, 5].map((at) => parseInt(colour.slice(at, at + 2), 16) / 255);
  return 0.2126 * red ** 2.2 + 0.7152 * green ** 2.2 + 0.0722 * blue ** 2.2 > 0.183;
}

/** @param {Record<string, any>} user the argument of `identify` */
function toUser({ id, name, token, email, fields }) {
  const copy = JSON.parse(JSON.stringify(fields || {})); // make it safe for postMessage
  return { id: toText(id), name: toText(name), token: toText(token), email: toText(email), fields: copy };
}

/** @param {any} value @returns {string} "" for null, which sites pass for unknown values */
function toText(value) {
  return value === null || value === undefined ? "" : `${value}`.trim();
}

/**
 * @template {keyof HTMLElementTagNameMap} Name
 * @param {Name} name
 */
function make(name) {
  return document.createElement(name);
}
