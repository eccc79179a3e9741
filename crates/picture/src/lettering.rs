//! Estimates the width of text in a picture. SVG neither wraps text nor measures it before drawing, so the
//! estimate assumes a wide font.

/// The width of regular type relative to bold type, for which widths are estimated.
pub(crate) const REGULAR: f32 = 0.9;

pub fn width_of(text: &str, size: f32) -> f32 {
    let ems = |letter: char| match letter {
        'i' | 'j' | 'l' | 'I' | ' ' | '\u{a0}' | '.' | ',' | ':' | '\'' | '!' => 0.36,
        'f' | 't' | 'r' | '-' | '/' | '(' | ')' => 0.48,
        'm' | 'w' | 'M' | 'W' | '%' | '@' => 1.05,
        '…' => 1.0,
        // The scripts of East Asia, and emoji.
        '\u{2E80}'.. => 1.1,
        _ if letter.is_uppercase() => 0.79,
        _ => 0.69,
    };
    text.chars().map(ems).sum::<f32>() * size
}

/// Wraps a text into lines of at most `width` pixels at font size `size`. A word that is too long is broken.
pub fn wrapped(text: &str, width: f32, size: f32) -> Vec<String> {
    let mut lines = vec![String::new()];
    // A number stays with its percent sign.
    let text = text.replace(" %", "\u{a0}%");
    for word in text.split_inclusive([' ', '-']) {
        let pieces: Vec<&str> =
            if width_of(word, size) > width { word.split_inclusive(|_| true).collect() } else { vec![word] };
        for piece in pieces {
            match lines.last_mut() {
                Some(line) if width_of(line, size) + width_of(piece.trim_end(), size) <= width => {
                    line.push_str(piece)
                }
                _ => lines.push(piece.to_string()),
            }
        }
    }
    lines.iter().map(|line| line.trim().replace('\u{a0}', " ")).filter(|line| !line.is_empty()).collect()
}

/// Truncates a text with an ellipsis if it is wider than `width` pixels at font size `size`.
pub fn shortened(text: &str, width: f32, size: f32) -> String {
    if width_of(text, size) <= width {
        return text.to_string();
    }
    let mut kept = text.to_string();
    while width_of(&kept, size) + size > width && kept.pop().is_some() {}
    format!("{}…", kept.trim_end())
}
