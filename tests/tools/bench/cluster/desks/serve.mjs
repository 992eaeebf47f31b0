import { createInterface } from "node:readline";

/**
 * Runs a desk of this class for each user. A line of input is [id, user, method, arguments], and a
 * line of output is [id, result]. An error in any page ends the process.
 */
export function serve(Desk) {
  const desks = new Map();

  async function handle(line) {
    const [id, user, method, values] = JSON.parse(line);
    if (!desks.has(user)) desks.set(user, new Desk());
    const result = await desks.get(user)[method](...values);
    console.log(JSON.stringify([id, result]));
  }

  // By default, Node.js would print a whole line of the minified script.
  process.on("uncaughtException", (error) => {
    console.error(error.stack);
    process.exit(1);
  });
  const input = createInterface({ input: process.stdin });
  input.on("line", handle);
  input.on("close", () => process.exit(0));
}
