/** Entry point of the agent desk. */

import { linkedAssignee } from "./desk/address.js";
import { staySignedIn } from "./desk/agent.js";
import { activateDevice } from "./desk/device.js";
import { byId } from "./ui/dom.js";
import { onDemand } from "./ui/on-demand.js";
import { credentials } from "./chat/session.js";
import { activateAppHeader } from "./ui/app-header.js";
import { activateShortcuts } from "./desk/shortcuts.js";
import { activateTabs } from "./desk/tabs.js";
import {
  account,
  chat,
  closeConversation,
  connection,
  lists,
  navigation,
  noteForm,
  openConversation,
  panes,
  search,
} from "./desk/components.js";
import { activateActionRow } from "./desk/action-row.js";
import { activateLabels } from "./desk/labels.js";
import { handleServerEvents } from "./desk/server-events.js";
import { startRendering } from "./desk/view.js";

startRendering();
handleServerEvents();
activateLabels();
activateTabs(byId("tabs", HTMLElement));
activateActionRow();
activateShortcuts({
  next: () => navigation.moveSelection(1),
  previous: () => navigation.moveSelection(-1),
  waiting: () => navigation.openNextWaiting(),
  mine: () => navigation.openOwnWaiting(),
  write: () => {
    if (chat.name === null) return;
    panes.showChat();
    noteForm.mode.switchTo(noteForm.mode.isOn);
  },
  search: () => {
    panes.showLists();
    search.focus();
  },
});
activateAppHeader(account, { chat, connection, countWaiting: () => lists.myWaiting.length });
if (account) staySignedIn(account, credentials);
activateDevice(account);
panes.followHistory((name) => {
  if (name === chat.name) return;
  if (name === null) closeConversation();
  else openConversation(name);
});
if (linkedAssignee !== undefined) {
  const loadFilter = onDemand(() => import("./desk/assignee-filter.js"));
  (await loadFilter())?.filterByAssignee(linkedAssignee);
}
