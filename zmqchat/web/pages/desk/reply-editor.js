/**
 * The dialog for creating, editing and deleting saved replies.
 *
 * @typedef {import("../net/api.js").Api} Api
 * @typedef {import("../net/protocol.js").Reply} Reply
 */

import { describeError } from "../net/failures.js";
import { make } from "../ui/dom.js";
import { confirmDialog } from "../ui/confirm.js";
import { languages, t } from "../i18n.js";

/** @type {Readonly<Reply>} */
const NEW = Object.freeze({ name: "", en: "", zh: "" });

/**
 * @param {Api} api
 * @returns {Promise<void>} when it is closed
 */
export async function editReplies(api) {
  const problem = make("p", "problem");
  problem.setAttribute("role", "alert");
  const saved = make("p");
  saved.setAttribute("role", "status");
  const choice = make("select");
  choice.setAttribute("aria-label", t("replies.title"));
  const [name, en, zh] = [make("input"), make("textarea"), make("textarea")];
  name.maxLength = 64;
  name.required = true;
  const save = button(t("replies.save"), "");
  const remove = button(t("replies.delete"), "light");
  const close = button(t("replies.close"), "light");
  close.type = "button";
  remove.type = "button";
  const form = make(
    "form",
    "reply-editor",
    make("h2", "", t("replies.title")),
    make("p", "", t("replies.hint", { name: "{name}", agent: "{agent}" })),
    choice,
    labelled(t("replies.name"), name),
    labelled(languages().en, en),
    labelled(languages().zh, zh),
    problem,
    saved,
    make("div", "answers", remove, close, save),
  );
  const dialog = make("dialog", "", form);
  dialog.setAttribute("aria-label", t("replies.title"));
  /** @type {Reply[]} */
  let replies = [];
  let shown = NEW;

  /** Whether there are no unsaved changes, or the user agrees to discard them. */
  const mayLeave = async () => {
    const values = [name.value, en.value, zh.value];
    const isSaved = [shown.name, shown.en, shown.zh].every((text, at) => text === values[at]);
    const answers = { yes: t("replies.discard"), no: t("chat.stay") };
    return isSaved || (await confirmDialog(t("replies.unsaved"), answers));
  };
  const leave = async () => {
    if (await mayLeave()) dialog.close();
  };
  const show = () => {
    shown = replies[Number(choice.value)] ?? NEW;
    [name.value, en.value, zh.value] = [shown.name, shown.en, shown.zh];
    remove.hidden = shown === NEW;
  };
  const read = async () => {
    replies = await api.replies();
    const rows = [t("replies.new"), ...replies.map((reply) => reply.name)];
    const options = rows.map((label, index) => new Option(label, String(index - 1)));
    choice.replaceChildren(...options);
    show();
  };
  /** @param {() => Promise<void>} action */
  const attempt = async (action) => {
    problem.textContent = saved.textContent = "";
    try {
      await action();
      await read();
    } catch (error) {
      problem.textContent = describeError(error);
    }
  };

  choice.addEventListener("change", async () => {
    if (await mayLeave()) show();
    else choice.value = String(replies.indexOf(shown));
  });
  close.addEventListener("click", leave);
  dialog.addEventListener("keydown", (event) => {
    if (event.key !== "Escape" || event.isComposing) return;
    event.preventDefault(); // "cancel" can be prevented only for the first Escape
    leave();
  });
  dialog.addEventListener("cancel", (event) => {
    event.preventDefault();
    leave();
  });
  remove.addEventListener("click", () =>
    attempt(() => api.saveReply({ ...NEW, name: replies[Number(choice.value)].name })),
  );
  form.addEventListener("submit", (event) => {
    event.preventDefault();
    const texts = { name: name.value, en: en.value, zh: zh.value };
    const insteadOf = replies[Number(choice.value)]?.name;
    const isTaken = replies.some((reply) => reply.name === texts.name.trim());
    const isEmpty = !(texts.en.trim() || texts.zh.trim());
    saved.textContent = "";
    problem.textContent = isEmpty ? t("replies.empty") : "";
    if (isTaken && texts.name.trim() !== insteadOf) problem.textContent = t("replies.taken");
    if (problem.textContent) return;
    attempt(async () => {
      await api.saveReply({ ...texts, insteadOf });
      saved.textContent = t("replies.saved", { name: name.value });
    });
  });
  document.body.append(dialog);
  await attempt(async () => {}); // load the replies before the user types
  dialog.showModal();
  name.focus();
  await new Promise((resolve) => dialog.addEventListener("close", resolve));
  dialog.remove();
}

/**
 * @param {string} label
 * @param {HTMLElement} field
 */
function labelled(label, field) {
  return make("label", "", make("span", "", label), field);
}

/**
 * @param {string} label
 * @param {string} className
 */
function button(label, className) {
  return make("button", className, label);
}
