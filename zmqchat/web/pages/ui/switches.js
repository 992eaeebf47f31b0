/** An on/off preference, saved in this browser. */

import { byId } from "./dom.js";
import { ofBrowser } from "./storage.js";

export class Switch {
  #key;
  #default;

  /**
   * @param {string} name
   * @param {boolean} isOn the default
   */
  constructor(name, isOn) {
    this.#key = `zmqchat-${name}`;
    this.#default = isOn;
  }

  get isOn() {
    const kept = ofBrowser.recall(this.#key);
    return kept === "" ? this.#default : kept === "on";
  }

  set isOn(isOn) {
    ofBrowser.remember(this.#key, isOn ? "on" : "off");
  }

  /**
   * Bind the preference to a checkbox.
   * @param {string} id
   * @param {(isOn: boolean) => void} [onChange]
   */
  activate(id, onChange = () => {}) {
    const box = byId(id, HTMLInputElement);
    box.checked = this.isOn;
    box.addEventListener("change", () => {
      this.isOn = box.checked;
      onChange(box.checked);
    });
    return box;
  }
}
