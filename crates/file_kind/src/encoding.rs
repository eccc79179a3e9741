//! Decodes a file's bytes to text. Every file that a user gives passes through here, so no parser sees a byte-order
//! mark or a carriage return.
//!
//! Text is UTF-8, or UTF-16 with a byte-order mark. No other encoding is guessed. Binary formats are recognized by their
//! magic bytes.

use super::Other;

/// The magic bytes of recognized binary formats, with their names.
const MAGIC_BYTES: [(&[u8], Other, &str); 14] = [
    (b"\x89PNG", Other::Picture, "a PNG picture"),
    (b"\xff\xd8\xff", Other::Picture, "a JPEG picture"),
    (b"GIF8", Other::Picture, "a GIF picture"),
    (b"RIFF", Other::Picture, "a WebP picture or another media file"),
    (b"%PDF", Other::Pdf, "a PDF"),
    (b"PK\x03\x04", Other::Packed, "a zip archive or an office document (.xlsx, .ods, .docx)"),
    (b"\xd0\xcf\x11\xe0", Other::Packed, "an office document (.xls, .doc)"),
    (b"\x1f\x8b", Other::Packed, "compressed with gzip"),
    (b"\x28\xb5\x2f\xfd", Other::Packed, "compressed with zstd"),
    (b"\xfd7zXZ", Other::Packed, "compressed with xz"),
    (b"7z\xbc\xaf", Other::Packed, "compressed with 7-Zip"),
    (b"BZh", Other::Packed, "compressed with bzip2"),
    (b"PAR1", Other::Binary, "a Parquet file"),
    (b"SQLite format 3", Other::Binary, "an SQLite database"),
];
/// How many leading bytes of a binary file are searched for a link. Images exported by the page carry their
/// link at the start.
const BEGINNING_BYTES: usize = 72 << 10;
/// A file is binary if it has a zero among this many leading characters. Later ones, as a crash leaves them in a log,
/// spoil only their line.
const SNIFFED_CHARS: usize = 256;

/// The decoded content of a file: text, or a binary format.
pub enum Content {
    Text {
        text: String,
        /// The first line (from 1) that is not valid in its encoding; `None` if there is none.
        damaged_at: Option<usize>,
    },
    Other {
        other: Other,
        /// What the file is, in English, to follow "it is".
        format: &'static str,
        /// The start of the binary file, decoded lossily as UTF-8.
        beginning: String,
    },
}

/// Decodes bytes as text whose lines end in line feeds. Invalid bytes become U+FFFD, and the first line that has one is
/// returned too.
pub fn decode(bytes: &[u8]) -> (String, Option<usize>) {
    let (text, _, is_damaged) = encoding_rs::UTF_8.decode(bytes);
    let text = text.replace("\r\n", "\n").replace('\r', "\n");
    let damaged_at =
        is_damaged.then(|| text.lines().position(|line| line.contains(char::REPLACEMENT_CHARACTER)));
    (text, damaged_at.flatten().map(|index| index + 1))
}

/// Decodes a file's bytes as text, or identifies its binary format.
pub fn content(bytes: &[u8]) -> Content {
    if let Some(&(_, other, format)) = MAGIC_BYTES.iter().find(|(magic, ..)| bytes.starts_with(magic)) {
        let beginning = String::from_utf8_lossy(&bytes[..bytes.len().min(BEGINNING_BYTES)]).into_owned();
        return Content::Other { other, format, beginning };
    }
    let (text, damaged_at) = decode(bytes);
    if text.chars().take(SNIFFED_CHARS).any(|letter| letter == '\0') {
        let format = "binary, or UTF-16 without a byte-order mark";
        return Content::Other { other: Other::Binary, format, beginning: String::new() };
    }
    Content::Text { text, damaged_at }
}
