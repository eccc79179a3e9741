// Connects the lesson or the plan of a SCORM 1.2 package (crates/learn/src/scorm.rs) to the learning management system (LMS) that shows it.
//
// The LMS hears status, score and time, and it keeps the student's work. For that, this page gets another `localStorage`, whose
// entries are in `cmi.suspend_data`. So the work follows a student to any computer, and the next student at this one sees none of it.
//
// Moodle posts only the values that have changed since its last post, counts them as sent beforehand, and may answer "true" without a
// connection (mod/scorm/datamodels/scorm_12.js, request.js). So "true" proves nothing, and a lost value is sent again only after another
// one has taken its place: see `repeat`.
//
// crates/page/src/learn/framed.rs writes `data-progress`, and puts `data-course` into words.

/** The characters that SCORM 1.2 allows in `cmi.suspend_data`. */
const SUSPENDED_CHARS_MAX = 4_096;
/** How many frames above this one are searched for the LMS. */
const FRAMES_MAX = 50;
/** How often the time is reported, and a report that failed is repeated, in ms. */
const REPORT_AGAIN = 60_000;
/** The time between the two posts of a repeated report, in ms: Moodle's beacons could overtake each other. */
const POSTS_APART = 1_000;
/** How often a status is repeated without any sign that it was lost. */
const STATUS_REPEATS = 2;
/** A file of the package that costs next to nothing to ask for. */
const SMALL_FILE = "worker-boot.js";
/** The fields of a lesson, its tasks and its written answers that are left out where the work is too long, the least needed first. The score needs none. */
const DISPENSABLE = ["attempts", "told", "text", "commands", "changes", ...(document.documentElement.dataset.plan ? ["exam", "practice", "steps", "answers"] : [])];
/** The tables of an entry whose rows have such fields. */
const PARTS = ["tasks", "answers", "responses"];
/** The key of an entry with a random name for this attempt. The browser's copy of long work stands under that name. */
const ATTEMPT = "attempt";
/** The key of an entry that is there when fields were left out. */
const SHORTENED = "shortened";

const root = document.documentElement;
/** The keys of the entries that hold work: a lesson's, and a plan's exercises. */
const WORK = /^faultline-(lesson|plan)-/;
const lms = findLms(window) ?? findLms(top.opener);
const ofBrowser = tried(() => localStorage);

/** What the page takes for `localStorage`. */
let entries = new Map();
/** The entries as the LMS is to keep them. */
let suspended = { text: "", isWhole: true };
/** Ends when `suspended` is up to date. */
let packing = Promise.resolve();
let isFinished = false;
/** The status that was last reported, and how often it is still to be repeated. */
let status = { value: "incomplete", repeats: 0 };
/** Whether a report may have been lost since the last one that was repeated with a connection. */
let isInDoubt = false;
/** Counts reports, so that only the latest one is spoken of. */
let reports = 0;
/** The time in sight before `seenSince`, in ms. */
let seenMs = 0;
/** The moment since which the page is in sight; nothing while it is hidden. */
let seenSince = document.hidden ? undefined : performance.now();

// boot.js waits for it.
globalThis.faultline_ready = begin();

async function begin() {
  // After a reload of this frame alone, some systems refuse to begin again and go on working.
  if (!call("LMSInitialize", "") && !get("cmi.core.student_id")) return say("missing");
  Object.defineProperty(window, "localStorage", { value: storage() });
  await resume();
  if (["review", "browse"].includes(get("cmi.core.lesson_mode"))) {
    addEventListener("pagehide", () => call("LMSFinish", ""));
    return say("review");
  }
  new MutationObserver(save).observe(root, { attributeFilter: ["data-progress"] });
  setInterval(() => packing.then(repeat), REPORT_AGAIN);
  addEventListener("online", () => {
    isInDoubt = true;
    packing.then(repeat);
  });
  document.addEventListener("visibilitychange", () => {
    seenMs = timeSeenMs();
    seenSince = document.hidden ? undefined : performance.now();
    report();
  });
  addEventListener("pagehide", () => {
    // There is no time to keep the two posts apart, so the status is left alone unless it is probably lost.
    displace(isInDoubt);
    report();
    isFinished = true;
    call("LMSFinish", "");
  });
  // A page that the browser brings back from its memory has ended its session.
  addEventListener("pageshow", ({ persisted }) => persisted && location.reload());
  say("connected");
}

