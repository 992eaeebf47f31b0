/**
 * Generates client ids. Nodes use them to deduplicate messages and notes that are sent twice.
 */

/**
 * Return 32 hex digits, timestamp first: increasing ids are cheaper to index.
 * (`crypto.randomUUID` is unordered, and unavailable over plain HTTP.)
 */
export function newClientId() {
  const time = Date.now().toString(16).padStart(12, "0");
  const bytes = crypto.getRandomValues(new Uint8Array(10));
  return time + Array.from(bytes, (byte) => byte.toString(16).padStart(2, "0")).join("");
}
