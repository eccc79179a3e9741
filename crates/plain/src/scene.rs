//! A scripted figure at its start: the clients, and the servers with their values. It has the layout of
//! [`faultline_by_hand::fitting`] and the classes of `static/by_hand.css`.

use crate::figure::scenario_of;
use crate::site::Site;
use faultline_by_hand::fitting::{CHIP_GAP, Fitted, chip_width, fit};
use faultline_by_hand::geometry::{Curve, HEAD, ROW, Rect};
use faultline_by_hand::playback::{Node, Playback, Played, Row, Shown};
use faultline_learn::figure::Figure;
use faultline_picture::{CROWN, TEXT_INSET, TITLE_BASELINE, TITLE_INSET};
use faultline_scenario::Scenario;
use faultline_scenario::kind::Kind;
use faultline_session::run::ScriptPlayer;
use faultline_texts::text;
use maud::{Markup, html};

/// The room for a picture on a laptop and on a phone, in CSS pixels.
const WIDE: (f64, f64) = (840.0, 420.0);
const NARROW: (f64, f64) = (338.0, 520.0);

/// A figure's script, played in each of its designs.
pub struct Scenes(Playback);

impl Scenes {
    pub fn of(site: &Site, figure: &Figure) -> Result<Scenes, String> {
        let scenario = scenario_of(site, figure)?;
        let seeded = Scenario { seed: figure.seed.unwrap_or(scenario.seed), ..scenario };
        let playback = faultline_by_hand::play(&mut ScriptPlayer::default(), seeded);
        Ok(Scenes(playback.map_err(|error| error.to_string())?))
    }

    /// Draws the first scene of each design, once for wide and once for narrow screens.
    pub fn pictures(&self) -> Markup {
        html! {
            div.hand-pictures { div.hand-designs {
                @for design in &self.0.designs {
                    div.hand-design {
                        @if self.0.designs.len() > 1 { p.name { (faultline_texts::name(&design.name)) } }
                        div.hand-scroll { (picture("for-wide", design, WIDE)) (picture("for-narrow", design, NARROW)) }
                    }
                }
            } }
        }
    }

    /// Lists the author's captions of the steps, for readers who cannot step through them.
    pub fn captions(&self) -> Markup {
        let captions =
            Vec::from_iter(self.0.places().into_iter().filter_map(|place| self.0.caption_at(place)));
        html! {
            @if !captions.is_empty() {
                div.without-scripts {
                    p.hint { (text!("plain.steps")) }
                    ol.hand-story { @for caption in captions { li { (caption.replace("**", "")) } } }
                }
            }
        }
    }
}

fn picture(class: &str, design: &Played, room: (f64, f64)) -> Markup {
    let Fitted { geometry, shows_values, .. } = fit(design, room);
    let (scene, bounds) = (&design.scenes[0], geometry.bounds);
    html! {
        svg class=(class) role="img" aria-label=(text!("hand.picture", nodes = scene.sentence.replace("**", "")))
            width=(bounds.width.ceil()) height=(bounds.height.ceil())
            viewBox=(format!("{:.1} {:.1} {:.1} {:.1}", bounds.left(), bounds.top(), bounds.width, bounds.height)) {
            @for Curve { from, control, to } in &geometry.links {
                g.hand-line { path d=(format!("M{:.1} {:.1}Q{:.1} {:.1} {:.1} {:.1}", from.0, from.1, control.0, control.1, to.0, to.1)) {} }
            }
            @for ((node, shown), rect) in design.nodes.iter().zip(&scene.nodes).zip(&geometry.nodes) {
                @match node.hue {
                    Some(hue) => (client(node, hue, *rect)),
                    None => (server(node, shown, *rect, shows_values)),
                }
            }
        }
    }
}

fn translate(x: f64, y: f64) -> String {
    format!("translate({x:.1} {y:.1})")
}

fn client(node: &Node, hue: u8, rect: Rect) -> Markup {
    html! {
        g class={ "hand-person client-" (hue % 4 + 1) } transform=(translate(rect.centre.0, rect.top())) {
            circle cy="10" r="8" {}
            path d="M-15 36q0 -16 15 -16t15 16z" {}
            text.title y="50" { (node.title) }
        }
    }
}

fn server(node: &Node, shown: &Shown, rect: Rect, shows_values: bool) -> Markup {
    let (title, part) = node.names();
    let state = Vec::from_iter([part, &shown.state].into_iter().filter(|words| !words.is_empty()));
    html! {
        g.hand-node.down[shown.is_down] transform=(translate(rect.left(), rect.top())) {
            rect.box width=(rect.width.round()) height=(rect.height.round()) rx="8" {}
            @if shown.is_primary { path.crown transform="translate(15 13.5)" d=(CROWN) {} }
            @else { path.part-icon transform="translate(5.7 6.1)scale(0.62)" d=[Kind::of(&node.kind).map(|kind| kind.spec().icon)] {} }
            text.title x=(TITLE_INSET) y=(TITLE_BASELINE) { (title) }
            text.state x=(TEXT_INSET) y="34" { (state.join(" · ")) }
            @for (index, row) in (0..).zip(shown.values().filter(|_| shows_values)) {
                g transform=(translate(TEXT_INSET.into(), HEAD + ROW * (f64::from(index) + 0.5))) { (value(row)) }
            }
        }
    }
}

fn value(Row { key, chip, note, .. }: &Row) -> Markup {
    let width = chip_width(&chip.text);
    html! {
        @if chip.text.is_empty() { text.note { (note) } } @else {
            g.hand-chip.initial { rect y="-12" width=(width) height="24" rx="7" {} text x=(width / 2.0) y="4.5" { (chip.text) } }
            text.key x=(width + CHIP_GAP) y=(if note.is_empty() { 4 } else { -2 }) { (key) }
            text.note x=(width + CHIP_GAP) y="11.5" { (note) }
        }
    }
}
