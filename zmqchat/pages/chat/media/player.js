/**
 * Plays a voice message or a video. Nothing is loaded until the user presses Play. If the browser
 * cannot decode the file, only its card remains, from which it can be saved.
 *
 * @typedef {import("../../client/protocol.js").FileMetadata} FileMetadata
 *
 * @typedef {object} PlayerSource
 * @property {() => Promise<string>} getUrl returns a short-lived URL of the file
 * @property {() => void} onExpired called if the file has been deleted
 */

import { icon, make, setAttribute, setText } from "../../ui/dom.js";
import { describeError } from "../../net/failures.js";
import { formatSize } from "../../compose/file-kinds.js";
import { isExpired } from "./picture.js";
import { currentLocale, t } from "../../ui/i18n.js";

const SPEEDS = [1, 1.5, 2];
const RETRY_INTERVAL_MS = 10_000; // a second error within this time is not caused by an old URL
const RENDER_EVENTS = ["play", "pause", "timeupdate", "durationchange", "ratechange", "emptied"];

/** @type {HTMLMediaElement | null} only one file plays at a time */
let lastPlayed = null;

export class Player {
  element;
  card;
  #file;
  #source;
  #media;
  #controls;
  #icon = icon("play");
  #toggle = make("button", "toggle", this.#icon);
  #position = make("input");
  #time = make("span", "time");
  #speed = make("button", "quiet");
  #problem = make("p", "problem");
  /** @type {"idle" | "loading" | "ready" | "unplayable" | "expired"} */
  #state = "idle";
  /** @type {unknown} why the file could not be loaded */
  #error = null;
  #startAt = 0; // seconds; where to continue with a new URL
  #retriedAt = -Infinity;

