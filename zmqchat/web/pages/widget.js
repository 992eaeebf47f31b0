/**
 * Embeds the chat in any page: a launcher, and an iframe served by a node.
 *
 * The host page stores data for the frame, since browsers restrict third-party storage. Both sides
 * use postMessage with an exact target origin.
 *
 * Served as one classic script, with widget/*.js prepended and styles/widget.css inlined.
 */
(() => {
  const script = /** @type {HTMLScriptElement} */ (document.currentScript);
  const { boot, ...given } = script.dataset;
  const page = /** @type {any} */ (window);
  const RUNNING = "zmqchat:running"; // keeps a second script tag from starting another chat
  if (page[RUNNING]) return page[RUNNING](boot, given);
  const ORIGIN = new URL(script.src).origin;
  const NODES = ["{{nodes}}"]; // filled in by the server
  const ORIGINS = [...new Set([ORIGIN, ...NODES.map((url) => new URL(url, ORIGIN).origin)])];
  const PREFIX = `zmqchat:${ORIGIN}/`; // storage key prefix
  const IDENTITY = "zmqchat-identity"; // storage key of the frame's identity
  const PERSON = "person"; // storage key of the site's user id; unset for anonymous visitors
  const PHONE = "(max-width: 667.98px), (max-height: 500px) and (pointer: coarse)";
  const NAVIGATION_MS = 3000; // polling interval for URL and title changes
  /** @type {Record<string, any>} */
  const LOOKS = {}; // appearance by site, filled in by the server
  const STYLE = "{{style}}"; // styles/widget.css

  const browser = new Keeper(() => localStorage, PREFIX);
  const tab = new Keeper(() => sessionStorage, PREFIX);
  /** @type {Record<string, any>} */
  const settings = { site: "", lang: "" };
  /** @type {Record<string, any[]>} */
  const listeners = {};
  /** @type {any} */
  let who = null; // the user passed to `identify`
  /** @type {any} */
  let former = null; // the previous user, if another tab signed them out
  /** @type {HTMLIFrameElement | null} */
  let frame = null;
  /** @type {any} */
  let opener; // the previously focused element
  let isMet = false; // whether the frame has answered
  let isBlank = false; // whether it has nothing to show yet
  let isOpen = false;
  let unread = 0;
  let tries = 0;
  let node = 0; // selects the frame's origin from ORIGINS
  let problem = ""; // error code if the chat is unavailable
  let timer = 0;
  let place = ""; // the URL and title last reported to the frame

  const backButton = new BackButton(() => methods.close());
  const view = window.visualViewport;
  const root = document.createElement("zmqchat-widget");
  const shadow = root.attachShadow({ mode: "open" });
  const panel = make("div");
  const launcher = make("button");
  const badge = make("span");
  // Covers the frame until it responds, and provides a close button in the meantime.
  const cover = make("section");
  const heading = make("b");
  const closer = make("button");
  const line = make("p");
  const again = make("button");

  function buildCover() {
    const head = make("header");
    head.append(heading, closer);
    closer.textContent = "×";
    closer.addEventListener("click", () => methods.close());
    line.setAttribute("role", "status");
    again.className = "again";
    again.addEventListener("click", () => {
      if (frame) node += 1; // the current node has not responded
      tries = 0;
      closer.focus();
      unload();
      load();
    });
    cover.append(head, line, again);
    panel.append(cover);
  }

  function build() {
    buildCover();
    badge.setAttribute("aria-hidden", "true");
    launcher.className = "launcher";
    launcher.append(make("i"), badge);
    launcher.addEventListener("click", () => methods.toggle());
    root.addEventListener("keydown", ({ key }) => key === "Escape" && methods.close());
    addStyle(shadow, STYLE);
    shadow.append(panel, launcher);
    if (view) for (const event of ["resize", "scroll"]) view.addEventListener(event, fit);
    matchMedia(PHONE).addListener(fit);
    setInterval(followPage, NAVIGATION_MS);
    new MutationObserver(returnToPage).observe(document, { childList: true });
  }

  /** Append to <html>: sites may replace <body>, or transform it, which moves the launcher. */
  function enterPage() {
    document.documentElement.append(root);
  }

  /** Mount again if the site replaced the document, but not if it removed only the widget. */
  function returnToPage() {
    if (root.parentNode && !root.isConnected) enterPage();
  }

  function language() {
    const wanted = [settings.lang, document.documentElement.lang, ...navigator.languages];
    return wanted.map((code) => code.slice(0, 2).toLowerCase()).find((code) => code in WORDS) || "en";
  }

  /** @param {Record<string, any>} given from the script tag or a `boot` call */
  function choose(given) {
    Object.assign(settings, settingsOf(given));
    const asked = settings.site.toLowerCase();
    settings.site = Object.keys(LOOKS).find((site) => site.toLowerCase() === asked) || settings.site;
  }

  /** Merge the page's settings over the site's defaults from nodes.yaml. */
  function look() {
    const chosen = Object.entries(settings).filter(([, value]) => value);
    const { greeting, ...rest } = Object.assign({}, LOOKS[settings.site], Object.fromEntries(chosen));
    const texts = typeof greeting === "string" ? { en: greeting, zh: greeting } : greeting;
    return Object.assign(rest, { greeting: texts });
  }

  function render() {
    dress(root, look());
    const words = Object.assign({}, WORDS[language()]);
    words.title = look().name || words.title;
    const count = unread > 99 ? "99+" : `${unread}`;
    const label = words.open + (unread ? words.unread.replace("#", count) : "");
    launcher.setAttribute("aria-expanded", `${isOpen}`);
    launcher.setAttribute("aria-label", isOpen ? words.close : label);
    badge.textContent = count;
    badge.hidden = !unread || isOpen;
    panel.hidden = !isOpen;
    cover.hidden = isMet && !isBlank;
    heading.textContent = words.title;
    cover.setAttribute("aria-label", words.title); // makes it a landmark
    closer.setAttribute("aria-label", words.close);
    const said = words[problem || "connecting"].replace("#", location.origin);
    line.textContent = said.replace("@", settings.site);
    again.textContent = words.again;
    again.hidden = !problem;
    panel.lang = launcher.lang = language();
    if (frame) frame.title = words.title;
    fit();
  }

  /** On phones, fit the chat into the area above the on-screen keyboard. */
  function fit() {
    const isPhone = matchMedia(PHONE).matches;
    root.toggleAttribute("phone", isPhone);
    const fits = isOpen && view && view.scale === 1 && isPhone;
    panel.style.height = fits ? `${view.height}px` : "";
    panel.style.top = fits ? `${view.offsetTop}px` : "";
  }

  /** @param {number} count */
  function setUnread(count) {
    if (count === unread) return;
    unread = count;
    render();
    emit("unread", { count });
  }

  /** @param {string} event @param {object} [detail] */
  function emit(event, detail = {}) {
    const told = listeners[event] || [];
    for (const listener of told) Promise.resolve(detail).then(listener);
    if (event === "error" && !told.length) console.error("zmqchat:", detail);
  }

  /** Whether the stored data belongs to an anonymous visitor or the current user. */
  function isOurs() {
    const person = browser.all()[PERSON];
    return !person || (who && who.id === person);
  }

  function origin() {
    return ORIGINS[node % ORIGINS.length];
  }

  /** Load the frame if the chat is open or a known user may have unread messages. */
  function load() {
    const isKnown = (who && who.token) || (browser.all()[IDENTITY] && isOurs());
    if (frame || !root.isConnected || !(isOpen || isKnown)) return;
    if (location.protocol === "file:") return give("file", "a page from a file has no origin");
    if (!isOurs()) forget(); // the previous user left without `shutdown`
    frame = make("iframe");
    const asked = new URLSearchParams({ site: settings.site });
    if (location.origin !== origin()) asked.set("host", location.origin);
    frame.src = `${origin()}/chat?${asked}#widget`;
    frame.addEventListener("load", greet);
    panel.prepend(frame);
    later(6000, failed);
    render();
  }

  function unload() {
    clearTimeout(timer);
    if (frame) frame.remove();
    frame = null;
    isMet = false;
    problem = "";
    setUnread(0);
  }

  function forget() {
    unload();
    browser.forget();
    tab.forget();
  }

  function greet() {
    isMet = false;
    say("hello");
    later(5000, failed);
  }

  function failed() {
    give("unreachable", `no answer from ${origin()}; does your policy allow frames of it?`);
    node += 1;
    tries += 1;
    if (tries < 5) later(1000 * (2 ** tries - 2), load); // the first retry is immediate
  }

  /** @param {string} code @param {string} message */
  function give(code, message) {
    unload();
    problem = code;
    render();
    emit("error", { code, message });
  }

  /** @param {number} delay @param {() => void} action */
  function later(delay, action) {
    clearTimeout(timer);
    timer = setTimeout(action, delay);
  }

  /** @param {string} type @param {object} [fields] */
  function say(type, fields) {
    const target = frame && (isMet || type === "hello") && frame.contentWindow;
    if (target) target.postMessage(Object.assign({ zmqchat: 1, type }, fields), origin());
  }

  /** @type {Record<string, (said: any) => void>} */
  const heard = {
    here({ isBlank: blank }) {
      isBlank = blank;
      clearTimeout(timer);
      if (isOpen && document.activeElement === root && frame) frame.focus();
      isMet = true;
      tries = 0;
      problem = "";
      render();
      setUnread(0);
      const kept = { browser: browser.all(), tab: tab.all() };
      const hasFocus = document.activeElement === root;
      say("start", { lang: language(), kept, who, isOpen, hasFocus, look: look() });
    },
    filled() {
      isBlank = false;
      render();
    },
    not_listed: () => give("not_listed", `no site "${settings.site}" lists ${location.origin}`),
    keep: ({ area, key, text }) => (area === "tab" ? tab : browser).put(key, text),
    unread: ({ count }) => setUnread(count),
    close: () => methods.close(),
    message: ({ message }) => emit("message", message),
    status: ({ status }) => emit("status", { status }),
    error: ({ code, message }) => emit("error", { code, message }),
    // Omit the query string, which may contain secrets.
    place: () =>
      say("place", { title: document.title, address: location.origin + location.pathname }),
  };

  addEventListener("message", ({ source, origin: from, data }) => {
    if (!frame || source !== frame.contentWindow || from !== origin()) return;
    if (data && data.zmqchat === 1 && heard[data.type]) heard[data.type](data);
  });

  // Another tab of this site stored a value or changed the user.
  addEventListener("storage", ({ key, newValue }) => {
    if (key === null || key === PREFIX + PERSON) {
      if (who && who.id === newValue) return;
      former = who || former;
      who = null;
      if (former && former.id === newValue) [who, former] = [former, null]; // signed in again
      methods.close();
      unload();
    } else if (key.startsWith(PREFIX)) {
      say("elsewhere", { key: key.slice(PREFIX.length), text: newValue || "" });
    }
  });

  /** Detect client-side navigation, which fires no event. */
  function followPage() {
    const now = `${location.href} ${document.title}`;
    if (!isMet || now === place) return;
    place = now;
    say("moved");
  }

  // The public JavaScript API.

  /** @type {Record<string, (...given: any[]) => void>} */
  const methods = {
    boot(given) {
      choose(given || {});
      methods.close();
      unload();
      enterPage();
      render();
      emit("ready");
      load();
    },

    identify(known) {
      former = null;
      who = personOf(known || {});
      const { [PERSON]: person = "", [IDENTITY]: identity } = browser.all();
      if (who.id !== person && (person || identity)) forget();
      browser.put(PERSON, who.id);
      say("identify", { who });
      load();
    },

    open() {
      if (!root.isConnected || isOpen) return;
      isOpen = true;
      problem = "";
      tries = 0;
      opener = document.activeElement;
      render();
      if (root.hasAttribute("phone")) backButton.enter();
      load();
      if (frame && isMet) frame.focus();
      else closer.focus();
      say("open");
      emit("open");
      // Reported only on opening: the page's reaction would end the chat in the other tab.
      if (former) emit("error", { code: "unauthenticated", message: "another tab ended it" });
      former = null;
    },

    close() {
      if (!isOpen) return;
      const hadFocus = document.activeElement === root;
      isOpen = false;
      backButton.leave();
      render();
      if (hadFocus) for (const one of [launcher, opener]) one.focus();
      say("close");
      emit("close");
    },

    toggle: () => (isOpen ? methods.close() : methods.open()),

    shutdown() {
      methods.close();
      forget();
      who = former = null;
      root.remove();
    },

    on(event, listener) {
      listeners[event] = (listeners[event] || []).concat(listener);
      if (event === "ready" && root.isConnected) Promise.resolve({}).then(listener);
    },

    off(event, listener) {
      listeners[event] = (listeners[event] || []).filter((one) => one !== listener);
    },
  };

  /** @type {(call: any) => void} */
  const take = ([name, ...given]) => methods[name](...given);

  function begin() {
    const queued = (page.zmqchat && page.zmqchat.q) || [];
    page.zmqchat = (/** @type {any} */ ...call) => take(call);
    page.zmqchat.q = { push: take }; // for callers that still hold the stub function
    if (boot !== "manual") methods.boot();
    for (const call of queued) take(call);
  }

  /** Client-side navigation can run the script tag again, even after `shutdown`. */
  page[RUNNING] = (/** @type {string | undefined} */ mode, /** @type {object} */ again) => {
    if (mode !== "manual" && document.body && !root.isConnected) methods.boot(again);
  };
  choose(given);
  build();
  if (document.body) begin();
  else addEventListener("DOMContentLoaded", begin);
})();
