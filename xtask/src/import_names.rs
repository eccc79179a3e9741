//! Short names for the functions that the WebAssembly imports from the JavaScript made for it.
//!
//! wasm-bindgen tells them apart by hashes in their names. These stand in both files, are called by nobody
//! else, and compress badly: without them the page is a download smaller by 7 KB.

use std::fs;
use std::path::Path;

use anyhow::{Context, Result, bail, ensure};

use crate::binary::{PREAMBLE, Reader, write_block, write_number};
use crate::parts;

/// Of a module's sections, the one that holds its imports.
const IMPORTS: u8 = 2;

/// Renames in both files what the one imports from the other.
pub fn shorten(wasm: &Path, javascript: &Path) -> Result<()> {
    let module = fs::read(wasm).with_context(|| format!("reading {}", wasm.display()))?;
    let mut script =
        fs::read_to_string(javascript).with_context(|| format!("reading {}", javascript.display()))?;
    let module =
        renamed(&module, &mut script).with_context(|| format!("renaming what {} imports", wasm.display()))?;
    fs::write(wasm, module)?;
    fs::write(javascript, script)?;
    Ok(())
}

fn renamed(module: &[u8], script: &mut String) -> Result<Vec<u8>> {
    let mut reader = Reader { bytes: module };
    let mut result = reader.take(PREAMBLE)?.to_vec();
    while let Ok(kind) = reader.byte() {
        let content = reader.block()?;
        result.push(kind);
        if kind == IMPORTS {
            write_block(&mut result, &renamed_imports(content, script)?);
        } else {
            write_block(&mut result, content);
        }
    }
    Ok(result)
}

fn renamed_imports(section: &[u8], script: &mut String) -> Result<Vec<u8>> {
    let mut reader = Reader { bytes: section };
    let mut result = Vec::new();
    let count = reader.number()?;
    write_number(&mut result, count);
    for index in 0..count {
        let from = reader.block()?;
        write_block(&mut result, from);
        let name = std::str::from_utf8(reader.block()?)?;
        if from == parts::LOADERS.as_bytes() {
            // A few, with short names, in a script of their own.
            write_block(&mut result, name.as_bytes());
        } else {
            let short = short_name(index);
            // It is the key of an object's entry.
            let (key, short_key) = (format!(" {name}:"), format!(" {short}:"));
            ensure!(script.matches(&key).count() == 1, "the JavaScript does not have {name} exactly once");
            *script = script.replace(&key, &short_key);
            write_block(&mut result, short.as_bytes());
        }
        if reader.byte()? != 0 {
            bail!("{name} is not a function");
        }
        result.push(0);
        write_number(&mut result, reader.number()?);
    }
    Ok(result)
}

/// `a` to `z`, then `aa` and so on.
fn short_name(index: u32) -> String {
    let letter = char::from(b'a' + (index % 26) as u8);
    match index / 26 {
        0 => letter.to_string(),
        rest => short_name(rest - 1) + &letter.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A module that imports a function for each name, with a section before and one behind.
    fn module(names: &[&str]) -> Vec<u8> {
        module_with_imports_from("./app_bg.js", names)
    }

    fn module_with_imports_from(script: &str, names: &[&str]) -> Vec<u8> {
        let mut imports = vec![names.len() as u8];
        for name in names {
            write_block(&mut imports, script.as_bytes());
            write_block(&mut imports, name.as_bytes());
            imports.extend([0, 7]);
        }
        let mut module = b"\0asm\x01\0\0\0".to_vec();
        for (kind, content) in [(1, &b"types"[..]), (IMPORTS, &imports), (10, &[5; 300])] {
            module.push(kind);
            write_block(&mut module, content);
        }
        module
    }

    #[test]
    fn both_files_get_the_same_short_names_and_nothing_else_changes() {
        let names = ["__wbg_close_0123456789abcdef", "__wbg_closed_0123456789abcdef", "__wbindgen_throw"];
        let script = |names: [&str; 3]| {
            let [one, two, three] = names;
            format!(
                "const import0 = {{ {one}: function() {{}}, {two}: function() {{}},\n {three}: throws }};"
            )
        };
        let mut renamed_script = script(names);
        let renamed_module = renamed(&module(&names), &mut renamed_script).expect("it is a module");
        assert_eq!(renamed_module, module(&["a", "b", "c"]));
        assert_eq!(renamed_script, script(["a", "b", "c"]));
    }

    #[test]
    fn a_name_that_the_javascript_lacks_is_an_error() {
        assert!(renamed(&module(&["__wbg_close"]), &mut "nothing".to_string()).is_err());
    }

    #[test]
    fn what_loads_later_parts_keeps_its_name() {
        let module = module_with_imports_from(parts::LOADERS, &["__wasm_split_load_panels"]);
        assert_eq!(renamed(&module, &mut "nothing".to_string()).expect("it is a module"), module);
    }

    #[test]
    fn short_names_differ_however_many_there_are() {
        assert_eq!([0, 25, 26, 701, 702].map(short_name), ["a", "z", "aa", "zz", "aaa"]);
    }
}
