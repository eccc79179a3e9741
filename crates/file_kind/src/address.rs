//! Finds an address of this page in a text: a share link that was mailed or noted down, the link back of an exported interview.

/// Places of the page that files lead to, behind `#`.
const PLACES: [&str; 3] = ["/interview/", "/learn/", "/s/"];
/// Characters that a packed run or walk has at least: `#1.` alone is the first of a list.
const PACKED_CHARS_MIN: usize = 16;

/// What stands behind the `#` of the first such address, or the whole text if it is a packed run without one.
pub fn address_in(text: &str) -> Option<String> {
    let whole = text.trim();
    if is_packed(whole) {
        return Some(whole.to_string());
    }
    let mut behind = text.match_indices('#').map(|(at, _)| address(&text[at + 1..]));
    let is_one = |hash: &&str| {
        is_packed(hash) || PLACES.iter().any(|place| hash.len() > place.len() && hash.starts_with(place))
    };
    behind.find(is_one).map(str::to_string)
}

/// The beginning of a text that can stand in an address.
fn address(text: &str) -> &str {
    let is_part = |byte: &u8| byte.is_ascii_alphanumeric() || b"-_./".contains(byte);
    let length = text.bytes().take_while(|byte| is_part(byte)).count();
    // A sentence ends with a full stop, an address does not.
    text[..length].trim_end_matches('.')
}

/// Whether it reads as `session::packed` writes it: `1.`, and letters. Later versions count: the page knows what to say of them.
fn is_packed(text: &str) -> bool {
    let Some((version, packed)) = text.split_once('.') else { return false };
    let is_version = (1..=4).contains(&version.len()) && version.bytes().all(|byte| byte.is_ascii_digit());
    let is_letter = |byte: u8| byte.is_ascii_alphanumeric() || matches!(byte, b'-' | b'_');
    is_version && packed.len() >= PACKED_CHARS_MIN && packed.bytes().all(is_letter)
}
