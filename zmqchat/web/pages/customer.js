/**
 * The customer page. The chat starts immediately and asks for a name later. In open mode the name
 * is the account, so it is asked for first.
 *
 * @typedef {{user: string, displayName: string}} Person
 */

import { Availability } from "./customer/availability.js";
import { byId, setText } from "./ui/dom.js";
import { failureWords } from "./net/failures.js";
import { forgetWritten } from "./compose/clear-local-data.js";
import { Reach, forgetAsked } from "./customer/contact-form.js";
import { OpenDoor } from "./customer/open-mode.js";
import { Notices } from "./ui/notices.js";
import { KEY } from "./net/protocol.js";
import { isConfirmed } from "./ui/confirm.js";
import { Refused } from "./net/rest.js";
import { accounts, api, credentials, desk, identityMode, names, startSession } from "./chat/session.js";
import { activateSettings, closeSettings } from "./ui/settings.js";
import { ofTab } from "./ui/storage.js";
import { showToast } from "./ui/toasts.js";
import { download } from "./customer/transcript.js";
import { RatingForm, forgetClosed } from "./customer/rating.js";
import { Unread } from "./customer/unread.js";
import { VOUCHED } from "./customer/site-identity.js";
import { Visit, around } from "./customer/visit.js";
import { VisitorDoor } from "./customer/visitor.js";
import { Hints, Telling } from "./chat/typing.js";
import { deskHintWords } from "./chat/typing-text.js";
import { say, watchLanguage } from "./i18n.js";

const IS_GONE = "zmqchat-gone"; // set to report a deleted conversation after a reload

/** @type {() => import("./chat/timeline.js").Aside} the first row of a conversation */
const greeting = () => ({
  key: "greeting",
  kind: "greeting",
  title: "",
  text: say("composer.greeting"),
  moment: new Date(0),
});

const gone = () => ({
  ...greeting(),
  key: "gone",
  kind: /** @type {const} */ ("act"),
  text: say("name.gone"),
  moment: new Date(),
});

const form = byId("sign-in", HTMLFormElement);
const field = byId("name", HTMLInputElement);
const problem = byId("name-problem", HTMLElement);
const door = accounts
  ? new VisitorDoor(api, credentials, (user) => {
      if (user) forgetWritten(user);
      location.reload();
    })
  : new OpenDoor(api, desk);

activateSettings();
form.addEventListener("submit", async (event) => {
  event.preventDefault();
  const person = await admitted(field.value.normalize("NFC").trim());
  if (form.hidden) return; // submitted twice, and the first attempt succeeded
  if (person) enter(person, person.displayName);
  else field.focus();
});

if (door instanceof VisitorDoor) await door.comeBack();
const known = door.known;
if (known) await welcomeBack(known);
else if (accounts && identityMode === "required") byId("elsewhere", HTMLElement).hidden = false;
else if (accounts) await beginUnnamed();
else askForName();

/** Start the chat for a new visitor without asking for a name. */
async function beginUnnamed() {
  const number = String(Math.floor(1e5 + 9e5 * Math.random()));
  field.value = around.who?.name || say("name.visitor", { number });
  const person = await admitted(field.value.normalize("NFC").trim());
  if (person) enter(person, around.who?.name);
  else form.hidden = false; // shows the error and a retry button
}

function askForName() {
  form.hidden = false;
  field.focus();
}

/**
 * @param {string} name
 * @returns {Promise<Person | null>} null on failure, after showing the error
 */
async function admitted(name) {
  problem.textContent = "";
  if (name === "") {
    problem.textContent = say("name.missing");
    return null;
  }
  form.toggleAttribute("aria-busy", true);
  try {
    return await door.admit(name);
  } catch (error) {
    problem.textContent = failureWords(error);
    return null;
  } finally {
    form.toggleAttribute("aria-busy", false);
  }
}

/** @param {Person} person a returning customer */
async function welcomeBack(person) {
  try {
    await door.renew();
  } catch (error) {
    if (!(error instanceof Refused)) throw error; // the connection will report the refusal
  }
  enter(door.known ?? person);
}

/**
 * @param {Person} person
 * @param {string} [chosenName] the name given by the customer or the site
 */
