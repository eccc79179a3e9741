// Replaces a plain page (crates/plain) with the live page.
//
// The program draws the live page invisibly behind the plain one. When its figures in sight are ready, the two change places, and
// the paragraph that the reader is at stays where it is on the screen.
//
// The live page has another address, and a search engine may take a change of address during loading for a redirect. So the
// program is downloaded at once, but starts only when there is a sign of a reader.

/** The time between two looks at the live page, in ms. */
const POLL_MS = 50;
/** The longest wait for figures once the live text is there, in ms. */
const FIGURES_MS_MAX = 5_000;
/** The elements by which the two pages are aligned. */
const LANDMARKS = "main :is(h1, h2, h3, p, li, dt):not(figure *)";
/** The events that show that somebody is reading. A screen reader may cause only `focusin` or `scroll`. */
const SIGNS_OF_READER = ["pointermove", "click", "keydown", "wheel", "scroll", "focusin"];

const root = document.documentElement;
const plain = document.getElementById("plain");
const app = document.getElementById("app");
/** The step of the first minute that the plain front page shows. */
let step = 0;

if (plain && !app) {
  // The manual loads no program, which would set the theme.
  const theme = stored("faultline-theme");
  if (theme) root.dataset.theme = theme;
} else if (plain && app) {
  if (isForAnotherPage(plain)) {
    plain.remove();
  } else {
    root.dataset.plain = "";
    plain.querySelector(".minute")?.addEventListener("click", showNextStep);
    const mayStart = plain.dataset.root === "./" ? Promise.resolve() : signOfReader();
    // boot.js waits for this just before it starts the program.
    Object.assign(globalThis, { faultline_starting: () => mayStart.then(() => handOver(plain, app)) });
  }
}

/**
 * Lets a newcomer go through the first minute while the program is still on its way.
 * @param {Event} event
 */
function showNextStep({ target, currentTarget: minute }) {
  const next = document.querySelectorAll("template.minute-step")[step];
  if (!(target instanceof HTMLButtonElement && minute instanceof HTMLElement && next instanceof HTMLTemplateElement)) return;
  step += 1;
  minute.replaceChildren(next.content);
  minute.querySelector("button")?.focus();
}

/**
 * Whoever followed a link, was here before or has scrolled already is a reader from the start.
 * @returns {Promise<void>}
 */
function signOfReader() {
  if (document.referrer || stored("faultline-visited") !== null || scrollY > 0) return Promise.resolve();
  return new Promise((resolve) => {
    // After the event's default action, so that a tap on a link still has its effect on the plain page.
    const notice = () => setTimeout(resolve);
    for (const type of SIGNS_OF_READER) addEventListener(type, notice, { capture: true, passive: true, once: true });
  });
}

/**
 * @param {string} key
 * @returns {string | null} Null also where the browser blocks storage.
 */
function stored(key) {
  try {
    return localStorage.getItem(key);
  } catch {
    return null;
  }
}

/**
 * The site's own address also serves every route, and shows the first minute only to newcomers.
 * @param {HTMLElement} plain
 * @returns {boolean}
 */
function isForAnotherPage(plain) {
  const isSiteAddress = plain.dataset.root === "./";
  return isSiteAddress && location.hash !== "#/first" && (location.hash.length > 1 || stored("faultline-visited") !== null);
}

/**
 * @param {HTMLElement} plain
 * @param {HTMLElement} app
 */
function handOver(plain, app) {
  // The program expects the site's own address. Links must not follow it there.
  // Browsers resolve the URLs of the icons and the manifest again when the address changes.
  for (const link of document.querySelectorAll("#plain a[href], link[rel$=icon], link[rel=manifest]")) {
    if (link instanceof HTMLAnchorElement || link instanceof HTMLLinkElement) link.setAttribute("href", link.href);
  }
  const text = [...plain.querySelectorAll(".walk-text")].find((element) => element.getClientRects().length > 0);
  history.replaceState(history.state, "", liveAddress(plain));
  const hash = location.hash;
  let textSince = Infinity;
  const timer = setInterval(() => {
    if (app.querySelector("main:not(.waiting, .first)")) textSince = Math.min(textSince, performance.now());
    const offset = offsetOfLive(plain, app);
    app.style.top = `${-offset}px`;
    const isReady = textSince < Infinity && (!hasGapInSight(app) || performance.now() - textSince > FIGURES_MS_MAX);
    if (!isReady && location.hash === hash) return;
    clearInterval(timer);
    const [y, textY] = [scrollY + offset, text?.scrollTop ?? 0];
    const isInMinute = document.activeElement?.matches("#plain .minute button");
    plain.remove();
    delete root.dataset.plain;
    if (step > 0) dispatchEvent(new CustomEvent("faultline-step", { detail: step }));
    if (isInMinute) /** @type {HTMLElement | null} */ (app.querySelector(".minute .act button"))?.focus();
    app.style.top = "";
    scrollTo({ top: location.hash === hash ? y : 0, behavior: "instant" });
        app.querySelector(".walk-text")?.scrollTo(0, textY);
    if (scrollY > 0) holdInPlace(app);
  }, POLL_MS);
}

