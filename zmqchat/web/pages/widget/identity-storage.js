/** The host page's storage, with an in-memory fallback if the browser denies access. */
class Keeper {
  /**
   * @param {() => Storage} open may throw
   * @param {string} prefix of the keys
   */
  constructor(open, prefix) {
    this.open = open;
    this.prefix = prefix;
    /** @type {Record<string, string>} */
    this.here = {};
  }

  all() {
    /** @type {Record<string, string>} */
    const found = {};
    this.tried((storage) => {
      for (const key of Object.keys(storage)) {
        if (key.startsWith(this.prefix)) found[key.slice(this.prefix.length)] = storage[key];
      }
    });
    return Object.assign(found, this.here);
  }

  /** @param {string} key @param {string} text "" deletes the key */
  put(key, text) {
    delete this.here[key];
    if (text && this.tried((storage) => storage.setItem(this.prefix + key, text))) return;
    this.tried((storage) => storage.removeItem(this.prefix + key)); // also if the storage is full
    if (text) this.here[key] = text;
  }

  forget() {
    for (const key of Object.keys(this.all())) this.put(key, "");
  }

  /** @param {(storage: Storage) => void} action */
  tried(action) {
    try {
      action(this.open());
      return true;
    } catch (_) {
      return false;
    }
  }
}
