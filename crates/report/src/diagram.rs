//! Exports a design as Mermaid, for READMEs, or as draw.io, for design reviews. Names are escaped in both.

use faultline_board::Kind;
use faultline_board::layout::{room_for, tidy};
use faultline_markup::escape;
use faultline_scenario::kind::Shape;
use faultline_scenario::meaning::Meaning;
use faultline_texts::text;
use faultline_words::frame::ClusterLayout;

/// The size of a box in draw.io, and the horizontal and vertical gaps between boxes.
const BOX: (f32, f32) = (160.0, 80.0);
const GAPS: (f32, f32) = (130.0, 50.0);
/// Factor by which the UI's component positions are spread out in a draw.io export, so that labels fit
/// between the boxes.
const SPREAD: f32 = 1.7;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Format {
    Mermaid,
    Drawio,
}

impl Format {
    pub fn extension(self) -> &'static str {
        match self {
            Format::Mermaid => "mmd",
            Format::Drawio => "drawio",
        }
    }

    pub fn write(self, design: &ClusterLayout) -> String {
        match self {
            Format::Mermaid => mermaid(design),
            Format::Drawio => drawio(design),
        }
    }
}

fn shape(design: &ClusterLayout, part: usize) -> Shape {
    Kind::of(&design.parts[part].kind).map_or(Shape::Process, |kind| kind.spec().shape)
}

fn regions_of(design: &ClusterLayout, part: usize) -> Vec<&str> {
    let regions = design.regions.iter().filter(|(_, parts)| parts.contains(&(part as u8)));
    regions.map(|(name, _)| name.as_str()).collect()
}

/// Returns the text lines of a part's box: name, then kind and node count, then regions.
fn lines(design: &ClusterLayout, place: usize) -> Vec<String> {
    let part = &design.parts[place];
    let Some(kind) = Kind::of(&part.kind) else { return vec![part.name.clone()] };
    let name = kind.name_of(&part.key, &part.name);
    let mut details = Vec::from_iter((!name.starts_with(kind.title())).then(|| kind.title().to_string()));
    details.extend(
        (kind != Kind::Users && part.nodes.len() > 1).then(|| text!("part.nodes", count = part.nodes.len())),
    );
    let lines = [name, details.join(", "), regions_of(design, place).join(", ")];
    lines.into_iter().filter(|line| !line.is_empty()).collect()
}

/// Returns the label of a connection between components: its meaning (omitted for plain requests), its data
/// and its scope.
fn label(design: &ClusterLayout, wire: usize) -> String {
    let meaning =
        design.wire_meanings.get(wire).copied().flatten().filter(|meaning| *meaning != Meaning::Asks);
    let data = design.wire_data.get(wire).map(String::as_str).filter(|data| !data.is_empty());
    let scope = design.wire_scopes.get(wire).map(String::as_str).filter(|scope| !scope.is_empty());
    let words = meaning
        .map(|meaning| meaning.words_from(Kind::of(&design.parts[usize::from(design.wires[wire].0)].kind)).0);
    words.into_iter().chain(data).chain(scope).collect::<Vec<&str>>().join(": ")
}

