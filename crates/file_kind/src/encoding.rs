//! Decodes a file's bytes to text, whichever program saved them.
//!
//! UTF-8 and UTF-16 are supported, each with or without a byte-order mark. Other text is decoded byte by
//! byte, like recorded traffic. That may be wrong, so the first affected line is reported. Binary formats are
//! recognized by their magic bytes.

use super::Other;
use faultline_workload::recorded;
use faultline_workload::recorded::encoding::{of_utf_16, utf_16};

/// The magic bytes of recognized binary formats.
const MAGIC_BYTES: [(&[u8], Other); 9] = [
    (b"\x89PNG", Other::Picture),
    (b"\xff\xd8\xff", Other::Picture),
    (b"GIF8", Other::Picture),
    (b"RIFF", Other::Picture),
    (b"%PDF", Other::Pdf),
    (b"PK\x03\x04", Other::Packed),
    (b"\x1f\x8b", Other::Packed),
    (b"\xfd7zXZ", Other::Packed),
    (b"7z\xbc\xaf", Other::Packed),
];
/// How many leading bytes of a binary file are searched for a link. Images exported by the page carry their
/// link at the start.
const BEGINNING_BYTES: usize = 72 << 10;

/// The decoded content of a file: text, or a binary format.
pub enum Content {
    Text {
        text: String,
        /// The first line (from 1) that has invalid UTF-8; `None` if there is none.
        damaged_at: Option<usize>,
    },
    Other {
        other: Other,
        /// The start of the binary file, decoded lossily as UTF-8.
        beginning: String,
    },
}

/// Decodes a file's bytes as text, or identifies its binary format.
pub fn content(bytes: Vec<u8>) -> Content {
    if let Some((_, other)) = MAGIC_BYTES.iter().find(|(beginning, _)| bytes.starts_with(beginning)) {
        let beginning = &bytes[..bytes.len().min(BEGINNING_BYTES)];
        return Content::Other { other: *other, beginning: String::from_utf8_lossy(beginning).into_owned() };
    }
    if let Some(unit) = utf_16(&bytes) {
        return Content::Text { text: of_utf_16(&bytes, unit), damaged_at: None };
    }
    if bytes[..bytes.len().min(BEGINNING_BYTES)].contains(&0) {
        return Content::Other { other: Other::Binary, beginning: String::new() };
    }
    let (mut text, damaged_at) = match String::from_utf8(bytes) {
        Ok(text) => (text, None),
        Err(error) => {
            let good = &error.as_bytes()[..error.utf8_error().valid_up_to()];
            let line = 1 + good.iter().filter(|byte| **byte == b'\n').count();
            let text = recorded::text_of(error.as_bytes());
            (text.unwrap_or_else(|_| String::from_utf8_lossy(error.as_bytes()).into_owned()), Some(line))
        }
    };
    if text.starts_with('\u{feff}') {
        text.remove(0);
    }
    Content::Text { text, damaged_at }
}
