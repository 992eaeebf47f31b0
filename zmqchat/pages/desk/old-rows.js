/** Tells state/forgetting.js what the desk uses, and clears up after it. */

import { desk, names } from "../chat/session.js";
import { serverNow } from "../client/clock.js";
import { listLocalConversations } from "../compose/clear-local-data.js";
import { closeNotifications } from "../ui/browser/notifications.js";
import { lastAction } from "./actions/action-result.js";
import {
  account,
  inbox,
  listRowsInUse,
  lists,
  person,
  presence,
  roster,
  search,
} from "./components.js";
import { makeQuery } from "./lists/paging.js";
import { Forgetting } from "./state/forgetting.js";
import { isSearch } from "./state/query.js";

const forgetting = new Forgetting({ inbox, roster, presence, names }, findInUse);

/** Call this right after the lists were drawn. */
export function forgetOldRows() {
  const forgotten = forgetting.runIfDue(serverNow());
  if (forgotten.size === 0) return;
  for (const name of forgotten) closeNotifications(name); // a missed erasure would leave them open
  lists.remove((name) => forgotten.has(name));
}

function findInUse() {
  const user = account?.user ?? desk;
  const { query, reached, shown } = lists;
  const panels = [person.linked, person.offers, person.threads, search.palette.matches.all];
  const showsAll = query.tab === "all" && !isSearch(query);
  return {
    names: [
      desk,
      user,
      ...listRowsInUse(),
      ...listLocalConversations(user),
      ...lists.queue.scheduled.keys(),
      ...lastAction.rows,
      ...reached,
      ...panels.flat().map(({ conversation }) => conversation),
    ],
    list: showsAll ? { query: makeQuery("all", query.filter), rows: shown, reached } : undefined,
  };
}
