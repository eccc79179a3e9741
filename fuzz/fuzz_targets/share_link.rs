#![no_main]

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use faultline_engine::random::bytes_hash;
use faultline_session::link::ShareLink;
use libfuzzer_sys::fuzz_target;

/// A link whose content is this text: a fuzzer would never guess the checksum.
fn packed(content: &str) -> String {
    let mut bytes = miniz_oxide::deflate::compress_to_vec(content.as_bytes(), 1);
    let hash = bytes_hash(&bytes);
    bytes.extend(((hash ^ (hash >> 32)) as u32).to_le_bytes());
    format!("1.{}", URL_SAFE_NO_PAD.encode(bytes))
}

fuzz_target!(|text: &str| {
    let _ = if text.starts_with("1.") { ShareLink::decode(text) } else { ShareLink::decode(&packed(text)) };
});
