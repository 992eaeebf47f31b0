/** A logo control that accepts an uploaded picture or an image URL. */

import { input, notifyChange, NO_AUTOCORRECT } from "../forms/controls.js";
import { button, labelled, liveRegion, row } from "../forms/parts.js";
import { make, setText } from "../ui/dom.js";
import { uploadPicture } from "../ui/picture-upload.js";
import { t } from "../i18n.js";
import { attempt } from "./api.js";

const UPLOAD_PREFIX = "/api/pictures/";

/** @returns {import("../forms/controls.js").Control} */
export function logoControl() {
  let uploadedPath = "";
  const picture = Object.assign(make("img", "logo-sample"), { alt: "" });
  const file = input({ type: "file", accept: "image/*" });
  const address = input({ ...NO_AUTOCORRECT, inputMode: "url", placeholder: t("logo.address") });
  const upload = button("", () => file.click());
  const remove = button(t("logo.remove"), () => choose(null), "quiet");
  const problem = liveRegion("problem", "alert");
  const controls = row(picture, upload, remove, labelled(address, t("logo.address")));
  const element = make("div", "", controls, problem);
  picture.addEventListener("error", () => {
    picture.hidden = true;
    setText(problem, t("logo.broken"));
  });
  file.addEventListener("change", async () => {
    const [chosen] = file.files ?? [];
    if (chosen) await attempt(problem, async () => choose(await uploadPicture(chosen)));
    file.value = "";
  });
  return {
    element,
    set,
    get: () => address.value.trim() || uploadedPath || null,
    describe: (value) => (value?.startsWith(UPLOAD_PREFIX) ? t("logo.uploaded") : value),
  };

  /** @param {string | null} value */
  function set(value) {
    uploadedPath = value?.startsWith(UPLOAD_PREFIX) ? value : "";
    address.value = uploadedPath ? "" : (value ?? "");
    picture.hidden = remove.hidden = !value;
    if (value) picture.src = value;
    setText(upload, t(value ? "logo.replace" : "logo.upload"));
    setText(problem, "");
  }

  /** @param {string | null} value */
  function choose(value) {
    set(value);
    upload.focus();
    notifyChange(element);
  }
}