/** The LMS puts `API` into a window above this one, or above the one that opened it. */
function findLms(from) {
  for (let frames = 0, at = from; at && frames < FRAMES_MAX; frames += 1, at = at.parent) {
    // A window of another origin cannot be looked into.
    if (tried(() => at.API.LMSInitialize)) return at.API;
  }
  return undefined;
}

/** As much of a `Storage` as the page uses. */
function storage() {
  let waiting;
  const changed = () => {
    // Somebody who types changes an entry with each letter.
    packing = packing.then(suspend);
    waiting ??= setTimeout(() => {
      waiting = undefined;
      packing.then(report);
    }, 2_000);
  };
  return {
    get length() {
      return entries.size;
    },
    key: (place) => [...entries.keys()][place] ?? null,
    getItem: (key) => entries.get(key) ?? null,
    setItem(key, value) {
      if (entries.get(key) === value) return;
      entries.set(key, value);
      changed();
    },
    removeItem(key) {
      if (entries.delete(key)) changed();
    },
  };
}

/** Takes up what the student did earlier in this attempt. */
async function resume() {
  suspended.text = get("cmi.suspend_data");
  try {
    entries = new Map(await unpacked(suspended.text));
  } catch {
    // The attempt was begun with a package of another program.
  }
  if (!entries.has(ATTEMPT)) entries.set(ATTEMPT, crypto.getRandomValues(new Uint32Array(2)).join("-"));
  if (entries.has(SHORTENED)) tried(fillFromCopy);
  // The LMS says "Lovelace, Ada".
  const name = get("cmi.core.student_name").replace(/^([^,]*),\s*(.*)$/, "$2 $1").trim();
  entries = new Map([["faultline-student", name], ["faultline-student-id", get("cmi.core.student_id")], ...entries]);
}

function save() {
  packing = packing.then(suspend).then(report);
}

/** Packs the entries. If they do not fit, the LMS gets what the score rests on, and this browser keeps a copy of all. */
async function suspend() {
  if (root.dataset.course === "review") return;
  const kept = new Map(entries);
  const whole = [...kept].filter(([key]) => WORK.test(key));
  try {
    let text = await packed([...kept]);
    for (const field of DISPENSABLE) {
      if (text.length < SUSPENDED_CHARS_MAX) break;
      // No score rests on the results of free practice.
      kept.delete("faultline-exercises");
      for (const [key, work] of whole) {
        tried(() => ofBrowser.setItem(copyName(key), work));
        kept.set(key, without(field, kept.get(key)));
      }
      text = await packed([...kept.set(SHORTENED, "yes")]);
    }
    suspended = { text: text.length < SUSPENDED_CHARS_MAX ? text : suspended.text, isWhole: !kept.has(SHORTENED) };
  } catch {
    // A browser that cannot compress leaves what the LMS has. boot.js has said that it is too old.
  }
}

/** An entry of work, as JSON, without one field of its own, or of its tasks, written answers and exercises. */
function without(field, text) {
  const progress = JSON.parse(text);
  // A lesson's own `answers` say which questions are done.
  if (field !== "answers") delete progress[field];
  for (const part of PARTS.flatMap((kind) => Object.values(progress[kind] ?? {}))) delete part[field];
  return JSON.stringify(progress);
}

/** Puts back what was left out. Work that was done on another computer since then stays. */
function fillFromCopy() {
  for (const key of [...entries.keys()].filter((key) => WORK.test(key))) {
    const [progress, copy] = [entries.get(key), ofBrowser.getItem(copyName(key))].map((text) => JSON.parse(text));
    if (!copy) continue;
    for (const table of ["attempts", "practice", "exam"].filter((table) => copy[table])) progress[table] = { ...copy[table], ...progress[table] };
    for (const kind of PARTS) {
      for (const [name, part] of Object.entries(progress[kind] ?? {})) {
        const empty = DISPENSABLE.filter((field) => Object.keys(part[field] ?? "").length === 0);
        for (const field of empty) part[field] = copy[kind][name]?.[field];
      }
    }
    entries.set(key, JSON.stringify(progress)).delete(SHORTENED);
  }
}

function copyName(key) {
  return `faultline-course-${entries.get(ATTEMPT)}${root.dataset.plan ? `-${key}` : ""}`;
}

/** What the LMS is to have; nothing while there is nothing to report. */
function current() {
  if (isFinished || !root.dataset.progress || root.dataset.course === "review") return undefined;
  const { done, parts, percent, is_complete: isComplete } = JSON.parse(root.dataset.progress);
  const score = done > 0 && percent !== null ? percent : undefined;
  return { score, location: `${done}/${parts}`, status: isComplete ? finalStatus(score) : "incomplete" };
}

