// Fits a student's work into the room that a learning management system has for it, and puts back what was left out. See scorm.js.
//
// The entries are those of crates/page/src/{learn,plan}/progress.rs and lab/work.rs, which take a missing field for an empty one.

/** @typedef {Map<string, string>} Entries The page's `localStorage`. */
/** @typedef {Record<string, any>} Fields An entry of work, or a row in one of its tables. */
/** @typedef {(entries: Entries) => Entries} Cut */

/** The key of an entry that is there once something was left out. Its value is `DETAILS` or `BASIS`. */
export const SHORTENED = "shortened";
/** All that the score rests on is still there. */
export const DETAILS = "yes";
/** Some of what the score rests on is missing. */
export const BASIS = "basis";

/** The keys of the entries on which the score rests. */
const WORK = /^faultline-(lesson-|plan-|lab-(?!figure:))/;
/** The keys of the programs that a reader has edited in figures. */
const FIGURE = /^faultline-lab-figure:/;
/** The keys of short entries that say who the student is, and where. */
const BOOKMARK = /^faultline-(student|following|last-lesson|language|theme|challenge-|level-|walkthrough-)/;
/** The fields of an entry of work that are tables. */
const TABLES = ["predictions", "tasks", "practice", "attempts", "answers", "responses", "exam", "programs", "passed"];

/** The digits of Base85: printable ASCII without quotes, markup, the backslash, and the dot between two texts. */
const DIGITS = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz!#$%()*+,-/:;=?@[]^_{|}";
/** The start of a text in Base85. Earlier releases wrote Base64. */
const BASE85 = "~";

/** What the score does not need, the least valuable first. */
const DETAIL_CUTS = [
  withoutEntries((key) => !isNote(key) && ![WORK, FIGURE, BOOKMARK].some((kept) => kept.test(key))),
  withoutTable("attempts"),
  withoutField("tasks", "told"),
  withoutTable("practice"),
  withoutEntries((key) => FIGURE.test(key)),
  withoutTable("exam"),
  withoutField("answers", "text"),
  withoutField("tasks", "commands"),
  withoutField("tasks", "changes"),
  withoutField("tasks", "steps"),
  // The page computes part marks from the answers of a wrong response.
  withoutField("responses", "answers", (response) => response.is_right !== false),
  editing((work) => {
    const passing = Object.values(work.passed ?? {});
    for (const [name, source] of Object.entries(work.programs ?? {})) if (!passing.includes(fingerprint(source))) delete work.programs[name];
  }),
];

/**
 * The longest version of the entries that packs into `room` characters, and what that version lacks.
 *
 * @param {Entries} entries
 * @param {number} room
 */
export async function fitted(entries, room) {
  let result = { text: "", lacks: entries.get(SHORTENED) };
  for (const version of versions(entries)) {
    result = { text: await packed(version), lacks: version.get(SHORTENED) };
    if (result.text.length <= room) break;
  }
  return result;
}

/**
 * The entries, and then ever shorter versions. The last one has only the notes of scorm.js.
 *
 * @param {Entries} entries
 * @returns {Generator<Entries>}
 */
function* versions(entries) {
  yield entries;
  let kept = new Map(entries).set(SHORTENED, entries.get(SHORTENED) ?? DETAILS);
  for (const cut of DETAIL_CUTS) yield (kept = cut(kept));
  kept = new Map(kept).set(SHORTENED, BASIS);
  for (const cut of [withoutTable("programs"), withoutField("responses", "answers")]) yield (kept = cut(kept));
  // The oldest lessons go first. A plan's entry stays, since its seed says which exercises the student has.
  const lessons = [...kept.keys()].filter((key) => key.startsWith("faultline-lesson-"));
  while (lessons.length > 0) {
    const oldest = lessons.splice(0, Math.ceil(lessons.length / 4));
    yield (kept = withoutEntries((key) => oldest.includes(key))(kept));
  }
  for (const cut of [withoutTable("responses"), withoutEntries((key) => !isNote(key))]) yield (kept = cut(kept));
}

/**
 * Whether scorm.js wrote an entry, and not the page.
 *
 * @param {string} key
 */
function isNote(key) {
  return !key.startsWith("faultline-");
}

/** @param {(key: string) => boolean} goes @returns {Cut} */
function withoutEntries(goes) {
  return (entries) => new Map([...entries].filter(([key]) => !goes(key)));
}

/** @param {string} table */
function withoutTable(table) {
  return editing((work) => delete work[table]);
}

/** @param {string} table @param {string} field @param {(row: Fields) => boolean} applies */
function withoutField(table, field, applies = () => true) {
  return editing((work) => {
    for (const row of Object.values(work[table] ?? {})) if (applies(row)) delete row[field];
  });
}

