// Loads later parts of the site's WebAssembly. The build cuts the module into parts (xtask/src/parts.rs), and puts
// this file into faultline-ui.js, which stands between the first part and the browser, in the page and in its workers.
//
// Parts share the first one's memory and its table of functions: a part that is loaded puts its own functions
// into places that were kept free for them.

/** What was asked for: a promise for each file. */
const loaded = new Map();

/**
 * A function that loads `files`, for WebAssembly to call: then `whenDone`, a place in the table of functions, is
 * called with `data` and whether all are there.
 */
function loader(files) {
  return async (whenDone, data) => {
    // It was initialised long ago, and is only given back.
    const first = initSync();
    let isThere = true;
    try {
      await Promise.all(files.map((file) => load(file, first)));
    } catch (error) {
      console.error(error);
      isThere = false;
    }
    first.__indirect_function_table.get(whenDone)(data, isThere);
  };
}

function load(file, first) {
  if (!loaded.has(file)) {
    const loading = instantiate(file, first);
    loaded.set(file, loading);
    // The next to ask tries again.
    loading.catch(() => loaded.delete(file));
  }
  return loaded.get(file);
}

async function instantiate(file, first) {
  const { compile } = await import(new URL("web-assembly.js" + new URL(import.meta.url).search, import.meta.url));
  const module = await compile(file, "A part of the page");
  // A file may carry many modules, as sections without a name.
  const modules = [module, ...WebAssembly.Module.customSections(module, "")];
  return Promise.all(modules.map((module) => WebAssembly.instantiate(module, { __wasm_split: first })));
}
