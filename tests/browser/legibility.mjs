// Finds text that cannot be read: too small, partly cut off, or printed over other text.

/** @returns {Promise<string[]>} one line for each such text on the page. */
export const illegible = (/** @type {import("playwright-core").Page} */ page) => page.evaluate(findIllegible);

/** Runs in the page. */
function findIllegible() {
  const SIZE_MIN = 11.95;
  /** Pixels by which the box of a line may exceed its letters. */
  const SLACK = { across: 1.5, down: 3.5 };

  const intersection = (/** @type {DOMRect} */ one, /** @type {DOMRect} */ other) => {
    const [left, top] = [Math.max(one.left, other.left), Math.max(one.top, other.top)];
    return new DOMRect(left, top, Math.max(0, Math.min(one.right, other.right) - left), Math.max(0, Math.min(one.bottom, other.bottom) - top));
  };
  const isVisible = (/** @type {DOMRect} */ box) => box.width > SLACK.across && box.height > SLACK.down;

  /** The part of a line that its ancestors show, and whether one of them cuts it without letting people scroll or pan. */
  function shown(/** @type {DOMRect} */ line, /** @type {Element} */ element) {
    let [box, isClipped] = [line, false];
    for (let around = /** @type {Element | null} */ (element); around && around !== document.body; around = around.parentElement) {
      const { overflowX, overflowY, clipPath, position } = getComputedStyle(around);
      if (clipPath === "inset(50%)") return { box: new DOMRect(), isClipped };
      if (overflowX !== "visible" || overflowY !== "visible") {
        const inside = intersection(box, around.getBoundingClientRect());
        const moves = (/** @type {string} */ overflow) => ["auto", "scroll", "visible"].includes(overflow);
        isClipped ||= !moves(overflowX) && box.width - inside.width > SLACK.across;
        isClipped ||= !moves(overflowY) && box.height - inside.height > SLACK.down;
        box = inside;
      }
      if (position === "fixed") break;
    }
    return { box, isClipped };
  }

  /** What floats above the page hides other text on purpose, and scrolling brings that back. */
  function layerOf(/** @type {Element | null} */ element) {
    while (element && !["sticky", "fixed"].includes(getComputedStyle(element).position)) element = element.parentElement;
    return element;
  }

  const found = new Set();
  const lines = [];
  const walker = document.createTreeWalker(document.querySelector("dialog:modal") ?? document.body, NodeFilter.SHOW_TEXT);
  for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    const [element, words] = [node.parentElement, (node.textContent ?? "").trim().slice(0, 50)];
    if (!words || !element?.checkVisibility({ opacityProperty: true, visibilityProperty: true })) continue;
    const range = document.createRange();
    range.selectNodeContents(node);
    const seen = [...range.getClientRects()].map((line) => shown(line, element)).filter(({ box }) => isVisible(box));
    if (seen.length === 0) continue;
    const matrix = element instanceof SVGGraphicsElement ? element.getScreenCTM() : null;
    const size = parseFloat(getComputedStyle(element).fontSize) * (matrix ? Math.hypot(matrix.a, matrix.b) : 1);
    if (size < SIZE_MIN) found.add(`"${words}" has ${size.toFixed(1)} px`);
    if (seen.some(({ isClipped }) => isClipped)) found.add(`"${words}" is cut off`);
    if (seen.some(({ box }) => box.right > document.documentElement.clientWidth + SLACK.across)) found.add(`"${words}" is off the screen`);
    const card = element.closest("svg :is(.node, .part)")?.querySelector(".body")?.getBoundingClientRect();
    if (card && card.width > 40 && seen.some(({ box }) => box.right > card.right + SLACK.across)) found.add(`"${words}" leaves its card`);
    lines.push(...seen.map(({ box }) => ({ box, words, node, layer: layerOf(element) })));
  }
  for (const [index, one] of lines.entries()) {
    const covers = (/** @type {(typeof lines)[number]} */ other) => {
      const shared = intersection(one.box, other.box);
      return other.node !== one.node && other.layer === one.layer && shared.width > SLACK.across && shared.height > 0.4 * Math.min(one.box.height, other.box.height);
    };
    for (const other of lines.slice(0, index).filter(covers)) found.add(`"${one.words}" covers "${other.words}"`);
  }
  return [...found];
}

/** @returns {Promise<string[]>} the words that are split between lines in a browser without a hyphenation dictionary. */
export const splitWords = (/** @type {import("playwright-core").Page} */ page) => page.evaluate(findSplitWords);

/** Runs in the page. */
function findSplitWords() {
  const sheet = new CSSStyleSheet();
  sheet.replaceSync("* { hyphens: manual !important; }");
  document.adoptedStyleSheets.push(sheet);
  const found = new Set();
  const walker = document.createTreeWalker(document.body, NodeFilter.SHOW_TEXT);
  for (let node = walker.nextNode(); node; node = walker.nextNode()) {
    for (const { 0: word, index } of (node.textContent ?? "").matchAll(/\p{Script=Latin}+[:,.]?/gu)) {
      const range = document.createRange();
      range.setStart(node, index);
      range.setEnd(node, index + word.length);
      if (new Set([...range.getClientRects()].map(({ top }) => top)).size > 1) found.add(word);
    }
  }
  document.adoptedStyleSheets.pop();
  return [...found];
}
