/**
 * Order the palette's options. Enter opens the first one, which therefore only reads. Commands
 * follow it directly, so that Down reaches the same command before and after the results arrive.
 *
 * @template Option
 * @param {object} found
 * @param {Option[]} found.named customers, labels and teams
 * @param {Option[]} found.texts
 * @param {Option[]} found.commands
 * @param {Option[]} found.list "Show all in the list"; empty if the query is too short for it
 * @param {boolean} found.isScoped whether the query asks for a list
 * @param {boolean} found.hasSeveral whether the node has more than one match
 * @param {boolean} found.hasAny even a single row leads to its earlier matches
 * @returns {{options: Option[], first: Option | undefined}} `first` is never a command
 */
export function orderOptions({ named, texts, commands, list, isScoped, hasSeveral, hasAny }) {
  const listLeads = isScoped || (commands.length > 0 && named.length === 0);
  const matches = hasSeveral ? [...list, ...texts] : [...texts, ...(hasAny ? list : [])];
  const results = listLeads ? [...list, ...named, ...texts] : [...named, ...matches];
  return { options: [...results.slice(0, 1), ...commands, ...results.slice(1)], first: results[0] };
}
