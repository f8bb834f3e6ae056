// The step file after each edit. An edit takes effect at once, with its lines as they were typed. The server then
// spells them out, and may move or rewrite settings. So an edit names lines by identity, and never by number.

/** A line that the server has made from another stands for that one too. */
class Line {
  constructor(text, origin) {
    this.text = text;
    this.lineage = [this, ...origin?.lineage ?? []];
  }
}

export const splitLines = text => (text.match(/[^\r\n]*(\r\n|\r|\n)|[^\r\n]+/g) ?? []).map(row => new Line(row.replace(/[\r\n]/g, "")));
export const textOf = lines => lines.map(line => line.text + "\n").join("");

/** The number of the lowest line that stands for one of `earlier`, or 0 if all are gone. */
export function numberOf(earlier, lines) {
  const wanted = new Set(earlier);
  return lines.findLastIndex(line => line.lineage.some(ancestor => wanted.has(ancestor))) + 1;
}

/** Reads the rows of EditedText.java. */
export function readEdited(rows, kept, typed) {
  const origins = [undefined, ...kept, ...typed];
  return rows.map(row => {
    const [, number, text] = row.match(/^line (\d+) (.*)$/s);
    return number <= kept.length && origins[number]?.text === text ? origins[number] : new Line(text, origins[number]);
  });
}

/** An edit takes out the line `removed`, and puts `typed` in its place, or else below all of `above`. */
function locate({above = [], removed}, lines) {
  const isRemoved = line => line.lineage.includes(removed);
  const kept = lines.filter(line => !isRemoved(line));
  return {kept, at: lines.some(isRemoved) ? lines.findIndex(isRemoved) : numberOf(above, kept)};
}

export class Revision {
  #lines;
  #parent;
  #edit;

  /** Resolves once the lines are final. The value is the error, if the edit was refused and so has changed nothing. */
  settled = Promise.resolve();

  /** The selection is the `numberOf` these lines. */
  selection = [];

  /** The selected step among those of that line, or null for the line itself. */
  step = null;

  /** The page of memory that the user has chosen, or empty. */
  page = "";

  constructor(lines) {
    this.#lines = lines;
  }

  get isSettled() {
    return this.#lines !== undefined;
  }

  get lines() {
    if (this.isSettled) return this.#lines;
    const {kept, at} = locate(this.#edit, this.#parent.lines);
    return kept.toSpliced(at, 0, ...this.#edit.typed);
  }

  /** `spellOut(kept, at)` promises the final lines. It is called after the earlier edits have settled. */
  edited(edit, spellOut) {
    const next = new Revision();
    next.#parent = this;
    next.#edit = edit;
    next.page = this.page;
    next.settled = this.settled.then(async () => {
      const {kept, at} = locate(edit, this.lines);
      try {
        next.#lines = edit.typed.length === 0 ? kept : await spellOut(kept, at);
      } catch (error) {
        next.#lines = this.lines;
        return error;
      }
    });
    return next;
  }
}
