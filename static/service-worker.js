// Keeps the site for use without a network. Installed by offline.js once the page is up.
//
// The build writes before this what the site consists of (xtask/src/offline.rs): SITE.version, and SITE.files, a list of
// [name, hash]. So this file changes with every version, by which browsers notice that there is a new one.
//
// A version is kept whole or not at all, in a cache of its own, under names without `?v=`. Whoever asks for a version gets
// files of that version: a page that was opened before an update goes on with its own.
//
// Teachers add, change and remove content without building. So content is asked of the host first, and at each visit all that the
// host's index files list is kept anew, with the scenarios and images that lessons name.

/** Several copies of the site may stand on one host, at different paths. */
const OWN = `faultline ${self.registration.scope} `;
const CACHE = OWN + SITE.version;
/** Files that are fetched at the same time. */
const AT_ONCE = 4;
/** How long the host is waited for when something is kept that could be shown, in ms. */
const PATIENCE = 1_500;
/** How long its answer holds, in ms. */
const ANSWER_HOLDS = 10_000;
/** How long the host is waited for when nobody else waits, in ms. */
const PATIENCE_MAX = 20_000;
/** The folders whose `index.json` lists what is in them. */
const LISTING = ["lessons", "walkthroughs", "labs", "plans", "scenarios", "interviews", "campaign", "challenges", "incidents"].map((name) => `static/${name}/`);
/** A language is kept only once it is spoken. English is in the program. */
const LANGUAGES = "static/texts/";
/** An earlier edition of an interview question is kept only for somebody who has begun an interview on it. */
const FORMER = "static/interviews/former/";
/** The most files that are kept because they are listed or named. */
const LISTED_MAX = 2_000;
/** The list of the plain pages (crates/plain), and the form of their names: language, folder and name. */
const PAGES = "static/pages.json";
const PLAIN_PAGE = /^(?=.*\/)(?!static\/|manual\/)(?:(?!learn\/|walkthrough\/|plan\/)([\w-]+)\/)?(?:(learn|walkthrough|plan)\/)?([\w-]+)\.html$/;

self.addEventListener("install", (event) => event.waitUntil(install()));
self.addEventListener("activate", (event) => event.waitUntil(takeOver()));
self.addEventListener("message", (event) => {
  const { data, ports } = event;
  if (data === "keep what is listed") event.waitUntil(keepListed(refreshed));
  if (typeof data?.language === "string") event.waitUntil(keepLanguage(data.language));
  if (Array.isArray(data?.editions)) event.waitUntil(keepEditions(data.editions));
  // Only when it was asked for: see offline.js.
  if (data === "take over") self.skipWaiting();
  if (data === "which version") ports[0].postMessage(SITE.version);
});
self.addEventListener("fetch", (event) => {
  const url = new URL(event.request.url);
  if (event.request.method === "GET" && url.href.startsWith(self.registration.scope)) {
    event.respondWith(answer(event, url));
  }
});

/** Keeps every file. What an interrupted try has kept already is right, and stays. */
async function install() {
  const cache = await caches.open(CACHE);
  // Many hosts refuse to give out serve.py, or try to run it. No page needs it.
  const files = SITE.files.filter(([name]) => name !== "serve.py" && !name.startsWith(FORMER) && (!name.startsWith(LANGUAGES) || name.endsWith("/index.json")));
  await inTurns(files, async (file) => {
    const response = (await cache.match(file[0])) ? undefined : await right(file);
    if (response) await cache.put(file[0], response);
  });
  await keepListed(async (name) => (await cache.match(name)) ?? refreshed(name));
  await keepManual(cache).catch(() => {});
}

/** Keeps the manual's pages, if the site has them. Other plain pages have a live page that stands in for them. */
async function keepManual(cache) {
  const pages = await (await refreshed(PAGES)).json();
  await inTurns(pages.filter((name) => name.startsWith("manual/")), async (name) => {
    const response = await fetch(name);
    if (response.ok) await cache.put(name, asKept(response, await response.arrayBuffer()));
  });
}

