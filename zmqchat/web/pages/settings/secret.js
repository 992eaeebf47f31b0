/** Creates or replaces the secret of a site or webhook, and shows it once. */

import { button, codeBlock, copyButton, hint, liveRegion, panel, row } from "../forms/parts.js";
import { confirmDialog } from "../ui/confirm.js";
import { make, setText } from "../ui/dom.js";
import { t } from "../i18n.js";
import { attempt, enqueue } from "./api.js";

const STATES = /** @type {const} */ ({
  none: "secret.none",
  stored: "secret.stored",
  file: "secret.file",
  unreadable: "secret.unreadable",
});

/** @param {import("./cards.js").Card} card */
export function secretSection(card) {
  const state = hint();
  const output = make("div");
  const problem = liveRegion("problem", "alert");
  const action = button("", create);
  let isPending = false;
  card.watch(() => {
    setText(state, t(STATES[card.secret]));
    setText(action, t(card.secret === "none" ? "secret.create" : "secret.replace"));
    action.hidden = card.secret === "file";
  });
  return { element: make("div", "form-stack", output, row(action, state), problem), create };

  async function create() {
    if (isPending) return; // a double click would conflict with itself
    const seen = card.secret;
    const answers = { yes: t("secret.replace"), no: t("form.cancel") };
    if (seen === "stored" && !(await confirmDialog(t("secret.question"), answers))) return;
    isPending = true;
    await attempt(problem, async () => {
      const code = codeBlock(await enqueue(() => card.setSecret(undefined, seen)));
      const copy = copyButton(t("secret.copy"), code);
      output.replaceChildren(panel(t("secret.once"), code, row(copy)));
      copy.focus();
    });
    isPending = false;
  }
}
