// Sorts the bytes of a WebAssembly module into streams of one kind each: instructions, locals, offsets, constants. Then xz finds
// the repetitions that other locals and offsets would hide. The build calls `split`, and web-assembly.js calls `join`.
//
// Both go through the module by `walk`. An instruction that it does not know costs compression, never a wrong byte.
//
// The format: BEGINNING, the length of each stream in four bytes, the streams.

export const BEGINNING = [0x00, 0x66, 0x6c, 0x73];

const REST = 0, CODE = 1, LOCALS = 2, OFFSETS = 3, CONSTANTS = 4, LABELS = 5, WIDE = 6, SIZES = 7, STREAMS = 8;
const HEAD_BYTES = 4 + 4 * STREAMS;
const CODE_SECTION = 10;

export function split(module) {
  const streams = Array.from({ length: STREAMS }, () => []);
  walk(module.length, (stream, at) => {
    streams[stream].push(module[at]);
    return module[at];
  });
  const lengths = streams.map(({ length }) => [length >> 24, length >> 16, length >> 8, length]);
  return Uint8Array.from([BEGINNING, ...lengths, ...streams].flat());
}

export function join(buffer) {
  const [sorted, head] = [new Uint8Array(buffer), new DataView(buffer)];
  const next = new Int32Array(STREAMS).fill(HEAD_BYTES);
  for (let stream = 1; stream < STREAMS; stream++) next[stream] = next[stream - 1] + head.getUint32(4 * stream);
  const module = new Uint8Array(sorted.length - HEAD_BYTES);
  walk(module.length, (stream, at) => (module[at] = sorted[next[stream]++]));
  return module;
}

/** Calls `move` for each byte of a module in order, with its stream and its place. `move` returns the byte. */
function walk(length, move) {
  let at = 0;
  // Nothing is read beyond this: the end of the function, or of the module.
  let end = length;
  const byte = (stream) => (at < end ? move(stream, at++) : 0);
  const bytes = (stream, count) => {
    while (count-- > 0 && at < end) byte(stream);
  };
  const number = (stream) => {
    let value = 0;
    for (let shift = 0, read = 128; read > 127; shift += 7) value |= ((read = byte(stream)) & 127) << shift;
    return value;
  };
  const operands = (op) => {
    if (op >= 0x20 && op <= 0x22) number(LOCALS);
    else if (op === 0x41) number(CONSTANTS);
    else if (op >= 0x28 && op <= 0x3e) (byte(CODE), number(OFFSETS));
    else if (op === 0x10) number(CODE);
    else if (op === 0x0c || op === 0x0d) number(LABELS);
    else if (op === 0x0e) bytes(LABELS, number(LABELS) + 1);
    else if (op === 0x42) number(WIDE);
    else if (op === 0x43 || op === 0x44) bytes(WIDE, 4 * (op - 0x42));
    else if ((op >= 0x02 && op <= 0x04) || (op >= 0x23 && op <= 0x26) || op === 0x11 || op === 0xfc) number(CODE);
    // Loads and stores of vectors.
    else if (op === 0xfd && number(CODE) < 12) (byte(CODE), number(OFFSETS));
  };
  const body = () => {
    const size = number(SIZES);
    end = Math.min(at + size, length);
    bytes(SIZES, 2 * number(SIZES));
    while (at < end) operands(byte(CODE));
    end = length;
  };

  const module = (last) => {
    bytes(REST, 8);
    while (at < last) {
      const [section, size] = [byte(REST), number(REST)];
      const next = Math.min(at + size, last);
      if (section === CODE_SECTION) for (let count = number(REST); count > 0 && at < next; count--) body();
      // A custom section without a name is a module that travels in this one (xtask/src/parts.rs).
      else if (section === 0 && byte(REST) === 0) module(next);
      else bytes(REST, next - at);
    }
  };

  module(length);
}
