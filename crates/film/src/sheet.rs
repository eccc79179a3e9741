//! Arranges one frame of a film: the fault and the clock, and for each design its answers, its picture and a caption.

use crate::{Stretch, rows};
use faultline_markup::{Element, Node, element};
use faultline_measure::written::{decimals, whole};
use faultline_picture::lettering::{shortened, width_of, wrapped};
use faultline_picture::marks::{rounded, text_at};
use faultline_picture::{Cards, Rect, Scene, run_state, shows_nodes};
use faultline_row_view::RowsView;
use faultline_session::following::FollowedKey;
use faultline_texts::{name, separator, text};
use faultline_words::answers::percent;
use faultline_words::explanation::Explanation;
use faultline_words::frame::{Answers, ClusterFrame, FaultFrame, Layout};

const WIDTH: f32 = 960.0;
const MARGIN: f32 = 12.0;
/// The heights of the heading, of a design's name and answers, and of the bar that shows the elapsed time, in pixels.
const HEAD: f32 = 34.0;
const NAME: f32 = 44.0;
const BAR: f32 = 4.0;
/// The height that a picture is asked to have: one of nodes, and a drawing.
const PICTURE: (f32, f32) = (470.0, 280.0);
/// The size of a caption's text, and the distance of its lines, in pixels.
const CAPTION_SIZE: f32 = 14.0;
const CAPTION_LINE: f32 = 18.0;
/// The width of a caption's letters, relative to the wide bold ones that [`width_of`] assumes.
const CAPTION_WIDTH: f32 = 0.86;

/// The state of a run for one frame.
pub struct Moment<'m> {
    pub time_ns: u64,
    pub clusters: &'m [ClusterFrame],
    pub faults: &'m [FaultFrame],
    pub explanations: &'m [Explanation],
    pub keys: &'m [FollowedKey],
    pub rows: &'m [RowsView],
}

pub(crate) struct Sheet {
    layout: Layout,
    stretch: Stretch,
    columns: usize,
    /// The size that each picture is asked to have, and the height that the tallest needs.
    asked: (f32, f32),
    picture_height: f32,
}

fn shows_rows(layout: &Layout) -> bool {
    layout.typed_until_ns.is_some() && layout.clusters.iter().all(|cluster| cluster.has_tables)
}

impl Sheet {
    pub fn designs_with_rows(&self) -> Vec<u8> {
        Vec::from_iter((0..self.layout.clusters.len() as u8).filter(|_| shows_rows(&self.layout)))
    }

    pub fn new(layout: Layout, stretch: Stretch) -> Sheet {
        if shows_rows(&layout) {
            return Sheet {
                layout,
                stretch,
                columns: 1,
                asked: (WIDTH, rows::HEIGHT),
                picture_height: rows::HEIGHT,
            };
        }
        let has_nodes = layout.clusters.iter().any(|cluster| shows_nodes(&layout, cluster));
        let columns = if has_nodes { layout.clusters.len().min(2) } else { 1 };
        let asked = (WIDTH / columns as f32, if has_nodes { PICTURE.0 } else { PICTURE.1 });
        let heights = layout.clusters.iter().map(|cluster| Cards::of(&layout, cluster, false, asked).size.1);
        let picture_height = heights.fold(asked.1, f32::max).min(2.0 * PICTURE.0);
        Sheet { layout, stretch, columns, asked, picture_height }
    }

    fn caption_lines(&self) -> usize {
        if shows_rows(&self.layout) { 0 } else { 2 * self.columns + 1 }
    }

    fn row_height(&self) -> f32 {
        NAME + self.picture_height + CAPTION_LINE * self.caption_lines() as f32 + MARGIN
    }

    pub fn size(&self) -> (u16, u16) {
        let rows = self.layout.clusters.len().div_ceil(self.columns) as f32;
        (WIDTH as u16, (HEAD + rows * self.row_height() + BAR).ceil() as u16)
    }

    pub fn update(&mut self, clusters: &[ClusterFrame]) {
        if let Some(layout) = run_state::updated(&self.layout, clusters) {
            self.layout = layout;
        }
    }

    pub fn draw(&self, moment: &Moment) -> Node {
        let latest_ns = moment.explanations.iter().map(|own| own.began_ns).max().flatten();
        let shown = Vec::from_iter(
            moment
                .explanations
                .iter()
                .filter(|own| own.began_ns.is_some() && own.began_ns == latest_ns)
                .cloned(),
        );
        let heading = shown.first().map_or(name(&self.layout.title), |own| &own.heading).replace("**", "");
        let clock = text!("film.clock", seconds = decimals((moment.time_ns / 100_000_000) as f64 / 10.0, 1));
        let Stretch { from_ns, to_ns } = self.stretch;
        let elapsed = moment.time_ns.saturating_sub(from_ns) as f32 / (to_ns - from_ns).max(1) as f32;
        let bar = |share: f32| {
            rounded(
                Rect { x: 0.0, y: f32::from(self.size().1) - BAR, width: WIDTH * share, height: BAR },
                0.0,
            )
        };
        let head = [
            text_at(&shortened(&heading, WIDTH - 90.0, 15.0), (MARGIN, 23.0))
                .class("heading")
                .class_if(!shown.is_empty(), "harm"),
            text_at(&clock, (WIDTH - MARGIN, 23.0)).class("heading right"),
            bar(1.0).class("rule"),
            bar(elapsed).class("elapsed"),
        ];
        let designs = (0..self.layout.clusters.len().min(moment.clusters.len()))
            .map(|index| self.design(index, moment, &shown));
        head.into_iter().chain(designs).collect()
    }

