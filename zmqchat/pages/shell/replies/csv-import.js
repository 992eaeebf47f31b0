/**
 * The dialog that imports replies from a CSV file. It shows the result of a dry run first.
 *
 * @typedef {object} Report
 * @property {string[]} added
 * @property {string[]} changed
 * @property {string[]} unchanged
 * @property {number} articles
 * @property {number} publishable
 * @property {string[]} warnings
 * @property {{line: number, message: string}[]} problems
 */

import { markEnglish } from "../../net/failures.js";
import { openDialog } from "../../ui/dialog.js";
import { make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { knownLanguages, languageName } from "../../ui/languages.js";
import { button, hint, liveRegion, setAriaLabel } from "../forms/parts.js";
import { postFile } from "../picture-upload.js";
import { showProblemOf } from "./problems.js";

const MAX_MEGABYTES = 4; // as in features/replies/import_api.py
const MAX_LISTED = 10;

/** @param {string} mainLanguage */
export async function importReplies(mainLanguage) {
  const picker = Object.assign(make("input"), { type: "file", accept: ".csv,.tsv,.txt" });
  const tags = new Set([mainLanguage, ...knownLanguages().map(({ tag }) => tag.toLowerCase())]);
  const language = make("select", "", ...[...tags].map((tag) => new Option(languageName(tag), tag)));
  const [result, errorLabel] = [liveRegion("import-result"), liveRegion("problem", "alert")];
  const confirm = Object.assign(button(t("csv.confirm"), () => send(""), ""), { disabled: true });
  const publish = Object.assign(button(t("csv.publish"), () => send("publish")), { hidden: true });
  /** @type {HTMLDialogElement} */
  const dialog = make(
    "dialog",
    "reply-dialog",
    make("h2", "", t("csv.title")),
    hint(t("csv.hint", { title: "title", text: "text" })),
    make("label", "", t("csv.file"), picker),
    make("label", "", t("settings.language"), language),
    result,
    errorLabel,
    make("div", "answers", button(t("message.cancel"), () => dialog.close(), "quiet"), publish, confirm),
  );
  let lastRequest = 0;
  picker.addEventListener("click", () => {
    picker.value = ""; // the same file may have been corrected
    send("dryRun");
  });
  dialog.addEventListener("change", () => send("dryRun"));
  await openDialog(setAriaLabel(dialog, t("csv.title")));

  /** @param {"" | "dryRun" | "publish"} flag */
  async function send(flag) {
    const isDryRun = flag === "dryRun";
    const [file, request] = [picker.files?.[0], ++lastRequest];
    if (isDryRun) confirm.disabled = publish.hidden = true;
    result.replaceChildren();
    if (!file) return;
    if (file.size > MAX_MEGABYTES * 2 ** 20) return setText(errorLabel, t("csv.too_large", { most: MAX_MEGABYTES }));
    await showProblemOf(errorLabel, async () => {
      /** @type {Report} */
      const report = await postFile(`/api/replies/import?language=${language.value}${flag && `&${flag}=1`}`, file);
      if (request !== lastRequest) return;
      if (!isDryRun && report.problems.length === 0) dialog.close();
      result.replaceChildren(...describe(report));
      if (!isDryRun) return; // rows that cannot be published can still be imported
      publish.hidden = report.problems.length > 0 || report.publishable === 0;
      confirm.disabled = report.problems.length > 0 || report.added.length + report.changed.length === 0;
    });
  }
}

/** @param {Report} report */
function describe({ added, changed, unchanged, articles, warnings, problems }) {
  if (problems.length > 0) {
    const lines = problems.slice(0, MAX_LISTED).map(({ line, message }) => t("csv.problem", { line, message: markEnglish(message) }));
    return [t("refused.bad_argument.csv_content", { cause: "" }), ...lines].map((text) => make("p", "problem", text));
  }
  const counts = { added: added.length, changed: changed.length, unchanged: unchanged.length, articles };
  const names = [...changed, ...added];
  const sample = [...names.slice(0, MAX_LISTED), ...(names.length > MAX_LISTED ? ["…"] : [])].join(" · ");
  return [make("strong", "", t("csv.summary", counts)), hint(sample), ...warnings.map((text) => make("p", "reply-flag", markEnglish(text)))];
}