/**
 * A cut that edits each entry of work, and leaves out its empty fields.
 *
 * @param {(work: Fields) => void} edit
 * @returns {Cut}
 */
function editing(edit) {
  /** @param {string} key @param {string} text */
  const edited = (key, text) => {
    const work = parsed(key, text);
    if (!work) return text;
    edit(work);
    return JSON.stringify(Object.fromEntries(Object.entries(work).filter(([, value]) => !isEmpty(value))));
  };
  return (entries) => new Map([...entries].map(([key, text]) => [key, edited(key, text)]));
}

/**
 * Adds to shortened entries what an older copy has and they lack. Where the two disagree, the entries win.
 *
 * @param {Entries} entries
 * @param {Entries} copy
 * @returns {Entries}
 */
export function filled(entries, copy) {
  const all = new Map([...[...copy].filter(([key]) => !isNote(key)), ...entries]);
  for (const [key, text] of entries) {
    const [work, older] = [parsed(key, text), parsed(key, copy.get(key))];
    // A lesson that was restarted since has nothing to do with the copy.
    if (!work || !older || (work.restarts ?? 0) > (older.restarts ?? 0)) continue;
    for (const table of TABLES) {
      for (const [name, row] of Object.entries(older[table] ?? {})) {
        if (isPartOf(work[table]?.[name], row)) work[table] = { ...work[table], [name]: row };
      }
    }
    all.set(key, JSON.stringify(work));
  }
  return all;
}

/**
 * Whether `row` could be what the cuts have left of `whole`.
 *
 * @param {unknown} row
 * @param {Fields} whole
 */
function isPartOf(row, whole) {
  if (typeof row !== "object") return row === undefined;
  return Object.entries(row ?? {}).every(([field, value]) => isEmpty(value) || JSON.stringify(value) === JSON.stringify(whole[field]));
}

/** @param {unknown} value */
function isEmpty(value) {
  return value === null || value === "" || (typeof value === "object" && Object.keys(value).length === 0);
}

/**
 * The fields of an entry of work; nothing for any other entry, or for one that cannot be read.
 *
 * @param {string} key
 * @param {string | undefined} text
 * @returns {Fields | undefined}
 */
function parsed(key, text) {
  try {
    return WORK.test(key) && text?.startsWith("{") ? JSON.parse(text) : undefined;
  } catch {
    return undefined;
  }
}

/**
 * As `fingerprint` in crates/page/src/lab/work.rs: the low 32 bits of the 64-bit FNV-1a hash.
 *
 * @param {string} source
 */
export function fingerprint(source) {
  return new TextEncoder().encode(source).reduce((hash, byte) => Math.imul(hash ^ byte, 0x1b3), 0x84222325) >>> 0;
}

/**
 * JSON, compressed, in Base85: SCORM 1.2 allows only ASCII, and a whole course does not fit in Base64.
 *
 * @param {Entries} entries
 */
async function packed(entries) {
  const bytes = new Uint8Array(await piped(JSON.stringify([...entries]), new CompressionStream("deflate")).arrayBuffer());
  return BASE85 + regrouped([...bytes], [256, 4, 0], [85, 5]).map((digit) => DIGITS[digit]).join("");
}

/**
 * Converts each group of digits to another base. A last group that lacks digits gives as many fewer, as in Ascii85.
 *
 * @param {number[]} digits
 * @param {number[]} from The base, the digits of a group, and the digit that fills the last one.
 * @param {number[]} to The base, and the digits of a group.
 */
function regrouped(digits, [base, size, filler], [newBase, newSize]) {
  const result = [];
  for (let start = 0; start < digits.length; start += size) {
    let value = 0;
    for (let place = start; place < start + size; place++) value = value * base + (digits[place] ?? filler);
    const lacking = Math.max(0, start + size - digits.length);
    for (let power = newSize - 1; power >= lacking; power--) result.push(Math.floor(value / newBase ** power) % newBase);
  }
  return result;
}

/**
 * The entries of a text of `fitted`; nothing if it is damaged, or another program's.
 *
 * @param {string} text
 * @returns {Promise<Entries | undefined>}
 */
export async function unpacked(text) {
  try {
    const bytes = text.startsWith(BASE85)
      ? Uint8Array.from(regrouped([...text.slice(1)].map((digit) => DIGITS.indexOf(digit)), [85, 5, 84], [256, 4]))
      : Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0));
    return new Map(await piped(bytes, new DecompressionStream("deflate")).json());
  } catch {
    return undefined;
  }
}

/** @param {BodyInit} content @param {CompressionStream | DecompressionStream} stream */
function piped(content, stream) {
  return new Response(new Response(content).body?.pipeThrough(stream));
}
