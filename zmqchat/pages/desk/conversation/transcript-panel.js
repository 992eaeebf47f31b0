/** The panel that saves a conversation as a file. */

import { saveBlob } from "../../compose/download.js";
import { conversationPath } from "../../client/chat-api.js";
import { describeError } from "../../net/failures.js";
import { make, setText } from "../../ui/dom.js";
import { Popover } from "../../ui/popover.js";
import { showError } from "../../ui/toasts.js";
import { currentLanguage, t } from "../../ui/i18n.js";
import { isSaving, whileSaving } from "../../ui/readiness.js";

/**
 * @param {HTMLElement} anchor
 * @param {import("../../net/api.js").Api} api
 * @param {string} conversation
 * @param {string} name the customer's display name
 */
export function openTranscriptPanel(anchor, api, conversation, name) {
  const formats = make(
    "fieldset",
    "",
    make("legend", "", t("download.format")),
    makeOption(t("download.html"), { value: "html", checked: true }),
    makeOption(t("download.txt"), { value: "txt" }),
    makeOption(t("download.json"), { value: "json" }),
  );
  const notes = makeOption(t("download.internal"), { type: "checkbox", name: "internal" });
  const errorLabel = make("p", "problem");
  errorLabel.setAttribute("role", "alert");
  const zone = Intl.DateTimeFormat().resolvedOptions().timeZone;
  const button = make("button", "", t("download.save"));
  const zoneHint = make("span", "", t("download.zone", { zone }));
  const footer = make("div", "popover-foot", zoneHint, button);
  const form = make("form", "transcript-form", formats, notes, errorLabel, footer);
  const focus = form.querySelector("input") ?? button;
  const title = t("download.title");
  const popover = new Popover({ id: "transcript-panel", title, anchor, content: [form], focus });

  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (isSaving(form)) return;
    try {
      await whileSaving(form, () => save(new FormData(form)));
      popover.close();
    } catch (error) {
      if (form.isConnected) setText(errorLabel, describeError(error));
      else showError(describeError(error));
    }
  });

  /** @param {FormData} values */
  async function save(values) {
    const [format, isInternal] = [String(values.get("format")), values.has("internal")];
    const language = currentLanguage();
    const query = new URLSearchParams({ format, internal: String(isInternal), zone, language });
    const blob = await api.download(`${conversationPath(conversation)}/transcript?${query}`);
    const stem = t(isInternal ? "download.internal_file" : "download.file", { name });
    saveBlob(blob, `${stem}.${format}`);
  }
}

/**
 * @param {string} label
 * @param {Partial<Pick<HTMLInputElement, "type" | "name" | "value" | "checked">>} properties
 */
function makeOption(label, properties) {
  const input = Object.assign(make("input"), { type: "radio", name: "format" }, properties);
  return make("label", "choice", input, label);
}
