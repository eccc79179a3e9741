//! A figure at the beginning of its run.

use crate::markup::render;
use crate::site::Site;
use crate::tables;
use faultline_board::tables::model::DesignModel;
use faultline_engine::SimTime;
use faultline_learn::figure::Figure;
use faultline_markup::Node;
use faultline_picture::{Cards, Scene, run_state};
use faultline_scenario::Scenario;
use faultline_scenario::kind::Kind;
use faultline_scenario::parse::parse;
use faultline_session::following::{FollowedKey, Key};
use faultline_session::frames::cluster_frame;
use faultline_session::layout::layout;
use faultline_session::run::Session;
use faultline_texts::text;
use faultline_words::frame::{ClusterFrame, Layout};
use maud::{Html, html};
use serde_json::Value;

/// The size of a picture on a phone, in CSS pixels. A picture grows downwards if it needs more room.
const NARROW: (f32, f32) = (358.0, 270.0);
/// The gap between two designs that stand side by side.
const GAP: f32 = 20.0;

/// The moment that is drawn. At time zero, no server of a database knows yet that it is the primary.
const STARTED: SimTime = SimTime(20_000_000);

/// Returns the scenario that a figure runs.
pub fn scenario_of(site: &Site, figure: &Figure) -> Result<Scenario, String> {
    let find = |name: &str| {
        parse(&site.text(&format!("static/scenarios/{name}.json"))?).map_err(|error| error.to_string())
    };
    figure.applied_to(&figure.base(find)?).map_err(|error| error.to_string())
}

/// The designs of a figure, just after their nodes have started.
#[derive(Clone)]
pub struct Still {
    pub layout: Layout,
    /// The index and the state of each design that the figure shows. Never empty.
    pub shown: Vec<(usize, ClusterFrame)>,
    /// The followed key in each design. Empty for a script, which has keys of its own.
    keys: Vec<FollowedKey>,
    scenario: Value,
}

impl Still {
    pub fn of(site: &Site, figure: &Figure) -> Result<Still, String> {
        let scenario = scenario_of(site, figure)?;
        let tree = serde_json::to_value(&scenario).map_err(|error| error.to_string())?;
        let mut session =
            Session::open(scenario, figure.seed, Vec::new(), None).map_err(|error| error.to_string())?;
        if figure.script.is_none() {
            session.run_until(STARTED);
        }

        let mut layout = layout(&session);
        // A script is about single nodes, so its lesson names them.
        for part in layout
            .clusters
            .iter_mut()
            .flat_map(|design| &mut design.parts)
            .filter(|_| figure.script.is_some())
        {
            part.is_open |= part.nodes.len() > 1 && Kind::of(&part.kind) != Some(Kind::Users);
        }
        let is_shown = |index: &usize| {
            figure.clusters.is_empty() || figure.clusters.contains(&layout.clusters[*index].name)
        };
        let state = |index: usize| (index, cluster_frame(&session, &session.clusters()[index], 0, None));
        let shown: Vec<(usize, ClusterFrame)> =
            (0..layout.clusters.len()).filter(is_shown).map(state).collect();
        if shown.is_empty() {
            return Err("the figure shows none of its scenario's designs".to_string());
        }
        let keys =
            if figure.script.is_none() { Key::named(&session, "").follow(&session) } else { Vec::new() };
        Ok(Still { layout, shown, keys, scenario: tree })
    }

    /// Draws the designs with their names and tables, two in a row of this size.
    pub fn designs(&self, (width, height): (f32, f32), shows_plans: bool) -> Html {
        let width = if self.shown.len() > 1 { (width - GAP) / 2.0 } else { width };
        html! {
            div.live-clusters {
                @for (number, (index, _)) in self.shown.iter().enumerate() {
                    @let design = &self.layout.clusters[*index];
                    div class={ "cluster k" (index % 4) } {
                        div.cluster-head { p.name { (faultline_texts::name(&design.name)) } p { (design.summary) } }
                        (tables::render(&DesignModel::of(&self.scenario, *index), shows_plans))
                        (self.picture(number, (width, height)))
                    }
                }
            }
        }
    }

    /// Draws one of the shown designs, and returns it with the size that it needs.
    pub fn scene(&self, number: usize, size: (f32, f32)) -> (Node, (f32, f32)) {
        let (index, frame) = &self.shown[number];
        let (cluster, key) =
            (&self.layout.clusters[*index], &self.keys.get(*index).cloned().unwrap_or_default());
        let cards = Cards::with_focus(&self.layout, cluster, false, size, &run_state::focus(key, &[], &[]));
        let scene = Scene { cards: &cards, cluster, frame, key, cuts: &[], numbers: &[] }.draw();
        (scene, (cards.size.0.ceil(), cards.size.1.ceil()))
    }

    /// Draws one of the shown designs twice, because text in a picture keeps its size: the style sheet picks the wide or the narrow one.
    pub fn picture(&self, number: usize, wide: (f32, f32)) -> Html {
        let name = faultline_texts::name(&self.layout.clusters[self.shown[number].0].name);
        let draw = |class: &str, size: (f32, f32)| {
            let (scene, (width, height)) = self.scene(number, size);
            html! {
                svg class=(class) role="img" aria-label=(text!("picture.title", cluster = name)) width=(width) height=(height)
                    viewBox={ "0 0 " (width) " " (height) } { (render(scene)) }
            }
        };
        html! { div.picture.still.uncut { (draw("for-wide", wide)) (draw("for-narrow", NARROW)) } }
    }
}