  /**
   * @param {FileMetadata} file
   * @param {HTMLElement} card the file's name and its download button
   * @param {PlayerSource} source
   */
  constructor(file, card, source) {
    const isVideo = file.type.startsWith("video/");
    this.card = card;
    this.#file = file;
    this.#source = source;
    this.#media = isVideo ? make("video") : make("audio");
    const parts = isVideo ? [] : [this.#position, this.#time, this.#speed];
    this.#controls = make("div", "controls", this.#media, this.#toggle, ...parts);
    this.element = make("div", "player", this.#controls, card, this.#problem);
    this.element.setAttribute("role", "group");
    this.element.title = file.name;
    this.element.setAttribute("aria-label", file.name);
    this.element.dataset.kind = isVideo ? "video" : "audio";
    this.#problem.setAttribute("role", "alert");
    this.#toggle.type = this.#speed.type = "button";
    this.#speed.classList.add("speed");
    this.#position.type = "range";
    this.#media.toggleAttribute("playsinline", isVideo);
    this.#listen();
  }

  #listen() {
    const media = this.#media;
    for (const type of RENDER_EVENTS) media.addEventListener(type, () => this.render());
    media.addEventListener("play", () => {
      if (lastPlayed !== media) lastPlayed?.pause();
      lastPlayed = media;
    });
    media.addEventListener("loadeddata", () => {
      // Without a decoder for the picture, often HEVC, browsers play only the sound.
      if (media instanceof HTMLVideoElement && media.videoWidth === 0) this.#stop("unplayable");
    });
    media.addEventListener("error", () => this.#onError());
    this.#toggle.addEventListener("click", () => this.#onToggle());
    this.#position.addEventListener("input", () => {
      media.currentTime = this.#position.valueAsNumber;
    });
    this.#speed.addEventListener("click", () => {
      const next = SPEEDS[(SPEEDS.indexOf(media.playbackRate) + 1) % SPEEDS.length];
      media.playbackRate = media.defaultPlaybackRate = next;
      this.render();
    });
  }

  #onToggle() {
    if (this.#state === "idle") {
      this.#media.load(); // Safari allows playing later only if a press has touched the element
      this.#retriedAt = -Infinity;
      this.#open(true);
    } else if (this.#state === "ready") {
      if (this.#media.paused) this.#play();
      else this.#media.pause();
    }
  }

  /** A media error does not show its cause. A new URL either fixes it, or fails with a reason. */
  #onError() {
    if (this.#state !== "ready") return;
    this.#startAt = this.#media.currentTime || this.#startAt;
    if (performance.now() - this.#retriedAt < RETRY_INTERVAL_MS) return this.#stop("unplayable");
    this.#open(!this.#media.paused || this.#media.played.length === 0).then(() => {
      this.#retriedAt = performance.now();
    });
  }

  /** @param {boolean} shouldPlay */
  async #open(shouldPlay) {
    this.#state = "loading";
    this.#error = null;
    this.render();
    try {
      const url = await this.#source.getUrl();
      this.#release();
      // Other nodes let only CORS requests read their files.
      this.#media.crossOrigin = new URL(url).origin === location.origin ? null : "anonymous";
      this.#media.src = url;
    } catch (error) {
      if (!isExpired(error)) this.#error = error;
      return this.#stop(isExpired(error) ? "expired" : "idle");
    }
    if (this.#startAt > 0) this.#media.currentTime = this.#startAt;
    this.#state = "ready";
    const hadFocus = document.activeElement === this.#toggle;
    this.render();
    if (hadFocus && this.#media.controls) this.#media.focus({ preventScroll: true });
    if (shouldPlay && this.element.isConnected) this.#play();
  }

  #play() {
    // A failure to load also fires "error". If playing is not allowed, the user presses again.
    this.#media.play().catch(() => this.render());
  }

  #release() {
    this.#media.removeAttribute("src");
    this.#media.load();
  }

  /** @param {"idle" | "unplayable" | "expired"} state */
  #stop(state) {
    const hadFocus = this.#controls.contains(document.activeElement);
    this.#state = state;
    this.#release();
    this.render();
    if (hadFocus) (state === "idle" ? this.#toggle : this.card.querySelector("button"))?.focus();
    if (state === "expired") this.#source.onExpired();
  }

  render() {
    const media = this.#media;
    const isPlaying = this.#state === "ready" && !media.paused;
    this.element.dataset.player = this.#state;
    media.controls = media instanceof HTMLVideoElement && this.#state === "ready";
    this.#toggle.setAttribute("aria-label", t(isPlaying ? "files.pause" : "files.play"));
    this.#toggle.setAttribute("aria-busy", String(this.#state === "loading"));
    this.#icon.classList.toggle("icon-play", !isPlaying);
    this.#icon.classList.toggle("icon-pause", isPlaying);
    setText(this.#speed, `${media.playbackRate.toLocaleString(currentLocale())}×`);
    this.#speed.setAttribute("aria-label", `${t("files.speed")} ${this.#speed.textContent}`);
    this.#renderPosition();
    const failure = this.#error ? t("files.load_failed", { reason: describeError(this.#error) }) : "";
    setText(this.#problem, this.#state === "unplayable" ? t("files.no_playback") : failure);
  }

  #renderPosition() {
    const { currentTime, duration, readyState } = this.#media;
    const position = this.#position;
    position.setAttribute("aria-label", t("files.position"));
    if (readyState === 0 && this.#startAt > 0) return; // continuing with a new URL
    const isKnown = Number.isFinite(duration); // recordings by browsers state no duration
    position.disabled = !isKnown;
    position.max = String(isKnown ? Math.ceil(duration) : 1);
    position.value = this.#media.ended ? position.max : String(isKnown ? currentTime : 0);
    const shown = formatTime(isKnown && currentTime === 0 ? duration : currentTime);
    setAttribute(position, "aria-valuetext", isKnown ? `${formatTime(currentTime)} / ${formatTime(duration)}` : null);
    setText(this.#time, readyState === 0 ? formatSize(this.#file.bytes) : shown);
  }
}

/** @param {number} seconds */
function formatTime(seconds) {
  const whole = Math.round(seconds);
  const format = (/** @type {number} */ value, /** @type {number} */ minimumIntegerDigits) =>
    value.toLocaleString(currentLocale(), { minimumIntegerDigits });
  return `${format(Math.floor(whole / 60), 1)}:${format(whole % 60, 2)}`;
}
