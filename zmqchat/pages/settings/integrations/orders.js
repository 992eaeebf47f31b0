/**
 * The card of the shop that reports customers' orders.
 *
 * @typedef {{title: string, fields: {label: string, value: string}[]}} Item
 */

import { request, TEST_TIMEOUT_MS } from "../../shell/forms/api.js";
import { input, NO_AUTOCORRECT } from "../../shell/forms/controls.js";
import { Field } from "../../shell/forms/field.js";
import { hint } from "../../shell/forms/parts.js";
import { make } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { makeDeliveryResult } from "../problems.js";
import { makeSecretSection } from "../secret.js";
import { explainLocalAddress, makeServiceCard } from "./service-card.js";

/** @param {import("../cards.js").Card} card */
export function makeOrdersCard(card) {
  const email = input({ ...NO_AUTOCORRECT, inputMode: "email" });
  const key = make(
    "div",
    "form-stack",
    hint(t("orders_card.key_hint")),
    makeSecretSection(card).element,
  );
  card.watch(() => (key.hidden = !card.values.url));
  return makeServiceCard(card, {
    title: t("pages.orders"),
    intro: t("orders_card.intro"),
    exampleUrl: "https://shop.example/orders",
    disclosureKey: "orders_card.disclosure",
    fields: [key, new Field(t("orders_card.email"), email).element],
    test,
  });

  /** @param {AbortSignal} signal */
  async function test(signal) {
    if (card.values.url && card.secret === "none")
      return [makeDeliveryResult({ ok: false, response: "" }, t("orders_card.no_key"))];
    const body = { email: email.value.trim() || undefined };
    const result = await request("/api/orders/test", body, TEST_TIMEOUT_MS, signal);
    const { ok, reason, items } = result;
    if (reason)
      return [
        makeDeliveryResult(result, reason === "not_public" ? explainLocalAddress(card) : undefined),
      ];
    if (!ok) return [makeDeliveryResult(result, t("orders_card.failed"))];
    const title = t("orders_card.passed", { number: items.length });
    return [makeDeliveryResult({ ok, response: "" }, title), ...items.map(makeItem)];
  }
}

/** @param {Item} item */
function makeItem({ title, fields }) {
  const lines = fields.map(({ label, value }) =>
    hint(make("bdi", "", label ? `${label}: ${value}` : value)),
  );
  return make("div", "", make("strong", "", make("bdi", "", title)), ...lines);
}
