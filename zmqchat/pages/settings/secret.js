/** Creates or replaces the secret of a site, webhook or shop, and shows it once. */

import { button, codeBlock, hint, liveRegion, panel, row } from "../shell/forms/parts.js";
import { copyButton } from "../shell/forms/copy-button.js";
import { confirmDialog } from "../ui/dialog.js";
import { make, setText } from "../ui/dom.js";
import { t } from "../ui/i18n.js";
import { attempt, enqueue } from "../shell/forms/api.js";

const STATE_KEYS = /** @type {const} */ ({
  none: "secret.none",
  stored: "secret.stored",
  file: "secret.file",
  unreadable: "secret.unreadable",
});

/** @param {import("./cards.js").Card} card */
export function makeSecretSection(card) {
  const stateHint = hint();
  const output = make("div");
  const errorLabel = liveRegion("problem", "alert");
  const createButton = button("", create);
  let isPending = false;
  card.watch(() => {
    setText(stateHint, t(STATE_KEYS[card.secret]));
    setText(createButton, t(card.secret === "none" ? "secret.create" : "secret.replace"));
    createButton.hidden = card.secret === "file";
    if (card.secret === "none") output.replaceChildren(); // the key that it shows was deleted
  });
  return {
    element: make("div", "form-stack", output, row(createButton, stateHint), errorLabel),
    create,
  };

  async function create() {
    if (isPending) return; // a second request would cause a conflict
    const expectedState = card.secret;
    const answers = { yes: t("secret.replace"), no: t("form.cancel") };
    if (expectedState === "stored" && !(await confirmDialog(t("secret.question"), answers))) return;
    isPending = true;
    await attempt(errorLabel, async () => {
      const code = codeBlock(await enqueue(() => card.setSecret(undefined, expectedState)));
      const copy = copyButton(t("secret.copy"), code);
      output.replaceChildren(panel(t("secret.once"), code, row(copy)));
      copy.focus();
    });
    isPending = false;
  }
}
