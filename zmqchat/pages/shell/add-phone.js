/**
 * Adds a phone by QR code. The code only opens the sign-in page with the name filled in, so a photo
 * of the screen gives no access, and the usual rules for second factors and single sign-on apply.
 */

import { account, attempt, request } from "./forms/api.js";
import { IS_LOCALHOST } from "./forms/local-address.js";
import { button, hint, link, liveRegion } from "./forms/parts.js";
import { openDialog } from "../ui/dialog.js";
import { make } from "../ui/dom.js";
import { t } from "../ui/i18n.js";

export function makeAddPhoneButton() {
  return button(t("phone.add"), async () => {
    const close = make("button", "light", t("files.close"));
    const content = [make("h2", "", t("phone.add")), ...(await makeInstructions())];
    const form = make("form", "add-phone", ...content, make("div", "answers", close));
    form.method = "dialog";
    const dialog = make("dialog", "", form);
    dialog.setAttribute("aria-label", t("phone.add"));
    await openDialog(dialog);
  });
}

/** @returns {Promise<Node[]>} the code with its steps, or the reason why a phone cannot sign in */
async function makeInstructions() {
  const { origin, protocol } = location;
  if (IS_LOCALHOST) return [make("p", "", t("phone.local"))];
  if (!account.hasPassword && !account.sso) return [link(t("devices.needs_password"), "/profile")];
  const image = Object.assign(make("img"), { alt: t("phone.code", { address: origin }) });
  const errorLabel = liveRegion("problem", "alert");
  const load = async () => {
    image.src = (await request(`/api/me/phone-link?origin=${encodeURIComponent(origin)}`)).qrCode;
  };
  if (!(await attempt(errorLabel, load))) return [errorLabel];
  const scan = t("phone.scan", { address: `${origin}/desk` });
  if (protocol !== "https:") return [image, make("p", "", scan), hint(t("phone.no_https"))];
  const steps = [scan, t("phone.install"), t("phone.alerts", { button: t("push_offer.enable") })];
  return [image, make("ol", "", ...steps.map((step) => make("li", "", step)))];
}
