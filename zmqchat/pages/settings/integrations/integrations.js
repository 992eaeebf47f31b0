/** The "Integrations" page: services that help agents to answer, webhooks, and API tokens. */

import { getCards } from "../cards.js";
import { makeAssistCard } from "./assist.js";
import { makeOrdersCard } from "./orders.js";
import { makeTokensCard } from "./tokens.js";
import { makeWebhooksOverview } from "./webhooks.js";

export function makeIntegrationsPage() {
  return {
    cards: [
      ...getCards("assist").map(makeAssistCard),
      ...getCards("orders").map(makeOrdersCard),
      makeWebhooksOverview(),
      makeTokensCard(),
    ],
  };
}
