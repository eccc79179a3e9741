//! Cassandra's `Murmur3Partitioner`: the token of a partition key.

use crate::catalog::Table;
use crate::{Result, refuse};
use faultline_cells::fragment::PartitionKey;
use faultline_rows::value::Value;

const KEY_BYTES_MAX: usize = u16::MAX as usize;

/// Returns the key of the partition with these values.
pub(crate) fn partition_key(table: &Table, values: &[Value]) -> Result<PartitionKey> {
    let mut bytes = Vec::new();
    for (column, value) in table.columns.iter().zip(values) {
        let part = column.kind.serialize(value);
        if values.len() == 1 {
            bytes = part;
        } else {
            // `CompositeType`: a length, the value, and an end-of-component byte.
            bytes.extend((part.len() as u16).to_be_bytes().into_iter().chain(part).chain([0]));
        }
    }
    if bytes.is_empty() || bytes.len() > KEY_BYTES_MAX {
        refuse!("A partition key must have between 1 and {KEY_BYTES_MAX} bytes");
    }
    let token = murmur3(&bytes);
    Ok(PartitionKey {
        table: table.id,
        token: if token == i64::MIN { i64::MAX } else { token },
        bytes: bytes.into(),
    })
}

/// Returns the first half of MurmurHash3 (x64, 128 bits, seed 0; Appleby 2008). Cassandra sign-extends the bytes after
/// the last whole block, so a library's hash differs for keys such as the integer 128.
fn murmur3(bytes: &[u8]) -> i64 {
    const FACTORS: [u64; 2] = [0x87c3_7b91_1142_53d5, 0x4cf5_ad43_2745_937f];
    let scrambled = |word: u64, half: usize| {
        word.wrapping_mul(FACTORS[half]).rotate_left([31, 33][half]).wrapping_mul(FACTORS[1 - half])
    };
    let (blocks, tail) = bytes.as_chunks::<16>();
    let mut state = [0_u64; 2];
    for block in blocks {
        for (half, word) in block.as_chunks::<8>().0.iter().enumerate() {
            let mixed =
                (state[half] ^ scrambled(u64::from_le_bytes(*word), half)).rotate_left([27, 31][half]);
            state[half] = mixed
                .wrapping_add(state[1 - half])
                .wrapping_mul(5)
                .wrapping_add([0x52dc_e729, 0x3849_5ab5][half]);
        }
    }
    for (half, rest) in tail.chunks(8).enumerate() {
        let word =
            rest.iter().enumerate().fold(0, |word, (place, byte)| word ^ (*byte as i8 as u64) << (8 * place));
        state[half] ^= scrambled(word, half);
    }
    let [first, second] = state.map(|half| half ^ bytes.len() as u64);
    let first = first.wrapping_add(second);
    finalized(first).wrapping_add(finalized(second.wrapping_add(first))) as i64
}

fn finalized(word: u64) -> u64 {
    let word = (word ^ word >> 33).wrapping_mul(0xff51_afd7_ed55_8ccd);
    let word = (word ^ word >> 33).wrapping_mul(0xc4ce_b9fe_1a85_ec53);
    word ^ word >> 33
}