function enter({ user, displayName }, chosenName = "") {
  form.hidden = true;
  const shown = ["you", "download", "forget", "chat", "reach-open"];
  for (const id of shown) byId(id, HTMLElement).hidden = false;
  showName(displayName);
  const reach = new Reach({
    name: chosenName,
    called: () => names.of(user),
    canName: door instanceof VisitorDoor && !user.includes(VOUCHED),
    save: async ({ name, email }) => {
      if (name && door instanceof VisitorDoor) showName((await door.rename(name)).displayName);
      if (email !== undefined) await api.tellOfCustomer(user, { email });
    },
  });
  byId("reach-open", HTMLButtonElement).addEventListener("click", () => {
    closeSettings();
    reach.open();
  });
  const visit = new Visit(api, user, (email) => reach.know(email));
  around.changed = () => visit.tell();
  const lostBefore = ofTab.recall(IS_GONE) ? [gone()] : [];
  ofTab.remember(IS_GONE, "");
  const hints = new Hints(user, sayWhoTypes);
  watchLanguage(sayWhoTypes);
  const unread = new Unread(desk);
  watchLanguage(showTitle);
  const notices = new Notices({
    isOther: ({ sender }) => sender === desk,
    isOpen: () => true,
    authorOf: ({ agent }) => agent ?? say("service.name"),
    onOpen: () => chat.composer.focus(),
  });
  const availability = new Availability(() => chat.asidesChanged());
  const { chat, connection } = startSession(user, {
    handlers: {
      [KEY.WELCOME]: ({ data }) => {
        telling.connected();
        rating.connected();
        notices.connected(data.time);
        availability.connected();
        told(data.deskHere);
        visit.tell();
      },
      [KEY.DESK]: ({ data }) => told(data.here),
      [KEY.RATE]: ({ data }) => rating.told(data),
      [KEY.MESSAGE]: ({ data }) => {
        hints.written(data);
        notices.written(data);
        unread.add(data);
        showTitle();
        if (data.sender === desk) availability.answered();
        if (data.sender !== user) return;
        availability.written(data.createTime);
        rating.close();
        reach.written();
        visit.tell();
      },
      [KEY.READ]: ({ data }) => {
        if (data.reader === user) read(data.seq);
      },
      [KEY.TYPING]: ({ data }) => hints.told(data),
      [KEY.ERASED]: ({ data }) => {
        if (data.conversation === user) connection.stop("erased");
        else chat.reopen(); // reloading reveals whether this customer was erased
      },
    },
    asides: () => [greeting(), ...lostBefore, ...availability.asides],
    onRead: (_conversation, seq) => read(seq),
    onEnded: (ending, cause) => {
      // A site's user gets their conversation back once the site identifies them again.
      const isOutlived = ending === "unknown" && cause !== "erased" && user.includes(VOUCHED);
      if (isOutlived && around.who?.token) around.outlived();
      else if (ending === "unknown") startAnew(user, !(isOutlived && around.who));
      else if (ending === "banned") endForGood();
    },
  });
  const rating = new RatingForm((event) => connection.send(event));
  const telling = new Telling({
    send: (event) => connection.send(event),
    field: byId("text", HTMLTextAreaElement),
  });
  telling.open(user);

  /** @param {string} name */
  function showName(name) {
    byId("who", HTMLElement).textContent = name;
    names.learn({ [user]: name });
  }

  /** @param {boolean} isHere whether an agent is available */
  function told(isHere) {
    availability.told(isHere);
    reach.told(!isHere);
  }

  /** Disable writing. Keep the identity, or a reload would lift the block. */
  function endForGood() {
    forgetWritten(user);
    for (const id of ["composer", "reach", "reach-open"]) byId(id, HTMLElement).hidden = true;
    byId("blocked", HTMLElement).hidden = false;
  }

  function sayWhoTypes() {
    setText(byId("typing", HTMLElement), deskHintWords(hints.of(user)));
  }

  /** @param {number} seq the read mark, from this tab or another */
  function read(seq) {
    unread.read(seq);
    showTitle();
  }

  function showTitle() {
    const title = say("service.name");
    document.title = unread.count ? `(${unread.count}) ${title}` : title;
  }

  byId("download", HTMLButtonElement).addEventListener("click", async () => {
    try {
      await download(api, { user, displayName: names.of(user) });
    } catch (error) {
      showToast(failureWords(error), "bad");
    }
  });
  byId("forget", HTMLButtonElement).addEventListener("click", async () => {
    if (!(await mayBeLost(chat.hasUnsent))) return;
    connection.stop("left");
    startAnew(user, false);
  });
  chat.open(user);
  chat.composer.focus();
}

/** @param {boolean} hasUnsent */
function mayBeLost(hasUnsent) {
  const answers = { yes: say("chat.forget_yes"), no: say("chat.forget_no") };
  const lost = [say("chat.forget_question"), hasUnsent ? say("chat.unsent") : ""];
  return isConfirmed(lost.join("\n").trim(), answers);
}

/**
 * Remove the user's data from this browser and reload the page.
 * @param {string} user
 * @param {boolean} isGone whether the conversation is gone too
 */
async function startAnew(user, isGone) {
  await forget(user);
  if (isGone) ofTab.remember(IS_GONE, "yes");
  location.reload();
}

/** @param {string} user */
async function forget(user) {
  forgetAsked();
  forgetClosed();
  forgetWritten(user);
  await door.forget();
}
