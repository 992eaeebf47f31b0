/** A short synthesized sound. Browsers allow audio only after a user gesture. */

const NOTES_HZ = [880, 1174.7];
const NOTE_S = 0.12;
const VOLUME = 0.12;
const START_TIMEOUT_MS = 3000; // while audio is blocked, `resume` never settles

/** @type {AudioContext | null} */
let context = null;
let onChange = () => {};

for (const name of ["pointerdown", "pointerup", "keydown", "beforeinput"]) {
  addEventListener(name, unlockAudio, { capture: true });
}

export function canChime() {
  return context?.state === "running";
}

/**
 * Try to start audio without a gesture in this document. The browser may allow that after one on the
 * embedding page or on the previous page. Afterwards, `canChime` has the result.
 */
export async function startAudio() {
  if (canChime() || typeof AudioContext === "undefined") return;
  context ??= makeContext();
  const timeout = new Promise((resolve) => setTimeout(resolve, START_TIMEOUT_MS));
  await Promise.race([context.resume(), timeout]).catch(() => {}); // there may be no output device
}

/** @param {() => void} listener called when the result of `canChime` may have changed */
export function watchAudio(listener) {
  onChange = listener;
}

function makeContext() {
  return Object.assign(new AudioContext(), { onstatechange: () => onChange() });
}

export function chime() {
  if (context === null) return;
  const { currentTime, destination } = context;
  for (const [index, frequency] of NOTES_HZ.entries()) {
    const start = currentTime + index * NOTE_S;
    const oscillator = new OscillatorNode(context, { frequency });
    const gain = new GainNode(context, { gain: 0 });
    gain.gain.setValueAtTime(VOLUME, start);
    gain.gain.exponentialRampToValueAtTime(0.001, start + NOTE_S);
    oscillator.connect(gain).connect(destination);
    oscillator.start(start);
    oscillator.stop(start + NOTE_S);
  }
}

function unlockAudio() {
  const { userActivation } = /** @type {any} */ (navigator); // missing in some browsers
  if (userActivation?.isActive === false) return; // keys such as Escape are not user gestures
  context ??= makeContext();
  if (!canChime()) context.resume(); // iOS reports "interrupted" after an app switch
}
