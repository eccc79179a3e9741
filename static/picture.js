// Saves a picture of the page as it stands: its clusters, its charts, what happened. Loaded when the first one is wanted.

import { domToBlob } from "modern-screenshot";

/** What lies above the page is no part of it. */
const isPartOfPage = (node) => !(node instanceof Element && node.matches("dialog, .notice"));

async function save() {
  const page = document.querySelector(".app");
  const { backgroundColor } = getComputedStyle(document.body);
  const { run } = document.documentElement.dataset;
  // The system's fonts are there in pictures too.
  const options = { backgroundColor, filter: isPartOfPage, font: false, scale: 2, onCloneEachNode: mend };
  const blob = marked(await domToBlob(page, options), run);
  const link = document.createElement("a");
  link.href = URL.createObjectURL(blob);
  link.download = `${document.title}.png`;
  link.click();
  setTimeout(() => URL.revokeObjectURL(link.href), 60_000);
}

/** Gives the copy of a node what Firefox would lose in the picture. */
function mend(copy) {
  if (!(copy instanceof HTMLElement)) return;
  // A copy lacks the styles that equal the defaults. Firefox measures those in quirks mode, where these have no margins.
  if (copy.matches("h1, h2, h3, p, dl, ul, ol")) {
    copy.style.marginTop ||= "0";
    copy.style.marginBottom ||= "0";
  }
}

/** Bytes at the beginning of every PNG: its signature and its head. */
const HEAD = 33;

/** The picture with the address of the run that it shows, as PNG keeps a text: whoever opens it in Faultline has the run again. */
function marked(blob, run) {
  if (!run) return blob;
  // The blank ends the address: a checksum follows, which may begin with a letter.
  const text = new TextEncoder().encode(`tEXtSource\0#${run} `);
  const number = (value) => new Uint8Array([value >>> 24, value >>> 16, value >>> 8, value]);
  const chunk = [number(text.length - 4), text, number(checksum(text))];
  return new Blob([blob.slice(0, HEAD), ...chunk, blob.slice(HEAD)], { type: blob.type });
}

/** CRC-32, as PNG has it behind each part. */
function checksum(bytes) {
  let sum = 0xffffffff;
  for (const byte of bytes) {
    sum ^= byte;
    for (let bit = 0; bit < 8; bit += 1) sum = (sum >>> 1) ^ (sum & 1 ? 0xedb88320 : 0);
  }
  return ~sum;
}

addEventListener("faultline-picture", save);
await save();