fn mermaid(design: &ClusterLayout) -> String {
    // Mermaid reads HTML, Markdown, formulas and icons inside of quotes too.
    let plain = |text: &str| -> String {
        let text = text.trim_matches(|letter: char| letter.is_whitespace() || letter.is_control());
        let is_in_word = |at: usize| {
            text[..at].ends_with(char::is_alphanumeric) && text[at + 1..].starts_with(char::is_alphanumeric)
        };
        let letter = |(at, letter): (usize, char)| match letter {
            '_' if is_in_word(at) => letter.to_string(),
            // `$$` begins a formula and `fa:fa-` an icon, also as entities, unless a zero-width space parts them.
            '$' => "#36;#8203;".to_string(),
            ':' if text[at..].starts_with(":fa-") => "#58;#8203;".to_string(),
            // The lexer takes `direction LR` anywhere in a line for a statement.
            _ if (letter.is_whitespace() || letter.is_control()) && text[..at].ends_with("direction") => {
                "#32;".to_string()
            }
            // Markdown reads `- a` and `1. a` as lists, indented text as code, and `www.a` as a link.
            '-' if at == 0 => "#45;".to_string(),
            '.' if text[..at].bytes().all(|byte| byte.is_ascii_digit())
                || text[..at].to_ascii_lowercase().ends_with("www") =>
            {
                "#46;".to_string()
            }
            _ if letter.is_control() => " ".to_string(),
            _ if letter.is_ascii_punctuation() && !",.-/".contains(letter) => {
                format!("#{};", u32::from(letter))
            }
            _ => letter.to_string(),
        };
        text.char_indices().map(letter).collect()
    };
    let mut text = "flowchart LR\n".to_string();
    for part in 0..design.parts.len() {
        let (open, close) = match shape(design, part) {
            Shape::People => ("([", "])"),
            Shape::Store => ("[(", ")]"),
            Shape::Channel => ("[[", "]]"),
            Shape::Process => ("[", "]"),
        };
        let lines: Vec<String> = lines(design, part).iter().map(|line| plain(line)).collect();
        // In a label with a tag, Mermaid 11.4 decodes entities before it reads Markdown, which undoes the escapes.
        let line_break = if lines.iter().any(|line| line.contains('#')) { "\n" } else { "<br>" };
        text += &format!("  p{part}{open}\"{}\"{close}\n", lines.join(line_break));
    }
    for (wire, (from, to)) in design.wires.iter().enumerate() {
        text += &match plain(&label(design, wire)) {
            label if label.is_empty() => format!("  p{from} --> p{to}\n"),
            label => format!("  p{from} -->|\"{label}\"| p{to}\n"),
        };
    }
    text
}

fn drawio(design: &ClusterLayout) -> String {
    let plain = |text: &str| escape(&text.replace(char::is_control, " "));
    let sizes = vec![BOX; design.parts.len()];
    let placed = design.parts.iter().map(|part| part.place.map(|(x, y)| (x * SPREAD, y * SPREAD)));
    let middles: Vec<(f32, f32)> = placed.collect::<Option<_>>().unwrap_or_else(|| {
        let wires = design.leading_wires();
        tidy(&sizes, &wires, room_for(&sizes, &wires, GAPS))
    });
    let mut cells = String::new();
    for (part, (x, y)) in middles.into_iter().enumerate() {
        let style = match shape(design, part) {
            Shape::People => "ellipse",
            Shape::Store => "shape=cylinder3;size=10;boundedLbl=1",
            Shape::Channel => "shape=process",
            Shape::Process => "rounded=1",
        };
        let value = lines(design, part).iter().map(|line| plain(line)).collect::<Vec<String>>().join("&#10;");
        let ((width, height), left, top) = (BOX, x - BOX.0 / 2.0, y - BOX.1 / 2.0);
        cells += &format!(
            "<mxCell id=\"p{part}\" value=\"{value}\" style=\"{style};whiteSpace=wrap;html=0;\" vertex=\"1\" parent=\"1\">\
             <mxGeometry x=\"{left:.0}\" y=\"{top:.0}\" width=\"{width}\" height=\"{height}\" as=\"geometry\"/></mxCell>\n"
        );
    }
    for (wire, (from, to)) in design.wires.iter().enumerate() {
        cells += &format!(
            "<mxCell id=\"w{wire}\" value=\"{}\" style=\"edgeStyle=orthogonalEdgeStyle;rounded=1;html=0;\" edge=\"1\" parent=\"1\" \
             source=\"p{from}\" target=\"p{to}\"><mxGeometry relative=\"1\" as=\"geometry\"/></mxCell>\n",
            plain(&label(design, wire))
        );
    }
    format!(
        "<mxfile host=\"Faultline\"><diagram id=\"design\" name=\"{}\"><mxGraphModel><root>\n<mxCell id=\"0\"/>\n<mxCell id=\"1\" parent=\"0\"/>\n\
         {cells}</root></mxGraphModel></diagram></mxfile>\n",
        plain(&design.name)
    )
}
