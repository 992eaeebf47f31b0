/** A desk's real state modules, without its DOM and connection. Needs a mocked `Date`. */

import { SafeStorage } from "../../zmqchat/pages/client/safe-storage.js";
import { AgentQueue } from "../../zmqchat/pages/desk/state/next.js";
import { Presence } from "../../zmqchat/pages/desk/state/presence.js";
import { Roster } from "../../zmqchat/pages/desk/state/roster.js";
import { RunningChats } from "../../zmqchat/pages/desk/state/running-chats.js";
import { Team } from "../../zmqchat/pages/desk/state/team.js";

const ignore = () => {};

/**
 * @param {string} user
 * @param {{staff: object[], listOnline: () => string[], directory?: object}} node
 */
export function makeTab(user, node, storage = new SafeStorage(() => null)) {
  const names = { update: ignore, setTeam: ignore };
  const socket = async () => ({ names: node.listOnline(), unknown: [], listVersion: 0 });
  const tab = {
    storage,
    inbox: { isLoaded: true },
    roster: new Roster(),
    presence: new Presence({ socket }, names, ignore),
    team: new Team(user, names, async () => node.staff, ignore, {}),
    directory: node.directory,
    typingTracker: { get: () => [] },
    queueDetails: { windows: new Map() },
    query: { tab: "waiting", filter: {} },
  };
  tab.running = new RunningChats(tab, storage);
  tab.queue = new AgentQueue(tab, tab, { now: Date.now, elapsed: Date.now });
  let listVersion = 0;
  tab.connect = () => {
    listVersion = 0;
    return tab.presence.follow();
  };
  tab.onPresence = (change) => {
    listVersion += 1;
    tab.presence.onChange({ opened: [], unknown: [], closed: [], listVersion, ...change });
  };
  return tab;
}

/** The row of a conversation whose last message is by `author`, or else by the customer. */
export function makeHead(conversation, { seq = 1, time = Date.now(), author = null, ...state }) {
  const createTime = new Date(time).toISOString();
  const [sender, receiver] = author ? ["desk", conversation] : [conversation, "desk"];
  return {
    conversation,
    lastSeq: seq,
    deskReadSeq: 0,
    answeredSeq: author ? seq : 0,
    updatedAt: createTime,
    lastMessage: { conversation, seq, sender, receiver, agent: author, createTime },
    case: { status: "open", assignee: null, version: Date.now(), ...state },
  };
}

export const STAFF = [
  ...["maya", "tom", "lea"].map((user) => ({ user, displayName: user, role: "agent" })),
  { user: "bot", displayName: "bot", role: "bot" },
];
