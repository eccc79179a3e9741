//! The picture that a chat shows for a link: the page's title above one of its figures. It is a PNG, because chats show no SVG.

use crate::figure::Still;
use crate::svg::state;
use faultline_picture::lettering::{width_of, wrapped};
use faultline_picture::marks::arrow;
use faultline_picture::{Cards, Form, Rect, TEXT_INSET, TEXT_SIZE, TRACK_WIDTH};
use skrifa::instance::{LocationRef, Size};
use skrifa::outline::OutlinePen;
use skrifa::{FontRef, MetadataProvider};
use tiny_skia::{Color, FillRule, Paint, Path, PathBuilder, Pixmap, Stroke, Transform};

/// The size that the Open Graph consumers recommend, in pixels.
const SIZE: (u32, u32) = (1_200, 630);
const MARGIN: f32 = 48.0;
/// The top of the figure, and the size at which it is laid out before it is enlarged.
const FIGURE_TOP: f32 = 180.0;
const FIGURE_SIZE: (f32, f32) = (690.0, 255.0);

/// The colours of the light theme in `static/styles.css` and `static/picture.css`, as `0xRRGGBB`.
const BACKGROUND: u32 = 0xf6f4ef;
const PANEL: u32 = 0xffffff;
const LINE: u32 = 0xddd8ce;
const EDGE: u32 = 0x807a6e;
const INK: u32 = 0x1b1f27;
const FAINT_INK: u32 = 0x5a6373;
const BRAND: u32 = 0xb91f37;
const WIRE: u32 = 0x0072b2;
const OWNERS: [u32; 8] = [0x3d8fd1, 0xd98e1b, 0x2a9d78, 0xb86aa5, 0x7a72d4, 0x8c9a2b, 0x66748a, 0xa0785a];

pub struct Preview {
    pub title: String,
    pub still: Option<Still>,
}

impl Preview {
    pub fn png(&self) -> Vec<u8> {
        let pixels = Pixmap::new(SIZE.0, SIZE.1).expect("the size is not zero");
        let mut canvas = Canvas { pixels, transform: Transform::identity() };
        canvas.pixels.fill(colour(BACKGROUND));
        canvas.stroke(line([(60.0, 36.0), (54.0, 50.0), (62.0, 54.0), (54.0, 70.0)]), BRAND, 4.0);
        canvas.text("Faultline", (76.0, 63.0), 28.0, Weight::Bold, FAINT_INK);
        let width = SIZE.0 as f32 - 2.0 * MARGIN;
        let (size, top, lines) = if self.still.is_some() { (38.0, 118.0, 2) } else { (68.0, 280.0, 4) };
        for (row, words) in wrapped(&self.title, width * 0.9, size).iter().take(lines).enumerate() {
            canvas.text(words, (MARGIN, top + 1.2 * size * row as f32), size, Weight::Bold, INK);
        }
        if let Some(still) = &self.still {
            canvas.figure(still, (width, SIZE.1 as f32 - FIGURE_TOP - MARGIN / 2.0));
        }
        canvas.pixels.encode_png().expect("encoding into memory does not fail")
    }
}

/// Whether the font has every character of `words`.
pub fn can_draw(words: &str) -> bool {
    let glyphs = face(Weight::Bold).charmap();
    words.chars().all(|sign| glyphs.map(sign).is_some())
}

fn face(weight: Weight) -> FontRef<'static> {
    let font = match weight {
        Weight::Regular => dejavu::sans_condensed::regular(),
        Weight::Bold => dejavu::sans_condensed::bold(),
    };
    FontRef::new(font).expect("the bundled font is valid")
}

#[derive(Clone, Copy)]
enum Weight {
    Regular,
    Bold,
}

struct Canvas {
    pixels: Pixmap,
    transform: Transform,
}

impl Canvas {
    /// Draws the first design of a figure, as large as `room` allows.
    fn figure(&mut self, still: &Still, room: (f32, f32)) {
        let (index, frame) = &still.shown[0];
        let design = &still.layout.clusters[*index];
        let cards = Cards::of(&still.layout, design, false, FIGURE_SIZE);
        let scale = (room.0 / cards.size.0).min(room.1 / cards.size.1);
        let left = MARGIN + (room.0 - scale * cards.size.0) / 2.0;
        self.transform = Transform::from_translate(left, FIGURE_TOP).pre_scale(scale, scale);
        for lane in cards.lanes.iter().chain(&cards.regions) {
            self.panel(lane.rect, 10.0, LINE);
            self.text(
                &lane.name,
                (lane.label.x, lane.label.bottom() - 2.0),
                TEXT_SIZE,
                Weight::Bold,
                FAINT_INK,
            );
        }
        for card in cards.cards.iter().filter(|card| card.form == Form::OpenPart) {
            self.panel(card.rect, 8.0, EDGE);
        }
        for ring in &cards.rings {
            for range in &ring.ranges {
                for (start, length) in &range.owned {
                    let steps = (length * 120.0).ceil().max(1.0) as u8;
                    let point = |step: u8| {
                        ring.point(start + length * f32::from(step) / f32::from(steps), ring.radius)
                    };
                    self.stroke(
                        line((0..=steps).map(point)),
                        OWNERS[range.colour % OWNERS.len()],
                        TRACK_WIDTH,
                    );
                }
            }
        }
        for card in &cards.cards {
            let Rect { x, y, width, .. } = card.rect;
            if matches!(card.form, Form::Disc { .. }) {
                self.panel(
                    card.rect,
                    width / 2.0,
                    card.colour.map_or(EDGE, |colour| OWNERS[colour % OWNERS.len()]),
                );
                for number in &card.title {
                    let left = x + (width - width_of(number, TEXT_SIZE)) / 2.0;
                    self.text(number, (left, y + width / 2.0 + 4.0), TEXT_SIZE, Weight::Bold, INK);
                }
                continue;
            }
            if card.form != Form::OpenPart {
                self.panel(card.rect, 8.0, EDGE);
            }
            for line in card.text(&state(card, design, frame)) {
                let (weight, ink) =
                    if line.is_title { (Weight::Bold, INK) } else { (Weight::Regular, FAINT_INK) };
                // There is no icon before the title.
                self.text(line.text, (x + TEXT_INSET, y + line.at.1), TEXT_SIZE, weight, ink);
            }
        }
        for wire in &cards.wires {
            self.stroke(line(wire.path.iter().copied()), WIRE, 1.5);
            self.fill(arrow(wire).and_then(line), WIRE);
        }
    }

