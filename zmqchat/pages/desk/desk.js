/** Entry point of the agent desk. */

import { staySignedIn } from "../shell/agent.js";
import { activateDevice, showSignInEnd } from "./status/device.js";
import { byId } from "../ui/dom.js";
import { api, credentials, names } from "../chat/session.js";
import { activateAppHeader } from "../shell/app-header.js";
import { activateCommands } from "./search/commands.js";
import {
  account,
  chat,
  closeConversation,
  connection,
  getLeftChats,
  lists,
  navigation,
  noteForm,
  openConversation,
  ownMessages,
  panes,
  render,
} from "./components.js";
import { activateActionRow } from "./actions/action-row.js";
import { activateBulkBar } from "./actions/bulk-bar.js";
import { watchUnconfirmed } from "./actions/unconfirmed.js";
import { activateLabels } from "./conversation/labels.js";
import { handleServerEvents } from "./server-events.js";
import { startRendering } from "./view.js";
import { activateFilter } from "./lists/filter.js";
import { activateMessageActions } from "../chat/actions/message-actions.js";
import { activateEarlierTexts } from "./conversation/earlier-texts.js";
import { activateThanksBar } from "./conversation/thanks-bar.js";
import { activateEmojiPicker } from "./writing/emoji-picker.js";
import { activateFormatBar } from "./writing/format-bar.js";
import { protectPastedText } from "./writing/pasting.js";
import { ColleagueScheduleList } from "./writing/colleagues-scheduled.js";
import { activateOneHistory } from "./conversation/one-history.js";
import { activateMailMenu } from "./mail/mail-menu.js";
import { activateEditor } from "./letters/editor.js";
import { activateDrafts } from "./lists/drafts.js";
import { activateSeen } from "./seen/seen.js";
import { activateRouteMenu } from "./writing/route-menu.js";
import { activateAssist } from "./assist/menu.js";
import { guardUnconfirmed } from "../compose/unload-guard.js";
import { letterStore } from "./letters/state/desk-store.js";
import { watchStuckAnswers } from "./writing/stuck-answers.js";
import { acceptInput } from "../ui/readiness.js";

acceptInput();
startRendering();
handleServerEvents();
activateLabels();
activateActionRow();
activateBulkBar();
watchUnconfirmed();
guardUnconfirmed(() => api.changes.pendingCount > 0 || chat.outbox.hasUnconfirmed || letterStore.hasUnconfirmed);
if (account) watchStuckAnswers({ api, chat, names, ownMessages, navigation, render });
activateThanksBar();
activateMessageActions(chat, () => noteForm.mode.switchTo(false));
activateEarlierTexts();
activateOneHistory();
activateRouteMenu();
activateEditor();
activateSeen();
activateDrafts();
activateFormatBar(byId("text", HTMLTextAreaElement));
protectPastedText();
activateEmojiPicker(byId("text", HTMLTextAreaElement));
if (account) new ColleagueScheduleList(); // without accounts, agents are indistinguishable
activateAssist();
activateCommands();
const countWaiting = () => lists.queue.myWaiting.filter((name) => !lists.running.live.includes(name)).length + lists.myUnloadedCount;
activateAppHeader(account, { chat, connection, countWaiting, getLeftChats });
if (account) staySignedIn(account, credentials, showSignInEnd);
activateDevice(account);
panes.followHistory((name) => {
  navigation.restoreList();
  if (name === chat.name) return;
  if (name === null) closeConversation();
  else openConversation(name);
});
activateFilter();
activateMailMenu();