    fn design(&self, index: usize, moment: &Moment, shown: &[Explanation]) -> Element {
        let (cluster, frame) = (&self.layout.clusters[index], &moment.clusters[index]);
        let room = self.asked.0 - 2.0 * MARGIN;
        let body = if shows_rows(&self.layout) {
            let view = moment.rows.iter().find(|view| usize::from(view.cluster) == index);
            let drawn = view.map(|view| rows::draw(&view.clone().with_titles(&self.layout), room));
            element("g").at((MARGIN, NAME)).children(drawn)
        } else {
            self.picture(index, moment, shown)
        };
        element("g")
            .class(&format!("k{}", run_state::hues(&self.layout)[index]))
            .at((
                (index % self.columns) as f32 * self.asked.0,
                HEAD + (index / self.columns) as f32 * self.row_height(),
            ))
            .child(rounded(Rect { x: MARGIN, y: 7.0, width: 10.0, height: 10.0 }, 3.0).class("swatch"))
            .child(
                text_at(&shortened(name(&cluster.name), room - 16.0, 15.0), (MARGIN + 16.0, 17.0))
                    .class("heading"),
            )
            .child(text_at(&answers(&frame.figures.answers), (MARGIN, 36.0)).class("caption"))
            .child(body)
    }

    /// Draws a design's picture and its caption.
    fn picture(&self, index: usize, moment: &Moment, shown: &[Explanation]) -> Element {
        let (cluster, frame) = (&self.layout.clusters[index], &moment.clusters[index]);
        let key =
            moment.keys.iter().find(|key| usize::from(key.cluster) == index).cloned().unwrap_or_default();
        let numbers = run_state::numbers(shown, index);
        let focus = run_state::focus(&key, &numbers, &run_state::struck(moment.faults, index));
        let cards = Cards::with_focus(&self.layout, cluster, false, self.asked, &focus);
        let cuts = run_state::cuts(moment.faults, index);
        let cuts = Vec::from_iter(cuts.iter().map(|cut| cards.cut(&cut.groups, cut.one_way)));
        let scene = Scene { cards: &cards, cluster, frame, key: &key, cuts: &cuts, numbers: &numbers };
        let scale = (self.picture_height / cards.size.1).min(self.asked.0 / cards.size.0).min(1.0);
        let caption = shown
            .iter()
            .find(|own| usize::from(own.cluster) == index)
            .map(|own| self.caption(own, numbers.first()));
        let transform = format!("translate(0 {NAME})scale({scale:.3})");
        element("g")
            .child(element("g").attribute("transform", transform).child(scene.draw()))
            .children(caption)
    }

    /// Draws a design's effects in a few words, and their chief cause.
    fn caption(&self, explanation: &Explanation, number: Option<&(u16, u16)>) -> Element {
        let width = (self.asked.0 - 2.0 * MARGIN) / CAPTION_WIDTH;
        let cause = explanation.chief_cause().map(|cause| cause.brief.replace("**", "")).unwrap_or_default();
        let cause = number.map_or(cause.clone(), |(_, number)| format!("({number}) {cause}"));
        let mut lines = wrapped(&cause, width, CAPTION_SIZE);
        let rest = lines.split_off(lines.len().min(self.caption_lines() - 2)).join(" ");
        lines.push(shortened(&rest, width, CAPTION_SIZE));
        let y = |row: u8| NAME + self.picture_height + CAPTION_LINE * f32::from(row + 1);
        let headline = explanation.headline().replace("**", "");
        let is_long = width_of(&headline, 15.0) > self.asked.0 - 2.0 * MARGIN;
        let headline = text_at(&shortened(&headline, width, CAPTION_SIZE), (MARGIN, y(0)))
            .class(if is_long { "caption" } else { "heading" });
        let lines = lines.iter().zip(1..).map(|(line, row)| text_at(line, (MARGIN, y(row))).class("caption"));
        element("g").child(headline.class_if(!explanation.effects.is_empty(), "harm")).children(lines)
    }
}

/// Returns what a design answers now, and what it has got wrong so far.
fn answers(answers: &Answers) -> String {
    let answered = answers.answered.map(|share| text!("film.answered", share = percent(share)));
    let wrong = [
        text!("film.lost", count = whole(answers.lost)),
        text!("question.old", count = whole(answers.stale_reads)),
    ];
    Vec::from_iter(answered.into_iter().chain(wrong)).join(separator())
}
