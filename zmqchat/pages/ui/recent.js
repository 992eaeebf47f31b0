/** Limits a map that would otherwise grow with every conversation. */

export const MAX_RECENT = 2000;

/**
 * Set an entry, and evict the one that was set longest ago if the map is full.
 * @template Value
 * @param {Map<string, Value>} map
 * @param {string} key
 * @param {Value} value
 */
export function setRecent(map, key, value) {
  map.delete(key);
  const [oldest] = map.set(key, value).keys();
  if (map.size > MAX_RECENT) map.delete(oldest);
}
