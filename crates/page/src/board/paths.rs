//! *What each request does*: the list of paths beside the board, and the numbered steps of the chosen one.

use super::BoardEditor;
use super::act::Act;
use super::layer::Layer;
use super::state::Editor;
use crate::picture::Curve;
use faultline_board::Drawing;
use faultline_board::paths::{Line, PathWords};
use faultline_board::routes::point_on;
use faultline_scenario::design::Design;
use faultline_scenario::flow::{Path, Request};
use faultline_scenario::idle::without_idle;
use faultline_texts::{language, text};
use faultline_words::frame::ClusterLayout;
use serde_json::Value;
use std::rc::Rc;
use yew::prelude::*;

/// The paths of one design, in words.
#[derive(Default)]
pub struct Paths {
    paths: Vec<PathCard>,
    idle: Option<String>,
}

struct PathCard {
    title: String,
    lines: Vec<Line>,
    gaps: Vec<String>,
    /// The ends of the wire of each step, as it is drawn.
    wires: Vec<[String; 2]>,
}

impl Paths {
    /// Follows the requests through those parts of a drawing that can run.
    fn of(draft: &Value, cluster: usize) -> Option<Paths> {
        let (scenario, _) = without_idle(draft).ok()?;
        let design = Design::of(scenario.clusters.get(cluster)?);
        let drawing = Drawing::new(draft["clusters"][cluster]["design"].clone());
        let (flows, words) =
            (design.flows(&scenario), PathWords::new(&design, |key| drawing.shown_name(key)));
        let ends = |wire: usize| {
            <[usize; 2]>::from(design.wires[wire].drawn()).map(|end| design.parts[end].key.clone())
        };
        let card = |request: &Request, path: &Path| PathCard {
            title: words.title(request, path),
            lines: words.lines(path),
            gaps: words.gaps(path),
            wires: path.steps.iter().map(|step| ends(step.wire)).collect(),
        };
        let paths =
            flows.requests.iter().flat_map(|request| request.paths.iter().map(|path| card(request, path)));
        let left_out =
            drawing.parts().into_iter().filter(|part| design.parts.iter().all(|own| own.key != part.key));
        let left_out = Vec::from_iter(left_out.map(|part| drawing.shown_name(part.key)));
        Some(Paths { paths: paths.collect(), idle: words.idle(&flows, &left_out) })
    }
}

impl Editor {
    fn paths(&self) -> Rc<Paths> {
        let (draft, cluster) = (&self.design.draft, self.touched);
        self.paths.get(draft, format!("{cluster} {}", language()), || {
            Paths::of(draft, cluster.into()).unwrap_or_default()
        })
    }

    /// Renders the list of what each request does. Folded, it still counts what is amiss.
    pub(super) fn paths_panel(&self, props: &BoardEditor) -> Html {
        let paths = self.paths();
        if paths.paths.is_empty() {
            return Html::default();
        }
        let line = |line: &Line| html! { <li class={line.numbers.is_empty().then_some("confirmed")}><span>{ line.numbers.clone() }</span>{ line.text.clone() }</li> };
        let card = |card: &PathCard| {
            let is_chosen = self.shown_path.as_ref() == Some(&card.title);
            let title = (!is_chosen).then(|| card.title.clone());
            html! {
                <div class={classes!("board-path", is_chosen.then_some("chosen"))} onclick={self.act.reform(move |_| Act::ShowPath(title.clone()))}>
                    <button class="plain" aria-pressed={is_chosen.to_string()} title={text!("paths.show")}>{ card.title.clone() }</button>
                    <ul>{ for card.lines.iter().map(line) }</ul>
                    { for card.gaps.iter().map(|gap| html! { <p class="board-gap">{ gap.clone() }</p> }) }
                </div>
            }
        };
        let warnings = paths.paths.iter().flat_map(|card| &card.gaps).chain(&paths.idle).count();
        let design = (props.layout.clusters.len() > 1)
            .then(|| faultline_texts::name(&self.name(props.cluster)).to_string());
        html! {
            <section class="board-paths" aria-label={text!("paths.heading")}>
                <button class="plain" aria-expanded={self.shows_paths.to_string()} onclick={self.act.reform(|_| Act::TogglePaths)}>
                    { text!("paths.heading") }
                    if warnings > 0 { <span class="board-gap">{ text!("paths.warnings", count = warnings) }</span> }
                </button>
                if self.shows_paths {
                    <div>
                        { for design.map(|design| html! { <h3>{ design }</h3> }) }
                        { for paths.paths.iter().map(card) }
                        { for paths.idle.iter().map(|idle| html! { <p class="board-gap">{ idle.clone() }</p> }) }
                    </div>
                }
            </section>
        }
    }
}

impl Layer<'_> {
    /// Highlights the wires of the chosen path, and numbers its steps.
    pub(super) fn steps(&self, editor: &Editor, cluster: &ClusterLayout) -> Html {
        let Some(title) =
            editor.shown_path.as_ref().filter(|_| editor.shows_paths && self.props.cluster == editor.touched)
        else {
            return Html::default();
        };
        let paths = editor.paths();
        let Some(card) = paths.paths.iter().find(|card| card.title == *title) else { return Html::default() };
        let step = |((from, to), wire): (&(u8, u8), &faultline_picture::Wire)| {
            let ends = [from, to].map(|end| &cluster.parts[usize::from(*end)].key);
            let numbers = (1..)
                .zip(&card.wires)
                .filter(|(_, own)| own.each_ref() == ends)
                .map(|(number, _)| number.to_string());
            let numbers = Some(Vec::from_iter(numbers).join(", ")).filter(|numbers| !numbers.is_empty())?;
            let width = 13.0 + 7.0 * numbers.len() as f32;
            let is_free = |(x, y): &(f32, f32)| {
                let mut labels =
                    self.surface.plan.wires.iter().flat_map(|wire| &wire.label).map(|label| label.rect);
                labels.all(|rect| {
                    (rect.centre().0 - x).abs() * 2.0 > rect.width + width
                        || (rect.centre().1 - y).abs() * 2.0 > rect.height + 20.0
                })
            };
            let points = [0.5, 0.35, 0.65, 0.2, 0.8].map(|share| point_on(&wire.path, share));
            let (x, y) = points.into_iter().find(is_free).unwrap_or(points[0]);
            Some(html! {
                <g class="board-numbered">
                    <path d={Curve::through(wire.path.iter().copied()).path()} />
                    <rect x={(x - width / 2.0).to_string()} y={(y - 10.0).to_string()} width={width.to_string()} height="20" rx="10" />
                    <text x={x.to_string()} y={(y + 4.0).to_string()}>{ numbers }</text>
                </g>
            })
        };
        cluster.wires.iter().zip(&self.surface.plan.wires).filter_map(step).collect()
    }
}
