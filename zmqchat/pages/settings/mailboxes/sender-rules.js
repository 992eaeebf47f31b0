/**
 * The card with a mailbox's sender rules. Those that "Spam" has added are folded.
 *
 * @typedef {ApiSchemas["SenderRule"]} Rule
 */

import { describeError } from "../../net/failures.js";
import { Refused } from "../../client/rest.js";
import { request } from "../../shell/forms/api.js";
import { menuControl } from "../../shell/forms/controls.js";
import { hint, link, setAriaLabel } from "../../shell/forms/parts.js";
import { refuseIfStale } from "../../shell/forms/stale.js";
import { make, setText } from "../../ui/dom.js";
import { t } from "../../ui/i18n.js";
import { KeyedList } from "../../ui/keyed-list.js";
import { AddressList } from "./address-list.js";
import { keepLoaded } from "../../shell/forms/loading.js";

/** @type {Record<string, import("../../ui/i18n.js").Key>} */
const ACTIONS = {
  let_in: "sender_rules.let_in",
  set_aside: "sender_rules.set_aside",
  form: "sender_rules.form",
};

/** @param {string} mailbox its id */
export function makeSenderRulesCard(mailbox) {
  const path = `/api/mailboxes/${mailbox}/sender-rules`;
  const newAction = makeActionMenu(t("sender_rules.action"));
  const editor = new AddressList(
    { title: t("sender_rules.title"), help: t("sender_rules.hint"), label: t("sender_rules.new") },
    (sender) => send({ sender, action: newAction.get() }),
    describe,
  );
  const [spamTitle, spamList] = [make("summary"), make("ul", "address-list")];
  const spamFold = make("details", "", spamTitle, spamList);
  const [rows, spamRows] = [editor.list, spamList].map(
    (list) =>
      new KeyedList(list, { getKey: ({ sender }) => sender, make: makeRow, update: updateRow }),
  );
  const setAsideLink = link(t("set_aside.title"), "/desk?list=set-aside");
  let stored = { rules: /** @type {Rule[]} */ ([]), limit: Infinity };
  editor.field.after(newAction.element);
  editor.element.append(spamFold, hint(setAsideLink));
  spamFold.addEventListener("toggle", render);
  render();
  const rules = keepLoaded(
    () => request(path),
    (loaded) => {
      stored = loaded;
      render();
    },
  );
  keepLoaded(
    () => request("/api/set-aside/counts"),
    ({ mailboxes }) => {
      const count = mailboxes[mailbox] ?? 0;
      setText(setAsideLink, t("sender_rules.set_aside_count", { count }));
    },
  );
  return editor.element;

  /** @param {{sender: string, action: string | null}} change */
  async function send(change) {
    const typed = change.sender.toLowerCase(); // the node stores a domain with a leading "@"
    const findRule = () => stored.rules.find(({ sender }) => [typed, `@${typed}`].includes(sender));
    const seen = describeRule(findRule());
    try {
      stored = await request(path);
      refuseIfStale(describeRule(change), seen, describeRule(findRule()));
      rules.set("", await request(path, change));
    } finally {
      render(); // after a failure, a menu shows the stored action again
    }
  }

  function render() {
    const spamRules = stored.rules.filter(({ spam }) => spam);
    rows.show(stored.rules.filter(({ spam }) => !spam));
    spamRows.show(spamFold.open ? spamRules : []);
    spamFold.hidden = spamRules.length === 0;
    setText(spamTitle, t("sender_rules.spam_count", { count: spamRules.length }));
  }

  /** @param {Rule} rule */
  function makeRow({ sender }) {
    const menu = makeActionMenu(sender);
    menu.element.addEventListener("change", () => {
      const action = menu.get();
      editor.run(() => send({ sender, action }));
    });
    return editor.makeRow(sender, () => send({ sender, action: null }), menu.element);
  }

  /** @param {unknown} error */
  function describe(error) {
    if (!(error instanceof Refused && error.code === "bad_argument")) return describeError(error);
    return t(stored.rules.length < stored.limit ? "sender_rules.invalid" : "invalid.too_many");
  }
}

/**
 * @param {HTMLElement} row
 * @param {Rule} rule
 */
function updateRow(row, { action }) {
  row.getElementsByTagName("select")[0].selectedIndex = Object.keys(ACTIONS).indexOf(action);
}

/** @param {{action: string | null} | undefined} rule */
function describeRule(rule) {
  return { action: t(rule?.action ? ACTIONS[rule.action] : "form.empty") };
}

/** @param {string} label */
function makeActionMenu(label) {
  const menu = menuControl(Object.keys(ACTIONS), (action) => t(ACTIONS[action]));
  setAriaLabel(menu.element, label);
  return menu;
}
