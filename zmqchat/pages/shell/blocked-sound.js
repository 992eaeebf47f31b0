/** Shows "Turn the sound on" in the header while the browser blocks an agent's sound. */

import { sound } from "../chat/notices.js";
import { canChime, chime, startAudio, watchAudio } from "../ui/browser/chime.js";
import { byId } from "../ui/dom.js";

// Audio takes a moment to start. And a press starts it, but its click must still hit the button.
const SETTLE_MS = 500;

export function watchBlockedSound() {
  const button = byId("sound-blocked", HTMLButtonElement);
  const render = () => {
    button.hidden = !sound.isOn || canChime();
  };
  const renderSoon = () => setTimeout(render, SETTLE_MS);
  button.addEventListener("click", async () => {
    await startAudio();
    if (canChime()) chime(); // so that the agent can check the volume
    render();
  });
  watchAudio(renderSoon);
  for (const type of ["change", "storage"]) addEventListener(type, renderSoon); // the preference
  if (sound.isOn) startAudio();
  renderSoon();
}
