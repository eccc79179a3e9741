// Shows what is kept on this computer, and deletes it. All words stand in kept.html.

const PREFIX = "faultline-";
/** Of the site's own caches: see service-worker.js. */
const OWN = `faultline ${new URL("./", location.href)} `;

const words = [...document.querySelectorAll("#words dt")].map((term) => [term.textContent, term.nextElementSibling.textContent]);
const wordsOf = (key) => words.find(([beginning]) => key.startsWith(beginning))?.[1] ?? key;

const chosen = read("faultline-theme");
document.documentElement.dataset.theme = chosen ?? (matchMedia("(prefers-color-scheme: light)").matches ? "light" : "dark");
document.getElementById("delete-all").onclick = async () => {
  for (const entry of await entries()) await entry.delete();
  await show();
};
await show();

async function show() {
  const all = await entries();
  const items = all.map((entry) => {
    const item = document.getElementById("entry").content.cloneNode(true);
    item.querySelector("b").textContent = wordsOf(entry.key);
    item.querySelector("p").textContent = `${entry.key}: ${size(entry.bytes)}`;
    const button = item.querySelector("button");
    button.setAttribute("aria-label", `${button.textContent}: ${wordsOf(entry.key)}`);
    button.onclick = async () => {
      await entry.delete();
      await show();
    };
    return item;
  });
  document.getElementById("entries").replaceChildren(...items);
  document.getElementById("nothing").hidden = all.length > 0;
  document.getElementById("blocked").hidden = Boolean(storage());
  document.getElementById("forgets").hidden = all.length === 0;
  document.getElementById("delete-all").hidden = all.length < 2;
}

/** Everything that is kept: its key, its size, and how it is deleted. */
async function entries() {
  const keys = storage() ? Object.keys(storage()).filter((key) => key.startsWith(PREFIX)) : [];
  const stored = keys.sort().map((key) => {
    return { key, bytes: read(key).length, delete: () => storage().removeItem(key) };
  });
  const names = await ownCaches();
  if (names.length > 0) stored.push({ key: "site", bytes: await bytesIn(names), delete: () => forget(names) });
  return stored;
}

/** Browsers have none over plain http, and refuse to list them where storage is blocked. */
async function ownCaches() {
  try {
    return (await caches.keys()).filter((name) => name.startsWith(OWN));
  } catch {
    return [];
  }
}

async function bytesIn(names) {
  let bytes = 0;
  for (const name of names) {
    const cache = await caches.open(name);
    for (const request of await cache.keys()) bytes += (await (await cache.match(request)).blob()).size;
  }
  return bytes;
}

async function forget(names) {
  const registration = await navigator.serviceWorker?.getRegistration();
  await registration?.unregister();
  await Promise.all(names.map((name) => caches.delete(name)));
}

function read(key) {
  return storage()?.getItem(key) ?? null;
}

/** Some browsers lock it away. */
function storage() {
  try {
    // Some give it out, and refuse when it is used.
    localStorage.getItem(PREFIX);
    return localStorage;
  } catch {
    return undefined;
  }
}

function size(bytes) {
  return bytes < 10_000 ? `${bytes} B` : `${(bytes / 1e6).toFixed(2)} MB`;
}
