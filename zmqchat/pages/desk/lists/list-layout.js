/**
 * Computes where a list's rows and group headings stand.
 *
 * @typedef {"running" | "here" | "by_deadline" | "unattended" | ""} Group "" has no heading
 * @typedef {{row: number, runningRow: number, heading: number}} Heights in any one unit
 */

/**
 * Assign each row to a group. A list that has only one kind of waiting customers needs no headings.
 * @param {string[]} names in display order
 * @param {(name: string) => Group} getGroup
 * @param {Map<string, Group>} [frozen] the previous result, if no row may move
 * @returns {Map<string, Group>}
 */
export function groupRows(names, getGroup, frozen) {
  if (!frozen) {
    const kinds = new Set(names.map(getGroup));
    const hasHeadings = kinds.size > 1 || [...kinds].some(isRunningGroup);
    return new Map(names.map((name) => [name, hasHeadings ? getGroup(name) : ""]));
  }
  /** @type {Group} */
  let group = "";
  return new Map(
    names.map((name) => {
      // An appended row joins the last group, but a running chat and a stranger share none.
      const own = frozen.get(name) ?? getGroup(name);
      group = frozen.has(name) || isRunningGroup(group) || own === "unattended" ? own : group;
      return [name, group];
    }),
  );
}

/** @param {Group | undefined} group whether its rows are running chats, which have one line */
export function isRunningGroup(group) {
  return group === "running" || group === "unattended";
}

export class ListLayout {
  /** @type {{group: Group, index: number, top: number}[]} `index` is that of the first row */
  headings = [];
  /** @type {{top: number, bottom: number}[]} */
  rows = [];
  height = 0;

  /**
   * @param {Group[]} groups one per row
   * @param {Heights} heights
   */
  constructor(groups, heights) {
    for (const [index, group] of groups.entries()) {
      if (group && group !== groups[index - 1]) {
        this.headings.push({ group, index, top: this.height });
        this.height += heights.heading;
      }
      const top = this.height;
      this.height += isRunningGroup(group) ? heights.runningRow : heights.row;
      this.rows.push({ top, bottom: this.height });
    }
  }

  /** The height that the sticky heading covers. */
  get inset() {
    return this.rows[0]?.top ?? 0;
  }

  /** @param {number} offset return the first row that ends below it, or else the number of rows */
  indexAt(offset) {
    const index = this.rows.findIndex(({ bottom }) => bottom > offset);
    return index < 0 ? this.rows.length : index;
  }
}
