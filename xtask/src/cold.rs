//! Taking cold code out of the first page. `src/cold/` says what that is, and how it is called.
//!
//! The module is cut by its relocations: a function belongs to whoever mentions it. So each mention of cold work moves from its
//! caller to a slot of a table that only the part `cold` has, and the caller gets the number of that slot.

use anyhow::{Context, Result};
use wasmparser::{KnownCustom, Linking, Parser, Payload, RelocationEntry, RelocationType, SymbolInfo};

use crate::binary::{PREAMBLE, write_block, write_number};

/// Parts of the names of two functions in `src/cold/apart.rs`.
const FINDS: &str = "find_cold_code";
const VACANT: &str = "vacant_cold_slot";

/// A number that the linker may change takes five bytes, however small it is.
const PADDED: usize = 5;

/// What is known of a linked module.
#[derive(Default)]
struct Linked<'a> {
    /// The name of each symbol that is a function.
    symbols: Vec<Option<&'a str>>,
    /// Where the content of the code section begins, from which its relocations count.
    code: usize,
    in_code: Relocations,
    in_data: Relocations,
}

#[derive(Default)]
struct Relocations {
    /// The section that they are of.
    section: u32,
    entries: Vec<RelocationEntry>,
}

/// Returns the module in which only the slots lead to cold code.
pub fn set_apart(module: &[u8]) -> Result<Vec<u8>> {
    let mut linked = read(module)?;
    let mut changed = module.to_vec();
    for (slot, offset) in move_into_slots(&mut linked)?.into_iter().enumerate() {
        changed[linked.code + offset..][..PADDED].copy_from_slice(&padded(!(slot as i32)));
    }
    let mut result = changed[..PREAMBLE].to_vec();
    for payload in Parser::new(0).parse_all(module) {
        let payload = payload?;
        let Some((kind, range)) = payload.as_section() else { continue };
        result.push(kind);
        match payload {
            Payload::CustomSection(section) if section.name() == "reloc.CODE" => {
                write_block(&mut result, &linked.in_code.written(section.name()));
            }
            Payload::CustomSection(section) if section.name() == "reloc.DATA" => {
                write_block(&mut result, &linked.in_data.written(section.name()));
            }
            _ => write_block(&mut result, &changed[range]),
        }
    }
    Ok(result)
}

/// Returns, for each slot that is filled, where its pointer stood in the code.
fn move_into_slots(linked: &mut Linked) -> Result<Vec<usize>> {
    let is_of = |entry: &RelocationEntry, name: &str| {
        linked.symbols[entry.index as usize].is_some_and(|symbol| symbol.contains(name))
    };
    let mut slots = linked.in_data.entries.iter_mut().filter(|entry| is_of(entry, VACANT));
    let (mut offsets, mut kept) = (Vec::new(), Vec::<RelocationEntry>::new());
    for entry in &linked.in_code.entries {
        // `i32.const pointer`, and at once `call find_cold_code`.
        let is_its_work = |before: &mut RelocationEntry| {
            before.ty == RelocationType::TableIndexSleb
                && (entry.offset - before.offset) as usize == PADDED + 1
        };
        if entry.ty == RelocationType::FunctionIndexLeb
            && is_of(entry, FINDS)
            && let Some(work) = kept.pop_if(is_its_work)
        {
            slots.next().context("there are more calls of `cold` than slots in src/cold/apart.rs")?.index =
                work.index;
            offsets.push(work.offset as usize);
        }
        kept.push(*entry);
    }
    linked.in_code.entries = kept;
    Ok(offsets)
}