/** Where no host answers, sends the reader of a plain page to the live page with the same content. */
function toLivePage([, language, folder, name]) {
  const route = folder ? `#/${folder}${name === "index" ? "" : `/${name}`}` : "";
  return Response.redirect(`${self.registration.scope}${language ? `?lang=${language}` : ""}${route}`);
}

/** Keeps the texts and the lessons of a language. */
function keepLanguage(tag) {
  const lessons = SITE.files.map(([name]) => name).filter((name) => name.startsWith(`${LANGUAGES}${tag}/`));
  return inTurns([`${LANGUAGES}${encodeURIComponent(tag)}.json`, ...lessons], refreshed);
}

/** Keeps those of these editions, such as `payment-1`, that are no longer the latest. */
function keepEditions(editions) {
  const names = editions.map((edition) => `${FORMER}${edition}.json`);
  return inTurns(names.filter((name) => SITE.files.some(([known]) => known === name)), refreshed);
}

/** Does something with each entry of a list, with a few at the same time. */
async function inTurns(list, act) {
  const waiting = [...list];
  const work = async () => {
    while (waiting.length > 0) await act(waiting.shift());
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
}

/** Goes from the index files to all that they lead to. `kept` keeps a file, and gives it back. */
async function keepListed(kept) {
  const seen = new Set();
  for (let names = LISTING.map((folder) => `${folder}index.json`); names.length > 0; ) {
    const found = new Set();
    await inTurns(names, async (name) => {
      seen.add(name);
      try {
        for (const other of await namedBy(name, await kept(name))) found.add(other);
      } catch {
        // One file with a mistake keeps no other from being kept. The page tells whoever opens it.
      }
    });
    names = [...found].filter((name) => isContent(name) && !seen.has(name)).slice(0, LISTED_MAX - seen.size);
  }
}

/** The files that an index lists, or that a lesson names. A name too many does no harm, so lessons are searched and not parsed. */
async function namedBy(name, response) {
  if (!response?.ok) return [];
  let named = [];
  if (name.endsWith("/index.json")) {
    named = (await response.json()).map((entry) => entry.file ?? `${entry.name ?? entry}.json`);
  } else if (name.endsWith(".md")) {
    const text = await response.text();
    const all = (pattern) => Array.from(text.matchAll(pattern), (match) => match[1]);
    const scenarios = all(/(?:\bscenario["']?\s*=\s*["']+|#\/s\/)([a-z0-9-]+)/g).map((scenario) => `../scenarios/${scenario}.json`);
    named = [...scenarios, ...all(/\][(:]\s*<?([^\n"<>:[\]]{1,200}?\.(?:png|jpe?g|gif|svg|webp|avif|md))(?![\w.])/gi)];
  }
  const { scope } = self.registration;
  const addresses = named.map((other) => new URL(other, scope + name).href);
  return addresses.filter((address) => address.startsWith(scope)).map((address) => address.slice(scope.length));
}

/** A file as this version has it; nothing if a teacher has removed it. Hosts and what stands before them may still give out an older one. */
async function right([name, hash]) {
  const url = `${name}?v=${SITE.version}`;
  // The page has loaded some by this very address: the browser need not load them twice. But content may have changed since.
  for (const cache of isContent(name) ? ["no-cache"] : ["default", "reload"]) {
    const response = await fetch(url, { cache });
    // A bucket answers 403 for a file that it does not have, and some hosts answer with their first page.
    const isMissing = [403, 404, 410].includes(response.status) || (response.ok && isPage(response));
    if (isMissing && !name.endsWith("/index.json") && LISTING.some((folder) => name.startsWith(folder))) return undefined;
    if (!response.ok) continue;
    const bytes = await response.arrayBuffer();
    if (await isRight(name, hash, response, bytes)) return asKept(response, bytes);
  }
  throw new Error(`${name} is not of version ${SITE.version}; the site is kept once all of it is`);
}

async function isRight(name, hash, response, bytes) {
  // Teachers add to these without building: what the host has is right, unless it is a page about a missing file.
  if (isContent(name)) return !isPage(response);
  // Some hosts write something of their own into pages.
  if (name.endsWith(".html")) return new TextDecoder().decode(bytes).includes(`?v=${SITE.version}`);
  const digest = new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
  return Array.from(digest, (byte) => byte.toString(16).padStart(2, "0")).join("").startsWith(hash);
}

/**
 * What a host says of a file that matters once it is there. Where it isolates its pages, the browser refuses workers whose files
 * do not say so too.
 */
const KEPT_HEADERS = [
  "Content-Type",
  "Content-Security-Policy",
  "Cross-Origin-Embedder-Policy",
  "Cross-Origin-Opener-Policy",
  "Cross-Origin-Resource-Policy",
];

/** Without the mark that it was redirected, which no page may have, and without what was said of its transfer. */
function asKept(response, bytes) {
  const headers = KEPT_HEADERS.map((name) => [name, response.headers.get(name)]).filter(([, value]) => value !== null);
  return new Response(bytes, { headers });
}

function isPage(response) {
  return (response.headers.get("Content-Type") ?? "").includes("html");
}

/** Scenarios, lessons, texts: what is read, not run. */
function isContent(name) {
  return name.startsWith("static/");
}

async function takeOver() {
  const others = (await caches.keys()).filter((name) => name.startsWith(OWN) && name !== CACHE);
  // The last one stays: open pages may be of that version.
  await Promise.all(others.slice(0, -1).map((name) => caches.delete(name)));
  await self.clients.claim();
}

async function answer(event, url) {
  const path = url.href.slice(self.registration.scope.length).split(/[?#]/)[0];
  const name = path === "" ? "index.html" : path;
  const version = url.searchParams.get("v") ?? SITE.version;
  const kept = await caches.match(name, { cacheName: OWN + version });
  if (name.startsWith("manual/")) return fetch(event.request).catch(() => kept ?? Response.error());
  if (PLAIN_PAGE.test(name)) return fetch(event.request).catch(() => toLivePage(name.match(PLAIN_PAGE)));
  if (!isContent(name) || version !== SITE.version) return kept ?? fetch(event.request);
  const ofHost = refreshed(name);
  // A host that is slow keeps nobody waiting. What it then has is offered by changes.js, which prefers to wait.
  event.waitUntil(ofHost);
  const patienceMs = event.request.headers.has("Prefer") ? PATIENCE_MAX : PATIENCE;
  const patience = new Promise((resolve) => kept && setTimeout(resolve, patienceMs));
  return (await Promise.race([ofHost, patience])) ?? kept ?? fetch(event.request);
}

/** What the host has now, where it can be reached and has this version. That is kept; what the host no longer has is forgotten. */
async function refreshed(name) {
  try {
    // Whatever the browser has kept; an unchanged file is not sent again.
    const asking = fetch(`${name}?v=${SITE.version}`, { cache: "no-cache" });
    const [response, isThisVersion] = await Promise.all([asking, hostHasThisVersion()]);
    const isGone = [403, 404, 410].includes(response.status);
    if (!isThisVersion || !(isGone || (response.ok && !isPage(response)))) return undefined;
    const bytes = await response.clone().arrayBuffer();
    // Somebody may have deleted the cache on kept.html, or the disk may be full: the new text is shown all the same.
    const cache = (await caches.has(CACHE)) ? await caches.open(CACHE) : undefined;
    await (isGone ? cache?.delete(name) : cache?.put(name, asKept(response, bytes)))?.catch(() => {});
    return response;
  } catch {
    return undefined;
  }
}

let asked;

/** Whether the host can be reached and has this version: then it is asked for content, which may have been added to. */
function hostHasThisVersion() {
  if (!asked) {
    const answered = fetch("version.txt", { cache: "no-store", signal: AbortSignal.timeout(PATIENCE_MAX) });
    asked = answered.then(async (response) => response.ok && (await response.text()).trim() === SITE.version).catch(() => false);
    // A network that was away may be back in a moment.
    asked.then((has) => setTimeout(() => (asked = undefined), has ? ANSWER_HOLDS : 0));
  }
  return asked;
}
