// Offers the new text of a lesson or scenario that a teacher changes on the host while somebody has it open.
//
// The page notes each file that it reads in `faultline_read` (crates/page/src/site.rs), and boot.js empties that at each new address. Here
// the host is asked whether it still has the same. A file that did not change is not sent again.

/** How often a page that is in sight asks, in ms. */
const LOOK_AGAIN = 2 * 60 * 1_000;
/** How long after a new address it asks, in ms. The host may have been too slow for the service worker, which then gave an old text. */
const LOOK_SOON = 10_000;

const notice = document.getElementById("changed");
const [load, later] = notice.querySelectorAll("button");
/** The texts that were offered last. Nobody is asked twice about the same change. */
let offered;
let soon = setTimeout(look, LOOK_SOON);

load.onclick = () => location.reload();
later.onclick = () => (notice.hidden = true);
setInterval(look, LOOK_AGAIN);
document.addEventListener("visibilitychange", look);
addEventListener("focus", look);
addEventListener("online", look);
addEventListener("hashchange", () => {
  notice.hidden = true;
  offered = undefined;
  clearTimeout(soon);
  soon = setTimeout(look, LOOK_SOON);
});

document.querySelectorAll("img").forEach(renew);
document.addEventListener("load", ({ target }) => renew(target), { capture: true });

/** Replaces a lesson's image if the host has another. Without a service worker, a browser may show the old one for weeks. */
async function renew(image) {
  if (!image.matches?.('.lesson img[src^="./"]:not([src*="&at="])')) return;
  const mark = async (cache) => {
    const response = await fetch(image.src, { cache });
    return [response.headers.get("ETag"), response.headers.get("Last-Modified"), (await response.blob()).size].join();
  };
  try {
    if (navigator.serviceWorker?.controller) return;
    if ((await mark("force-cache")) !== (await mark("no-cache"))) image.setAttribute("src", `${image.getAttribute("src")}&at=${Date.now()}`);
  } catch {
    // Without a network the old one stays.
  }
}

async function look() {
  if (document.hidden) return;
  const read = globalThis.faultline_read;
  const names = openFiles(read);
  const texts = await Promise.all(names.map(async (name) => (await ofHost(name)) ?? read[name]));
  const isChanged = names.some((name, place) => texts[place] !== read[name]);
  if (!isChanged || read !== globalThis.faultline_read || texts.join() === offered) return;
  offered = texts.join();
  const [ofLesson, ofScenario] = notice.querySelectorAll("p");
  ofScenario.hidden = names[0].endsWith(".md");
  ofLesson.hidden = !ofScenario.hidden;
  notice.hidden = false;
}

/** The names of the open scenario, or of the open lesson and its scenarios. A share link carries its own scenario, and has none. */
function openFiles(read) {
  const scenarioOf = (file) => /^static\/scenarios\/(?!index\.)(.+)\.json$/.exec(file)?.[1];
  const scenarios = Object.keys(read).filter(scenarioOf);
  const [, page, name] = location.hash.split("/");
  if (location.hash === "") return scenarios.slice(0, 1);
  if (page === "s") return scenarios.filter((file) => scenarioOf(file) === name);
  const lesson = `static/lessons/${name}.md`;
  if (page !== "learn" || !read[lesson]) return [];
  return [lesson, ...scenarios.filter((file) => read[lesson].includes(scenarioOf(file)))];
}

/** A file's text. Nothing where the host cannot be reached, or answers with a page of its own, such as one to log in. */
async function ofHost(name) {
  try {
    // The header tells the service worker to wait for a slow host.
    const response = await fetch(name + new URL(import.meta.url).search, { cache: "no-cache", headers: { Prefer: "wait=20" } });
    return response.ok && !response.headers.get("Content-Type")?.includes("html") ? await response.text() : undefined;
  } catch {
    return undefined;
  }
}
