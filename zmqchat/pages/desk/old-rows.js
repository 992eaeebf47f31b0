/**
 * Tells state/forgetting.js what the desk uses, and clears up after it.
 *
 * @typedef {object} Users
 * @property {string} user the agent's account
 * @property {import("./lists/lists.js").Lists} lists
 * @property {import("./persons/person.js").Person} person
 * @property {import("./search/search.js").Search} search
 * @property {() => string[]} listRowsInUse
 */

import { desk } from "../chat/session.js";
import { serverNow } from "../client/clock.js";
import { listLocalConversations } from "../compose/local-data.js";
import { closeNotifications } from "../ui/browser/notifications.js";
import { lastAction, runningSteps } from "./actions/action-result.js";
import { makeQuery } from "./lists/paging.js";
import { Forgetting } from "./state/forgetting.js";
import { isSearch } from "./state/query.js";

export class OldRows {
  #forgetting;
  #lists;

  /**
   * @param {ConstructorParameters<typeof Forgetting>[0]} sources
   * @param {Users} users
   */
  constructor(sources, users) {
    this.#forgetting = new Forgetting(sources, () => findInUse(users));
    this.#lists = users.lists;
  }

  /** Call this right after the lists were drawn. */
  forgetIfDue() {
    const forgotten = this.#forgetting.runIfDue(serverNow());
    if (forgotten.size === 0) return;
    for (const name of forgotten) closeNotifications(name); // a missed erasure would leave them open
    this.#lists.remove((name) => forgotten.has(name));
  }
}

/** @param {Users} users */
function findInUse({ user, lists, person, search, listRowsInUse }) {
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
      ...[...runningSteps].flat().map(({ name }) => name),
      ...reached,
      ...panels.flat().map(({ conversation }) => conversation),
    ],
    list: showsAll ? { query: makeQuery("all", query.filter), rows: shown, reached } : undefined,
  };
}