fn read(module: &[u8]) -> Result<Linked<'_>> {
    let mut linked = Linked::default();
    for payload in Parser::new(0).parse_all(module) {
        let section = match payload? {
            Payload::CodeSectionStart { range, .. } => {
                linked.code = range.start;
                continue;
            }
            Payload::CustomSection(section) => section,
            _ => continue,
        };
        match section.as_known() {
            KnownCustom::Linking(linking) => {
                for subsection in linking {
                    let Linking::SymbolTable(symbols) = subsection? else { continue };
                    for symbol in symbols {
                        linked.symbols.push(if let SymbolInfo::Func { name, .. } = symbol? {
                            name
                        } else {
                            None
                        });
                    }
                }
            }
            KnownCustom::Reloc(reader) => {
                let mut entries: Vec<RelocationEntry> =
                    reader.entries().into_iter().collect::<Result<_, _>>()?;
                entries.sort_by_key(|entry| entry.offset);
                let relocations = Relocations { section: reader.section_index(), entries };
                match section.name() {
                    "reloc.CODE" => linked.in_code = relocations,
                    "reloc.DATA" => linked.in_data = relocations,
                    _ => {}
                }
            }
            _ => {}
        }
    }
    Ok(linked)
}

impl Relocations {
    /// The content of their custom section.
    fn written(&self, name: &str) -> Vec<u8> {
        let mut bytes = Vec::new();
        write_block(&mut bytes, name.as_bytes());
        write_number(&mut bytes, self.section);
        write_number(&mut bytes, self.entries.len() as u32);
        for entry in &self.entries {
            bytes.push(entry.ty as u8);
            write_number(&mut bytes, entry.offset);
            write_number(&mut bytes, entry.index);
            if entry.ty.addend_kind() != wasmparser::RelocAddendKind::None {
                bytes.extend(padded(entry.addend as i32));
            }
        }
        bytes
    }
}

/// As signed LEB128.
fn padded(number: i32) -> [u8; PADDED] {
    std::array::from_fn(|place| {
        (number >> (7 * place)) as u8 & 0x7f | if place + 1 < PADDED { 0x80 } else { 0 }
    })
}

#[cfg(test)]
mod tests {
    use RelocationType::{FunctionIndexLeb as Call, TableIndexI32 as InData, TableIndexSleb as Pointer};

    use super::*;

    const SYMBOLS: [&str; 5] =
        ["a::find_cold_code::h1", "a::vacant_cold_slot::h2", "work", "other work", "elsewhere"];

    fn linked(code: &[(RelocationType, u32, u32)], slots: u32) -> Linked<'static> {
        let entry = |(ty, offset, index)| RelocationEntry { ty, offset, index, addend: 0 };
        let slots = (1..=slots).map(|slot| (InData, 4 * slot, 1));
        Linked {
            symbols: SYMBOLS.map(Some).into(),
            code: 0,
            in_code: Relocations { section: 0, entries: code.iter().copied().map(entry).collect() },
            in_data: Relocations {
                section: 0,
                entries: [(InData, 0, 4)].into_iter().chain(slots).map(entry).collect(),
            },
        }
    }

    fn mentioned(relocations: &Relocations) -> Vec<u32> {
        relocations.entries.iter().map(|entry| entry.index).collect()
    }

    #[test]
    fn only_the_last_argument_of_a_search_for_cold_code_moves_into_a_slot() {
        let cold = [(Pointer, 10, 2), (Call, 16, 0), (Pointer, 70, 3), (Call, 76, 0)];
        let of_another_call = [(Pointer, 80, 2), (Call, 86, 4)];
        let not_the_last = [(Pointer, 90, 4), (Call, 98, 0)];
        let mut linked = linked(&[&cold[..], &of_another_call, &not_the_last].concat(), 3);
        assert_eq!(move_into_slots(&mut linked).expect("there are slots"), [10, 70]);
        assert_eq!(mentioned(&linked.in_code), [0, 0, 2, 4, 4, 0]);
        assert_eq!(mentioned(&linked.in_data), [4, 2, 3, 1]);
    }

    #[test]
    fn too_few_slots_are_an_error() {
        let calls = [(Pointer, 10, 2), (Call, 16, 0), (Pointer, 70, 3), (Call, 76, 0)];
        assert!(move_into_slots(&mut linked(&calls, 1)).is_err());
    }

    #[test]
    fn numbers_of_slots_and_addends_are_read_as_they_were_written() {
        for number in [0, 1, -1, -65, -256, 1 << 20, i32::MIN, i32::MAX] {
            let bytes = padded(number);
            assert_eq!(
                wasmparser::BinaryReader::new(&bytes, 0).read_var_i32().expect("it is a number"),
                number
            );
        }
    }
}
