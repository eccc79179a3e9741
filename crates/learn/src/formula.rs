//! Formulas in lessons: TeX between dollar signs, shown as MathML.
//!
//! Lessons also name prices, and two prices in one paragraph must not become a formula.

use math_core::{LatexToMathML, MathDisplay};
use pulldown_cmark::{Event, Options, Parser, Tag};
use serde::Serialize;

/// Size limits of one formula. The converter recurses for every group and command, so the limits also bound
/// its stack depth.
const BYTES_MAX: usize = 2_000;
const COMMANDS_MAX: usize = 100;
const DEPTH_MAX: usize = 16;
/// Maximum number of dollar amounts per paragraph that are escaped so as not to parse as `$…$` formulas.
/// Beyond it, formulas are disabled for the whole text.
const PRICES_MAX: usize = 64;

/// The MathML and HTML elements that the TeX converter emits.
const ELEMENTS: &str = "math menclose merror mfrac mi mmultiscripts mn mo mover mpadded mphantom mprescripts mroot mrow mspace msqrt mstyle \
    msub msubsup msup mtable mtd mtext mtr munder munderover a b code em i s span u";

#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Formula {
    pub tex: String,
    /// Whether the formula is displayed on its own line rather than inline.
    pub is_displayed: bool,
    pub line: usize,
}

impl Formula {
    /// Converts the formula to a `<math>` element, or returns an error message.
    pub fn mathml(&self) -> Result<String, String> {
        let mut depth = 0_usize;
        let is_deep = self.tex.bytes().any(|byte| {
            depth = (depth + usize::from(byte == b'{')).saturating_sub(usize::from(byte == b'}'));
            depth > DEPTH_MAX
        });
        if is_deep || self.tex.len() > BYTES_MAX || self.tex.matches(['\\', '^', '_']).count() > COMMANDS_MAX
        {
            return Err(format!(
                "it has more than {BYTES_MAX} bytes, {COMMANDS_MAX} commands or {DEPTH_MAX} levels of braces; make several of it"
            ));
        }
        let display = if self.is_displayed { MathDisplay::Block } else { MathDisplay::Inline };
        // TeX reads these as angle brackets, and the converter does not.
        let tex = self.tex.replace(r"\left<", r"\left\langle ").replace(r"\right>", r"\right\rangle ");
        let converted = LatexToMathML::default().convert_with_local_state(&tex, display);
        let mathml = converted.map_err(|error| error.error_message())?.mathml;
        if mathml.split('<').skip(1).all(is_tag) {
            Ok(mathml)
        } else {
            Err("a name in it has the sign <; write that outside of the name".to_string())
        }
    }

    /// Returns the formula's source, including its dollar signs.
    pub fn written(&self) -> String {
        let signs = if self.is_displayed { "$$" } else { "$" };
        format!("{signs}{}{signs}", self.tex)
    }
}

/// Returns whether the text after a `<` is a tag that the converter generated. The converter does not escape
/// the argument of `\operatorname`, which allows HTML injection. It does make quotes curly, so only its own
/// attributes have straight quotes.
fn is_tag(text: &str) -> bool {
    let Some((tag, _)) = text.split_once('>') else { return false };
    let name = tag.trim_matches('/').split(' ').next().unwrap_or_default();
    ELEMENTS.split(' ').any(|known| known == name)
        && tag.split('=').skip(1).all(|value| value.starts_with('"'))
}

/// Escapes each dollar amount, such as `$5`, that Markdown would parse as the start of a formula. Returns the
/// text and the parser options to use.
pub(super) fn with_prices_escaped(text: &str, options: Options) -> (String, Options) {
    let with_formulas = options | Options::ENABLE_MATH;
    let mut escaped = text.to_string();
    for _ in 0..PRICES_MAX {
        // Escaping a price changes how the paragraph's later dollar signs pair up, so each round escapes only
        // the first price of each paragraph.
        let (mut prices, mut is_first) = (Vec::new(), true);
        for (event, place) in Parser::new_ext(&escaped, with_formulas).into_offset_iter() {
            match event {
                Event::Start(Tag::Paragraph | Tag::Item | Tag::TableCell | Tag::Heading { .. }) => {
                    is_first = true
                }
                Event::InlineMath(inner)
                    if is_first && is_price(&escaped[..place.start], &inner, &escaped[place.end..]) =>
                {
                    prices.push(place.start);
                    is_first = false;
                }
                _ => {}
            }
        }
        if prices.is_empty() {
            return (escaped, with_formulas);
        }
        prices.into_iter().rev().for_each(|at| escaped.insert(at, '\\'));
    }
    (text.to_string(), options)
}

/// Guesses from the surrounding text whether the first of two dollar signs is a currency sign.
fn is_price(before: &str, inner: &str, after: &str) -> bool {
    let second_opens = inner.ends_with(['(', '[', '/', '-', '–', '*', '"'])
        && after.starts_with(|sign: char| sign.is_ascii_alphabetic() || sign == '\\');
    after.starts_with(|sign: char| sign.is_ascii_digit())
        || before.ends_with(|sign: char| sign.is_ascii_digit() || sign.is_ascii_uppercase())
        || inner.starts_with([')', ',', '/', ';'])
        || ["](#", "](https:", "](glossary", "`"].iter().any(|markup| inner.contains(markup))
        || second_opens
}