/**
 * Keeps the first paragraph in sight where it is while figures above it load and grow. The browser's own scroll anchoring
 * may choose the edge of such a figure as its anchor. It takes over when the reader has scrolled the paragraph away.
 * @param {HTMLElement} app
 */
function holdInPlace(app) {
    const paragraph = [...app.querySelectorAll(LANDMARKS)].find(isInSight);
  if (!paragraph) return;

  const place = () => scrollY + paragraph.getBoundingClientRect().top;
  let was = place();
  const follow = () => {
    if (paragraph.isConnected) {
            if (Math.abs(place() - was) >= 0.5) scrollBy({ top: place() - was, behavior: "instant" });

      was = place();
    }
    if (isInSight(paragraph)) return;
    sizes.disconnect();
    removeEventListener("scroll", follow);
    app.style.overflowAnchor = "";
  };
  const sizes = new ResizeObserver(follow);
    // Chromium keeps an anchor that it has chosen, unless the anchor's own subtree is excluded.
  app.style.overflowAnchor = "none";
  sizes.observe(app);
  addEventListener("scroll", follow, { passive: true });
}

/**
 * @param {Element} element
 * @returns {boolean}
 */
function isInSight(element) {
  const { top, bottom } = element.getBoundingClientRect();
  return bottom > 0 && top < innerHeight;
}


/**
 * @param {HTMLElement} plain
 * @returns {URL} The address at which the program shows the same as this page.
 */
function liveAddress(plain) {
  const { root: folder = "./", route = "", language } = plain.dataset;
  if (folder === "./") return new URL(location.href);
  const address = new URL(folder + location.search, location.href);
  const section = plain.querySelector(".walk:target")?.id;
  address.hash = section ? `${route}/${section}` : route;
  const usual = (stored("faultline-language") ?? navigator.language).split("-")[0];
  if (language && language !== usual) address.searchParams.set("lang", language);
  return address;
}

/**
 * @param {HTMLElement} app
 * @returns {boolean} Whether a part of the live page that the reader would see is still loading.
 */
function hasGapInSight(app) {
  const gaps = app.querySelectorAll(".live-waiting, .hand-waiting, .loads, .loading, .minute:not(:has(.rows))");
  return [...gaps].some(isInSight);
}

/**
 * @param {HTMLElement} plain
 * @param {HTMLElement} app
 * @returns {number} How much lower the reader's paragraph stands in the live page than in the plain one, in px.
 */
function offsetOfLive(plain, app) {
  if (scrollY === 0) return 0;
  const live = landmarks(app);
  const shared = [...landmarks(plain)].filter(([key]) => live.has(key));
  const [key, box] = shared.find(([, { bottom }]) => bottom > 0) ?? shared.at(-1) ?? [];
  const liveBox = key === undefined ? undefined : live.get(key);
  if (!box || !liveBox) return 0;
  return liveBox.top - app.getBoundingClientRect().top - (box.top - plain.getBoundingClientRect().top);
}

/**
 * @param {HTMLElement} page
 * @returns {Map<string, DOMRect>} The box of each displayed paragraph, by the start of its text. Repeated texts are left out.
 */
function landmarks(page) {
  const [boxes, repeated] = [new Map(), new Set()];
  for (const element of page.querySelectorAll(LANDMARKS)) {
    const key = element.textContent.slice(0, 30);
    if (element.getClientRects().length === 0) continue;
    if (boxes.has(key)) repeated.add(key);
    boxes.set(key, element.getBoundingClientRect());
  }
  for (const key of repeated) boxes.delete(key);
  return boxes;
}