    fn panel(&mut self, rect: Rect, radius: f32, rim: u32) {
        let (left, top, right, bottom) = (rect.x, rect.y, rect.right(), rect.bottom());
        let mut path = PathBuilder::new();
        path.move_to(left + radius, top);
        for (from, corner, to) in [
            ((right - radius, top), (right, top), (right, top + radius)),
            ((right, bottom - radius), (right, bottom), (right - radius, bottom)),
            ((left + radius, bottom), (left, bottom), (left, bottom - radius)),
            ((left, top + radius), (left, top), (left + radius, top)),
        ] {
            path.line_to(from.0, from.1);
            path.quad_to(corner.0, corner.1, to.0, to.1);
        }
        let path = path.finish();
        self.fill(path.clone(), PANEL);
        self.stroke(path, rim, 1.2);
    }

    /// Draws one line of text from a point on its baseline. Characters that the font lacks are skipped.
    fn text(&mut self, words: &str, (x, y): (f32, f32), size: f32, weight: Weight, ink: u32) {
        let face = face(weight);
        let (glyphs, outlines) = (face.charmap(), face.outline_glyphs());
        let (unscaled, location) = (Size::unscaled(), LocationRef::default());
        let scale = size / f32::from(face.metrics(unscaled, location).units_per_em);
        let (mut pen, metrics) =
            (Pen { path: PathBuilder::new(), x, y, scale }, face.glyph_metrics(unscaled, location));
        for glyph in words.chars().filter_map(|sign| glyphs.map(sign)) {
            if let Some(outline) = outlines.get(glyph) {
                outline.draw(unscaled, &mut pen).expect("the bundled font is valid");
            }
            pen.x += scale * metrics.advance_width(glyph).unwrap_or_default();
        }
        self.fill(pen.path.finish(), ink);
    }

    fn fill(&mut self, path: Option<Path>, ink: u32) {
        if let Some(path) = path {
            self.pixels.fill_path(&path, &paint(ink), FillRule::Winding, self.transform, None);
        }
    }

    fn stroke(&mut self, path: Option<Path>, ink: u32, width: f32) {
        if let Some(path) = path {
            self.pixels.stroke_path(
                &path,
                &paint(ink),
                &Stroke { width, ..Stroke::default() },
                self.transform,
                None,
            );
        }
    }
}

fn colour(rgb: u32) -> Color {
    let [_, red, green, blue] = rgb.to_be_bytes();
    Color::from_rgba8(red, green, blue, u8::MAX)
}

fn paint(rgb: u32) -> Paint<'static> {
    let mut paint = Paint::default();
    paint.set_color(colour(rgb));
    paint
}

fn line(points: impl IntoIterator<Item = (f32, f32)>) -> Option<Path> {
    let mut path = PathBuilder::new();
    for (x, y) in points {
        if path.is_empty() { path.move_to(x, y) } else { path.line_to(x, y) }
    }
    path.finish()
}

/// Collects glyph outlines. The y axis of a font points upwards.
struct Pen {
    path: PathBuilder,
    /// The origin of the current glyph.
    x: f32,
    y: f32,
    scale: f32,
}

impl Pen {
    fn point(&self, x: f32, y: f32) -> (f32, f32) {
        (self.x + self.scale * x, self.y - self.scale * y)
    }
}

impl OutlinePen for Pen {
    fn move_to(&mut self, x: f32, y: f32) {
        let to = self.point(x, y);
        self.path.move_to(to.0, to.1);
    }

    fn line_to(&mut self, x: f32, y: f32) {
        let to = self.point(x, y);
        self.path.line_to(to.0, to.1);
    }

    fn quad_to(&mut self, x1: f32, y1: f32, x: f32, y: f32) {
        let (control, to) = (self.point(x1, y1), self.point(x, y));
        self.path.quad_to(control.0, control.1, to.0, to.1);
    }

    fn curve_to(&mut self, x1: f32, y1: f32, x2: f32, y2: f32, x: f32, y: f32) {
        let (first, second, to) = (self.point(x1, y1), self.point(x2, y2), self.point(x, y));
        self.path.cubic_to(first.0, first.1, second.0, second.1, to.0, to.1);
    }

    fn close(&mut self) {
        self.path.close();
    }
}
