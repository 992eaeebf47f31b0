/** The "Integrations" page: outside services that help agents to answer, and API tokens. */

import { getCards } from "../cards.js";
import { makeAssistCard } from "./assist.js";
import { makeOrdersCard } from "./orders.js";
import { makeTokensCard } from "./tokens.js";

export function makeIntegrationsPage() {
  return {
    cards: [
      ...getCards("assist").map(makeAssistCard),
      ...getCards("orders").map(makeOrdersCard),
      makeTokensCard(),
    ],
  };
}
