//! Detects a file's text encoding and splits the file into lines.
//!
//! UTF-8 and UTF-16 are detected from the bytes. Any other file without binary control bytes is assumed to
//! use a single-byte encoding, and is read as Windows-1252, which keeps distinct names distinct whatever the
//! real encoding. In all remaining files, invalid bytes become replacement characters.

use super::RecordingError;
use std::borrow::Cow;

/// Magic numbers of binary file formats, each with advice for the user.
const NO_TEXT: [(&[u8], &str); 8] = [
    (&[0x1f, 0x8b], "compressed with gzip; unpack it and try again"),
    (&[0x28, 0xb5, 0x2f, 0xfd], "compressed with zstd; unpack it and try again"),
    (&[0xfd, b'7', b'z', b'X', b'Z'], "compressed with xz; unpack it and try again"),
    (b"BZh", "compressed with bzip2; unpack it and try again"),
    (
        b"PK\x03\x04",
        "a spreadsheet (.xlsx, .ods) or a zip archive; save it as CSV, or unpack it, and try again",
    ),
    (&[0xd0, 0xcf, 0x11, 0xe0], "a spreadsheet (.xls); save it as CSV and try again"),
    (b"PAR1", "in Parquet; write it as CSV and try again"),
    (b"SQLite format 3", "an SQLite database; write the table as CSV and try again"),
];

/// The Windows-1252 characters for bytes 0x80 to 0x9f; higher bytes match Unicode. Undefined bytes stay
/// control characters.
const WINDOWS_1252: [char; 32] = [
    '€', '\u{81}', '‚', 'ƒ', '„', '…', '†', '‡', 'ˆ', '‰', 'Š', '‹', 'Œ', '\u{8d}', 'Ž', '\u{8f}', '\u{90}',
    '‘', '’', '“', '”', '•', '–', '—', '˜', '™', 'š', '›', 'œ', '\u{9d}', 'ž', 'Ÿ',
];

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Encoding {
    Utf8,
    Utf16,
    Windows1252,
    /// The file is not valid text in any supported encoding.
    Broken,
}

/// The contents of a text file, with the detected encoding.
pub(super) struct Text<'a> {
    bytes: Cow<'a, [u8]>,
    pub encoding: Encoding,
}

impl<'a> Text<'a> {
    pub(super) fn of(bytes: &'a [u8]) -> Result<Text<'a>, RecordingError> {
        if let Some((_, what)) = NO_TEXT.iter().find(|(beginning, _)| bytes.starts_with(beginning)) {
            return Err(RecordingError::NotText(what));
        }
        if is_oracle_trace(bytes) {
            return Err(RecordingError::NotText(
                "a binary cache trace of libCacheSim (oracleGeneral); write it as CSV (time_s, operation, key, bytes)",
            ));
        }
        if let Some(unit) = utf_16(bytes) {
            let text = of_utf_16(bytes, unit);
            return Ok(Text { bytes: Cow::Owned(text.into_bytes()), encoding: Encoding::Utf16 });
        }
        let bytes = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
        let is_text = |byte: &u8| *byte >= b' ' || matches!(byte, b'\t'..=b'\r' | 0x1b);
        let encoding = match std::str::from_utf8(bytes) {
            Ok(_) => Encoding::Utf8,
            Err(_) if bytes.iter().all(is_text) => Encoding::Windows1252,
            Err(_) => Encoding::Broken,
        };
        Ok(Text { bytes: Cow::Borrowed(bytes), encoding })
    }

    /// Returns the file's lines without terminators: `\n`, `\r\n`, or the bare `\r` that Mac spreadsheets may
    /// write.
    pub(super) fn lines(&self) -> impl Iterator<Item = &[u8]> {
        let end = if self.bytes.contains(&b'\n') { b'\n' } else { b'\r' };
        let lines = self.bytes.split(move |byte| *byte == end);
        lines.map(|line| line.strip_suffix(b"\r").unwrap_or(line))
    }

    pub(super) fn decoded<'l>(&self, line: &'l [u8]) -> Cow<'l, str> {
        match std::str::from_utf8(line) {
            Ok(text) => Cow::Borrowed(text),
            Err(_) if self.encoding == Encoding::Windows1252 => {
                line.iter().map(|byte| windows_1252(*byte)).collect()
            }
            Err(_) => String::from_utf8_lossy(line),
        }
    }
}

/// Detects libCacheSim's binary oracleGeneral format: 24-byte records that end in the index of the next
/// access, a small number or −1.
fn is_oracle_trace(bytes: &[u8]) -> bool {
    let ends_so = |record: &[u8]| {
        matches!(record[21..], [0, 0, 0] | [0xff, 0xff, 0xff | 0x7f])
            && record[4..16] != [0; 12]
            && record[15] < 0x80
    };
    bytes.len() >= 48 && bytes.chunks_exact(24).take(100).all(ends_so)
}

fn windows_1252(byte: u8) -> char {
    match byte {
        0x80..=0x9f => WINDOWS_1252[usize::from(byte - 0x80)],
        _ => char::from(byte),
    }
}

/// Detects UTF-16 by its byte order mark or by alternating zero bytes. Returns the code unit decoder for the
/// file's byte order.
pub fn utf_16(bytes: &[u8]) -> Option<fn([u8; 2]) -> u16> {
    /// Number of leading bytes to inspect. In UTF-16, most characters of the supported files have a zero
    /// byte.
    const TOLD_BY: usize = 64;
    const LEAST: usize = 4;
    let begin = &bytes[..bytes.len().min(TOLD_BY)];
    let has_zeros = |first: usize| {
        let zeros = |from: usize| begin.iter().skip(from).step_by(2).filter(|byte| **byte == 0).count();
        begin.len() >= LEAST && zeros(first) * 4 > begin.len() && zeros(1 - first) == 0
    };
    match bytes {
        [0xff, 0xfe, ..] => Some(u16::from_le_bytes),
        [0xfe, 0xff, ..] => Some(u16::from_be_bytes),
        _ if has_zeros(1) => Some(u16::from_le_bytes),
        _ if has_zeros(0) => Some(u16::from_be_bytes),
        _ => None,
    }
}

/// Decodes UTF-16 text, dropping the byte order mark.
pub fn of_utf_16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> String {
    let units = bytes.chunks_exact(2).map(|pair| unit([pair[0], pair[1]]));
    let text: String =
        char::decode_utf16(units).map(|char| char.unwrap_or(char::REPLACEMENT_CHARACTER)).collect();
    match text.strip_prefix('\u{feff}') {
        Some(without_mark) => without_mark.to_string(),
        None => text,
    }
}
