// Fetches the site's WebAssembly, for the page's start (boot.js) and for its later parts (parts.js), in the page
// and in its workers.
//
// It is compressed with xz (xtask/src/compress.rs), which browsers can't undo: the decoder is bundled into this
// file (xtask/src/bundle.rs).

import { XzReadableStream } from "xz-decompress";

/** What every xz file begins with. */
const XZ_BEGINNING = [0xfd, 0x37, 0x7a, 0x58, 0x5a, 0x00];
/** What every WebAssembly module begins with. */
const WEB_ASSEMBLY_BEGINNING = [0x00, 0x61, 0x73, 0x6d];

const RELOAD = "Reload to try again; if that does not help, the site has to be copied to its host anew.";

/** Why something can't be loaded, in a sentence for the page's visitor; `cause` is for whoever mends it. */
class CannotLoad extends Error {
  name = "CannotLoad";
}

/** The compiled module of a compressed file of the site. `what` it is begins the sentence that says why not. */
export async function compile(name, what) {
  // In the site's own version, which stands in this file's URL.
  const url = new URL(name + new URL(import.meta.url).search, import.meta.url);
  const where = url.origin + url.pathname;
  let response;
  try {
    response = await fetch(url);
  } catch (cause) {
    const why = `${what} could not be fetched from ${where}. Is there a connection? Reload to try again.`;
    throw new CannotLoad(why, { cause });
  }
  if (!response.ok) {
    const why = `${what} could not be fetched: the host answered ${response.status} for ${where}. ${RELOAD}`;
    throw new CannotLoad(why, { cause: `${response.status} ${response.statusText}` });
  }
  try {
    const bytes = await new Response(await decompressed(response.body, what, where)).arrayBuffer();
    return await WebAssembly.compile(bytes);
  } catch (cause) {
    if (cause instanceof CannotLoad) throw cause;
    // A damaged file may decompress for a while, to what is no WebAssembly.
    const why =
      cause instanceof WebAssembly.CompileError
        ? `${what} could not be compiled: ${where} is damaged, or this browser is too old.`
        : `${what} arrived incomplete or damaged from ${where}.`;
    throw new CannotLoad(`${why} ${RELOAD}`, { cause });
  }
}

/**
 * The bytes of a WebAssembly module. Where its host has declared the compression, the browser may have undone it
 * already.
 */
async function decompressed(stream, what, where) {
  const [beginning, whole] = stream.tee();
  const first = await firstBytes(beginning, XZ_BEGINNING.length);
  const beginsWith = (bytes) => bytes.every((byte, index) => first[index] === byte);
  if (beginsWith(XZ_BEGINNING)) return new XzReadableStream(whole);
  // A site that was built without Node.js has gzip in place of xz.
  if (beginsWith([0x1f, 0x8b])) return whole.pipeThrough(new DecompressionStream("gzip"));
  if (beginsWith(WEB_ASSEMBLY_BEGINNING)) return whole;
  const hexadecimal = first.map((byte) => byte.toString(16).padStart(2, "0")).join(" ");
  throw new CannotLoad(`${what} could not be read: ${where} is something else. ${RELOAD}`, {
    cause: `its first bytes are ${hexadecimal || "none"}`,
  });
}

/** The first `count` bytes of a stream, or all where it has fewer. */
async function firstBytes(stream, count) {
  const reader = stream.getReader();
  const bytes = [];
  while (bytes.length < count) {
    const { done, value } = await reader.read();
    if (done) break;
    bytes.push(...value.subarray(0, count - bytes.length));
  }
  // Nobody waits for it: it is only done when the stream's twin is.
  reader.cancel();
  return bytes;
}
