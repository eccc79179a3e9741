//! Extracts the field names of the outermost JSON object, even if the text is malformed further on.

/// Returns the field names of the outermost JSON object in file order; empty if the text does not start with
/// an object. For JSON Lines, only the first object is read.
pub fn outermost(text: &str) -> Vec<&str> {
    let mut names = Vec::new();
    if !text.starts_with('{') {
        return names;
    }
    let mut depth = 0_usize;
    let mut last = None;
    let mut at = 0;
    while let Some(byte) = text.as_bytes().get(at) {
        match byte {
            b'"' => {
                let end = end_of_string(text, at + 1);
                last = (depth == 1).then(|| text.get(at + 1..end)).flatten();
                at = end;
            }
            b':' => names.extend(last.take()),
            b'{' | b'[' => depth += 1,
            b'}' | b']' if depth <= 1 => break,
            b'}' | b']' => depth -= 1,
            _ if byte.is_ascii_whitespace() => {}
            _ => last = None,
        }
        at += 1;
    }
    names
}

/// Returns the index of the quote that closes a JSON string, or the text's length if the string is not
/// closed.
fn end_of_string(text: &str, from: usize) -> usize {
    let mut is_escaped = false;
    let rest = text.as_bytes().iter().enumerate().skip(from);
    let mut ends = rest.filter(|(_, byte)| {
        let ends = **byte == b'"' && !is_escaped;
        is_escaped = **byte == b'\\' && !is_escaped;
        ends
    });
    ends.next().map_or(text.len(), |(at, _)| at)
}
