// Tells the page that shows embed.html in an iframe how high its content is, and how far the reader of a lesson has come.
// docs/hosting.md says how to hear it.

const root = document.documentElement;

/** Every message has the height: pages that know only figures take it from each. crates/page/src/learn/framed.rs writes the progress. */
function tell() {
  const faultline = { height: Math.ceil(root.getBoundingClientRect().height) };
  if (root.dataset.progress) faultline.progress = JSON.parse(root.dataset.progress);
  parent.postMessage({ faultline }, "*");
}
new ResizeObserver(tell).observe(root);
new MutationObserver(tell).observe(root, { attributeFilter: ["data-progress"] });

// A frame shows one thing. Links to the rest of the site open a tab. They name index.html, since not every host serves a folder.
for (const press of ["click", "auxclick", "contextmenu"]) {
  addEventListener(press, ({ target }) => {
    const link = target.closest?.('a[href^="#"], a[href^="./#"]');
    // The lessons and exercises of a plan belong to its frame.
    const isOwn = root.dataset.plan && link?.target !== "_blank" && /^#\/(plan\/.|exercise|learn\/(?!for-teachers).)/.test(link?.hash ?? "");
    if (link && !isOwn) Object.assign(link, { href: `index.html${link.hash}`, target: "_blank" });
  });
}

if (location.hash.startsWith("#/learn/")) import(new URL(`changes.js${new URL(import.meta.url).search}`, import.meta.url));