/** Resolves to whether the LMS took the report and its host can be reached. */
async function report() {
  const now = current();
  if (!now) return false;
  if (now.status !== status.value) status = { value: now.status, repeats: STATUS_REPEATS };
  const isTaken = commit({
    "cmi.suspend_data": suspended.text,
    "cmi.core.lesson_location": now.location,
    ...(now.score !== undefined && { "cmi.core.score.min": 0, "cmi.core.score.max": 100, "cmi.core.score.raw": now.score }),
    "cmi.core.lesson_status": now.status,
    "cmi.core.session_time": timespan(timeSeenMs()),
    // A student who has finished finds the answers again, too.
    "cmi.core.exit": "suspend",
  });
  const number = (reports += 1);
  const isWell = isTaken && (await isReachable());
  if (!isWell) isInDoubt = true;
  if (number === reports && !isFinished) say(isInDoubt ? "refused" : suspended.isWhole ? "connected" : "full");
  return isWell;
}

/** Reports everything again, in a way that makes Moodle post it. */
async function repeat() {
  const wasInDoubt = isInDoubt;
  if (!(await isReachable())) return void report();
  displace(wasInDoubt || status.repeats > 0);
  await new Promise((resolve) => setTimeout(resolve, POSTS_APART));
  // A report that failed meanwhile is not covered by this one.
  if (wasInDoubt) isInDoubt = false;
  if ((await report()) && status.repeats > 0) status.repeats -= 1;
}

/**
 * Commits values that differ from the true ones, and that do no harm if the true ones do not follow: a blank that Base64 ignores, and
 * a millionth of a point. A status has no such twin; `withStatus` takes it back for the moment.
 */
function displace(withStatus) {
  const now = current();
  if (!now) return;
  commit({
    "cmi.suspend_data": `${suspended.text} `,
    "cmi.core.lesson_location": `${now.location} `,
    ...(now.score !== undefined && { "cmi.core.score.raw": (now.score + (now.score < 100 ? 1e-6 : -1e-6)).toFixed(6) }),
    ...(withStatus && { "cmi.core.lesson_status": "incomplete" }),
  });
}

function commit(values) {
  const taken = Object.entries(values).map(([name, value]) => call("LMSSetValue", name, String(value)));
  return call("LMSCommit", "") && !taken.includes(false);
}

/** Whether the host of this page answers. One that sends the student to its login takes no report either. */
async function isReachable() {
  const asked = { cache: "no-store", redirect: "manual", signal: AbortSignal.timeout(15_000) };
  try {
    const answer = await fetch(new URL(SMALL_FILE, import.meta.url), asked);
    await answer.arrayBuffer();
    return answer.ok;
  } catch {
    return false;
  }
}

/** A lesson is passed or failed only where the course has a pass mark. */
function finalStatus(score) {
  const passMark = Number.parseFloat(get("cmi.student_data.mastery_score"));
  if (Number.isNaN(passMark) || score === undefined) return "completed";
  return score >= passMark ? "passed" : "failed";
}

function timeSeenMs() {
  return seenMs + (seenSince === undefined ? 0 : performance.now() - seenSince);
}

/** `HH:MM:SS`, rounded up. */
function timespan(ms) {
  const seconds = Math.ceil(ms / 1_000);
  return [seconds / 3_600, (seconds / 60) % 60, seconds % 60].map((part) => String(Math.floor(part)).padStart(2, "0")).join(":");
}

/** JSON, compressed, in Base64: SCORM 1.2 allows only ASCII. */
async function packed(value) {
  const stream = new Response(JSON.stringify(value)).body.pipeThrough(new CompressionStream("deflate"));
  return btoa(Array.from(new Uint8Array(await new Response(stream).arrayBuffer()), (byte) => String.fromCharCode(byte)).join(""));
}

async function unpacked(text) {
  if (!text) return [];
  const bytes = Uint8Array.from(atob(text), (letter) => letter.charCodeAt(0));
  return new Response(new Response(bytes).body.pipeThrough(new DecompressionStream("deflate"))).json();
}

function say(state) {
  root.dataset.course = state;
  dispatchEvent(new Event("faultline-course"));
}

/** Whether the LMS did it. */
function call(name, ...values) {
  return String(tried(() => lms[name](...values))) === "true";
}

function get(name) {
  return String(tried(() => lms.LMSGetValue(name)) ?? "");
}

/** What a function returns; nothing where it throws. */
function tried(act) {
  try {
    return act();
  } catch {
    return undefined;
  }
}
