// What Firefox and WebKit are both told in WebDriver's terms (https://www.w3.org/TR/webdriver2/).

import { until } from "./until.mjs";

/** WebDriver's code of the key. */
const ENTER = "\uE007";

export function clickAt({ x, y }) {
  const actions = [{ type: "pointerMove", x, y }, { type: "pointerDown", button: 0 }, { type: "pointerUp", button: 0 }];
  return { type: "pointer", id: "mouse", actions };
}

export function keystrokes(text) {
  const stroke = (value) => [{ type: "keyDown", value }, { type: "keyUp", value }];
  return { type: "key", id: "keyboard", actions: [...text.replaceAll("\n", ENTER)].flatMap(stroke) };
}

/** Gives the viewport its size. A window's size includes its toolbar, whose height is not known until the window is laid out. */
export function resize(viewport, evaluate, setWindowRect) {
  return until("the window to have its size", async () => {
    const [width, height, toolbarHeight] = await evaluate("[innerWidth, innerHeight, outerHeight - innerHeight]");
    if (width === viewport.width && height === viewport.height) return true;
    await setWindowRect({ width: viewport.width, height: viewport.height + Math.max(toolbarHeight, 0) });
    return false;
  });
}
