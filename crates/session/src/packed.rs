//! Text packed so that it can stand behind the `#` of an address.
//!
//! ```text
//! 1.  base64url( deflate(JSON)  behaviour  checksum )
//! ^   ^                         ^          ^ four bytes: deflate has none of its own, and a
//! |   |                         |            damaged link must not open as another run
//! |   without padding           two bytes, low one first; none in links of release 1
//! version of the link
//! ```
//!
//! The behaviour of the simulator ([`behaviour`](crate::behaviour)) stands outside of the JSON, in which the first programs
//! refuse every field that they do not know. These stop reading where the deflated text ends, and open such a link too.
//!
//! Links come from strangers: length and unpacked length are bounded, and no text makes this panic.

use crate::behaviour::{BEHAVIOUR, FIRST_BEHAVIOUR};
use crate::link::LinkError;
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use faultline_engine::random::bytes_hash;
use miniz_oxide::deflate::compress_to_vec;
use miniz_oxide::inflate::TINFLStatus;
use miniz_oxide::inflate::core::inflate_flags::TINFL_FLAG_USING_NON_WRAPPING_OUTPUT_BUF;
use miniz_oxide::inflate::core::{DecompressorOxide, decompress};

/// Maximum length of a share link, in characters.
pub const LINK_CHARS_MAX: usize = 64 << 10;
/// Maximum size of a share link's decompressed contents, in bytes.
pub const UNPACKED_BYTES_MAX: usize = 1 << 20;

/// The prefix of a share link that opens the "by hand" page, on which users send requests step by step.
pub const BY_HAND: &str = "/by-hand/";

pub(super) const VERSION: &str = "1";
const COMPRESSION_LEVEL: u8 = 9;
const CHECKSUM_BYTES: usize = 4;

/// The decompressed contents of a share link.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Unpacked {
    pub json: String,
    /// The behaviour version of the simulator that made the link.
    pub behaviour: u16,
}

/// Packs JSON into the text of a share link, without the `#`.
pub fn pack(json: &str) -> Result<String, LinkError> {
    pack_as_made(json, BEHAVIOUR)
}

/// Packs JSON into a share link that records the given behaviour version of the simulator.
pub(super) fn pack_as_made(json: &str, behaviour: u16) -> Result<String, LinkError> {
    let mut bytes = compress_to_vec(json.as_bytes(), COMPRESSION_LEVEL);
    bytes.extend(behaviour.to_le_bytes());
    bytes.extend(checksum(&bytes));
    let link = format!("{VERSION}.{}", URL_SAFE_NO_PAD.encode(bytes));
    if link.len() > LINK_CHARS_MAX || json.len() > UNPACKED_BYTES_MAX {
        return Err(LinkError::RunTooLarge { chars: link.len() });
    }
    Ok(link)
}

/// Verifies and decompresses a share link, with or without its `#`.
pub fn unpack(link: &str) -> Result<Unpacked, LinkError> {
    if link.len() > LINK_CHARS_MAX {
        return Err(LinkError::TooLong { chars: link.len() });
    }
    let link = link.trim().trim_start_matches('#').trim_start_matches(BY_HAND);
    let (version, text) = link.split_once('.').ok_or(LinkError::NotALink)?;
    let text = without_punctuation(text).split('@').next().unwrap_or_default();
    if version != VERSION {
        // A short number is a future version. Anything else was never a link.
        let is_version =
            (1..=4).contains(&version.len()) && version.bytes().all(|byte| byte.is_ascii_digit());
        return Err(if is_version { LinkError::Version(version.to_string()) } else { LinkError::NotALink });
    }
    let bytes = URL_SAFE_NO_PAD
        .decode(text)
        .map_err(|_| LinkError::Damaged("it is cut off, or has an invalid character"))?;
    let packed_bytes =
        bytes.len().checked_sub(CHECKSUM_BYTES).ok_or(LinkError::Damaged("it is too short"))?;
    let (packed, expected) = bytes.split_at(packed_bytes);
    if checksum(packed) != expected {
        return Err(LinkError::Damaged("its checksum does not match"));
    }
    let (text, rest) = inflate(packed)?;
    let behaviour = match rest {
        [] => FIRST_BEHAVIOUR,
        [low, high] => u16::from_le_bytes([*low, *high]),
        _ => return Err(LinkError::Damaged("it goes on after its end")),
    };
    let json = String::from_utf8(text).map_err(|_| LinkError::Damaged("it does not unpack to text"))?;
    Ok(Unpacked { json, behaviour })
}

/// Decompresses a deflate stream, and returns its output and the input bytes that follow the stream.
fn inflate(packed: &[u8]) -> Result<(Vec<u8>, &[u8]), LinkError> {
    let mut text = vec![0; UNPACKED_BYTES_MAX];
    let flags = TINFL_FLAG_USING_NON_WRAPPING_OUTPUT_BUF;
    let (status, read, written) =
        decompress(&mut Box::<DecompressorOxide>::default(), packed, &mut text, 0, flags);
    match status {
        TINFLStatus::Done => {
            text.truncate(written);
            Ok((text, &packed[read..]))
        }
        TINFLStatus::HasMoreOutput => Err(LinkError::UnpacksTooLarge),
        _ => Err(LinkError::Damaged("it cannot be unpacked")),
    }
}

fn checksum(packed: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let hash = bytes_hash(packed);
    ((hash ^ (hash >> 32)) as u32).to_le_bytes()
}

/// Removes the punctuation that a chat takes for the end of a link when the link ends a sentence.
pub fn without_punctuation(mut link: &str) -> &str {
    // A browser percent-encodes the full-width marks.
    const MARKS: [&str; 12] =
        [".", ",", ";", "!", "?", ")", "。", "，", "）", "%E3%80%82", "%EF%BC%8C", "%EF%BC%89"];
    while let Some(shorter) = MARKS.iter().find_map(|mark| link.strip_suffix(mark)) {
        link = shorter;
    }
    link
}

/// What the page shows when it opens a link. It is the link's optional suffix: `@16000`, or with a key `@16000-YWxpY2U`.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Viewpoint {
    /// The millisecond at which the run is paused. Without one, it plays from the start.
    pub paused_at_ms: Option<u32>,
    /// The followed key, or nothing. The suffix has it in Base64.
    pub key: String,
}

impl Viewpoint {
    pub fn of(link: &str) -> Viewpoint {
        let (_, suffix) = without_punctuation(link).split_once('@').unwrap_or_default();
        let (ms, key) = suffix.split_once('-').unwrap_or((suffix, ""));
        let key = URL_SAFE_NO_PAD.decode(key).ok().and_then(|bytes| String::from_utf8(bytes).ok());
        Viewpoint { paused_at_ms: ms.parse().ok(), key: key.unwrap_or_default() }
    }

    pub fn suffix(&self) -> String {
        let ms = self.paused_at_ms.map(|ms| ms.to_string()).unwrap_or_default();
        match URL_SAFE_NO_PAD.encode(&self.key) {
            key if !key.is_empty() => format!("@{ms}-{key}"),
            _ if !ms.is_empty() => format!("@{ms}"),
            _ => String::new(),
        }
    }
}
