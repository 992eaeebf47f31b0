/**
 * The dialogs for linking conversations, and for choosing those to download or erase.
 *
 * @typedef {import("./person.js").Related} Related
 */

import { formatDay } from "../../chat/days.js";
import { api, names } from "../../chat/session.js";
import { showLoadState } from "../../net/load-state.js";
import { Resource } from "../../net/resource.js";
import { openDialog } from "../../ui/dialog.js";
import { make, makeAddress, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { watchFinishedText } from "../../ui/ime.js";
import { delivery, details, person } from "../components.js";
import { kindName } from "../../shell/channel-kinds.js";
import { getCustomerChannel } from "../conversation/channels.js";

const SEARCH_DELAY_MS = 250;
const MAX_QUERY_CHARS = 254;

/** @param {Related} related */
export function describeRelated({ displayName, channel, address, verified, updateTime }) {
  const facts = [kindName(channel), formatDay(new Date(updateTime))];
  return makeSummary(displayName, { address, verified }, facts);
}

/**
 * @param {string} name
 * @param {{address?: string, verified?: boolean}} email
 * @param {string[]} facts
 */
function makeSummary(name, { address = "", verified = false }, facts) {
  const state = address ? [t(verified ? "customer.verified" : "person.unverified")] : [];
  return make(
    "span",
    "person-summary",
    make("span", "", make("bdi", "", name)),
    address && address !== name ? make("small", "", makeAddress(address)) : "",
    make("small", "", [...state, ...facts].join(" · ")),
  );
}

/**
 * @param {string} customer the open conversation
 * @param {Related} other
 */
export async function confirmLink(customer, other) {
  const channel = kindName(getCustomerChannel(customer));
  const address = details.addresses[0] ?? { address: delivery.getChannel(customer)?.handle };
  const own = makeSummary(names.get(customer), address, [channel]);
  const content = [
    make("div", "person-pair", own, describeRelated(other)),
    other.proven ? "" : make("p", "", t("person.unproven")),
    make("p", "", t("person.effect")),
  ];
  return (await ask(t("person.question"), content, make("button", "", t("person.link")))) === "yes";
}

/** @param {Related} other */
export async function confirmUnlink(other) {
  const content = [describeRelated(other), make("p", "", t("person.unlink_effect"))];
  const title = t("person.unlink_title", { name: other.displayName });
  return (await ask(title, content, make("button", "", t("person.unlink")))) === "yes";
}

/**
 * Let the agent search for another customer.
 * @param {string} customer
 * @returns {Promise<Related | undefined>}
 */
export async function findCustomer(customer) {
  const input = Object.assign(make("input"), { dir: "auto", autocomplete: "off", maxLength: MAX_QUERY_CHARS });
  const [results, status] = [make("div", "person-results"), make("small")];
  const candidates = new Resource(search, draw);
  let timer = 0;
  status.setAttribute("role", "status");
  watchFinishedText(input, () => {
    clearTimeout(timer);
    candidates.close();
    draw();
    if (input.value.trim()) timer = window.setTimeout(() => candidates.open(input.value), SEARCH_DELAY_MS);
  });
  input.addEventListener("keydown", (event) => {
    if (!["Enter", "ArrowDown"].includes(event.key)) return;
    event.preventDefault();
    results.querySelector("button")?.focus();
  });
  const choice = await ask(t("person.link_with"), [make("label", "person-search", t("person.find"), input), status, results]);
  clearTimeout(timer);
  const chosen = candidates.data?.find(({ conversation }) => conversation === choice);
  candidates.close();
  return chosen;

  /**
   * @param {string} q
   * @returns {Promise<ApiSchemas["RelatedConversation"][]>}
   */
  async function search(q) {
    const path = `/api/conversations/${encodeURIComponent(customer)}/person/candidates`;
    return (await api.search(path, { q })).data;
  }

  function draw() {
    const list = candidates.data ?? [];
    const summary = list.length > 0 ? t("search.found", { count: list.length }) : t("search.nothing");
    setText(status, candidates.state === "loaded" ? summary : "");
    showLoadState(results, input.value.trim() ? candidates : { state: "loaded" }, t("customer.title"));
    results.replaceChildren(...list.map((one) => Object.assign(make("button", "quiet", describeRelated(one)), { value: one.conversation })));
  }
}

/**
 * Confirm an action on a customer, and ask which other conversations it includes. Those that the
 * node includes are selected and locked. Any other may be a stranger's.
 * @param {string} customer
 * @param {{related: Related[], coverage: import("./coverage.js").Coverage}} choice
 * @param {{title: string, button: HTMLButtonElement, describe?: (chosen: string[]) => string}} options
 * @returns {Promise<string[]>} the conversations to send a request for; none if cancelled
 */
export async function chooseConversations(customer, { related, coverage }, { title, button, describe = () => "" }) {
  const boxes = related.map((one) => Object.assign(make("input"), { type: "checkbox", value: one.conversation }));
  const text = make("p");
  let chosen = [customer];
  const update = () => {
    const selected = boxes.filter((box) => box.checked && !box.disabled).map((box) => box.value);
    chosen = coverage.listRequests([customer, ...selected]);
    for (const box of boxes) {
      box.disabled = !chosen.includes(box.value) && chosen.some((name) => coverage.covers(name, box.value));
      box.checked = box.disabled || selected.includes(box.value);
    }
    setText(text, describe(chosen));
  };
  const choices = make("fieldset", "", make("legend", "", t("person.include")), make("small", "", t("person.include_hint")));
  choices.append(...related.map((one, i) => make("label", "choice", boxes[i], describeRelated(one))));
  choices.addEventListener("change", update);
  update();
  text.setAttribute("aria-live", "polite");
  return (await ask(title, [related.length > 0 ? choices : "", text], button)) === "yes" ? chosen : [];
}

/**
 * @param {string} title
 * @param {(HTMLElement | string)[]} content
 * @param {HTMLButtonElement} [confirm]
 * @returns {Promise<string>} the value of the pressed button: "yes" for `confirm`, "" if cancelled
 */
async function ask(title, content, confirm) {
  const cancel = make("button", "quiet", t("message.cancel"));
  const buttons = make("div", "answers", cancel, confirm ? Object.assign(confirm, { value: "yes" }) : "");
  const form = Object.assign(make("form", "question", make("h2", "", title), ...content, buttons), { method: "dialog" });
  const dialog = make("dialog", "person-dialog", form);
  const texts = [...form.querySelectorAll("h2, p")].map((element) => element.textContent);
  dialog.setAttribute("aria-label", texts.join(" ").trim());
  dialog.dataset.customer = person.name ?? "";
  return openDialog(dialog);
}

/** Close the dialogs of a conversation that is no longer open, as after its erasure. */
export function closeOutdatedDialogs() {
  for (const dialog of document.querySelectorAll("dialog")) {
    if (dialog.matches(".person-dialog") && dialog.dataset.customer !== person.name) dialog.close();
  }
}
