//! The checksum of a submission. It detects edits and damage, but anybody can compute it.
//!
//! The checksum is the hash of the submission's JSON as the file stores it, without white space. So it does not depend
//! on this program's structs, whose fields change between releases.

use faultline_engine::random::bytes_hash;
use faultline_report::run_report::hash_digits;
use serde_json::value::RawValue;
use std::collections::BTreeMap;

/// Returns the checksum of compact JSON.
pub(crate) fn of(json: &str) -> String {
    hash_digits(bytes_hash(json.as_bytes()))
}

/// Returns the checksum of one top-level field of a file, with its nested fields in their stored order.
pub(crate) fn of_stored(file: &str, field: &str) -> Option<String> {
    let fields: BTreeMap<String, &RawValue> = serde_json::from_str(file).ok()?;
    let mut stored = serde_json::Deserializer::from_str(fields.get(field)?.get());
    let mut compact = Vec::new();
    serde_transcode::transcode(&mut stored, &mut serde_json::Serializer::new(&mut compact)).ok()?;
    Some(hash_digits(bytes_hash(&compact)))
}
