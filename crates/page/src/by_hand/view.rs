//! The by-hand layout: pictures beside the panel, with *Back*, *Next* and the scene's narration below.

use super::logs::logs;
use super::picture::{hue, picture};
use super::room::Arrangement;
use super::{Act, ByHand, Open, Source, steps_of};
use crate::design_tabs::DesignTabs;
use crate::icon::icon;
use faultline_by_hand::playback::{Played, ScriptPosition};
use faultline_scenario::fault::{FaultSpec, Selector};
use faultline_scenario::script::{Action, Lifted, Step};
use faultline_texts::text;
use faultline_words::titles::Titles;
use yew::prelude::*;

impl ByHand {
    pub(super) fn draw(&self, source: &Source) -> Html {
        let figure = if let Source::Figure(props) = source { Some(props) } else { None };
        let waits_for = figure.and_then(|props| props.waits_for.clone());
        let is_still = figure.is_some_and(|props| props.on_still.is_some());
        let open = self.open.as_ref();
        let has_panel = waits_for.is_none() && !is_still && !matches!(source, Source::Followed(_));
        html! {
            <div ref={self.element.clone()} class="hand-around">
                if let (Source::Link(_), Some(open)) = (source, open) { { self.tools(open) } }
                if self.shows_settings { { self.settings() } }
                <figure class={classes!("hand", has_panel.then_some("with-panel"))} aria-busy={self.asked.is_some().to_string()}
                    onkeydown={open.filter(|_| waits_for.is_none()).map(|open| self.keys(open))}>
                    if let Some(open) = open {
                        { self.pictures(open, has_panel, is_still) }
                        if let Some(what) = waits_for { { self.story(open) }<p class="hand-foot" role="status"><b>{ what }</b></p> }
                        else if is_still { { self.story(open) } }
                        else { { self.foot(open) } }
                        if has_panel { { self.panel(open, figure.map(|props| &*props.figure)) } }
                    } else if self.problem.is_none() {
                        <p class="hand-waiting" role="status">{ text!("hand.starting") }</p>
                    }
                    if let Some(problem) = &self.problem { <p class="hand-problem" role="alert">{ problem.clone() }</p> }
                    if let Some(props) = figure {
                        if has_panel && open.is_some() { { self.below_figure(&props.figure) } }
                        <figcaption>
                            if !props.figure.caption.is_empty() { <p>{ props.figure.caption.clone() }</p> }
                            { props.children.clone() }
                            if let Some(open) = open.filter(|_| has_panel) {
                                <a href={format!("./#{}{}", super::BY_HAND, open.playback.link)} target="_blank" rel="noopener">{ text!("figure.open") }</a>
                            }
                        </figcaption>
                    }
                </figure>
                if let (Source::Link(_), Some(scenario)) = (source, self.scenario()) { { crate::presenter::embed_code(&scenario.title) } }
            </div>
        }
    }

    fn pictures(&self, open: &Open, can_aim: bool, is_still: bool) -> Html {
        let designs = &open.playback.designs;
        let aim = can_aim.then(|| self.send.reform(Act::Aim));
        let expire = can_aim.then(|| {
            self.send.reform(|name: String| {
                let fault = Box::new(FaultSpec::ElectionTimeout { nodes: Selector::node(&name) });
                Act::Do(Action::Do { fault, for_ms: None })
            })
        });
        let one = |(index, design): (usize, &Played)| {
            html! {
                <div class="hand-design">
                    if designs.len() > 1 { <p class="name">{ faultline_texts::name(&design.name).to_string() }</p> }
                    <div class="hand-scroll" tabindex={(!open.fitted[index].fits).then_some("0")}>
                        { picture(design, &open.fitted[index], design.scene_at(open.place), aim.as_ref(), &self.target) }
                    </div>
                    { logs(&design.scenes[design.scene_at(open.place)].groups, expire.as_ref()) }
                </div>
            }
        };
        // A printed figure cannot have tabs.
        let arrangement = if is_still && open.arrangement == Arrangement::Tabs {
            Arrangement::Above
        } else {
            open.arrangement
        };
        html! {
            <div class={classes!("hand-pictures", arrangement.class())}>
                if arrangement == Arrangement::Tabs { <DesignTabs names={Vec::from_iter(designs.iter().map(|design| faultline_texts::name(&design.name).to_string()))} /> }
                <div class="hand-designs">{ for designs.iter().enumerate().map(one) }</div>
            </div>
        }
    }

    /// Returns the handler that steps through the playback with the arrow keys, unless a field has the focus.
    fn keys(&self, open: &Open) -> Callback<KeyboardEvent> {
        let (send, (back, next)) = (self.send.clone(), neighbours(open));
        Callback::from(move |event: KeyboardEvent| {
            let place = match event.key().as_str() {
                _ if crate::keys::is_within(&event, "input,select,textarea,.hand-rows") => return,
                "ArrowLeft" => back,
                "ArrowRight" => next,
                _ => return,
            };
            event.prevent_default();
            event.stop_propagation();
            place.into_iter().for_each(|place| send.emit(Act::Go(place)));
        })
    }

    fn foot(&self, open: &Open) -> Html {
        let (back, next) = neighbours(open);
        // Use `aria-disabled`, since a disabled button would lose the focus.
        let go = |to: Option<ScriptPosition>| {
            self.send.reform({
                let place = open.place;
                move |_: MouseEvent| Act::Go(to.unwrap_or(place))
            })
        };
        let off = |to: Option<ScriptPosition>| to.is_none().then_some("true");
        let number = open.places.partition_point(|place| *place <= open.place);
        let (playback, is_several) = (&open.playback, open.playback.designs.len() > 1);
        let caption = playback.caption_at(open.place).filter(|_| self.design.changed == 0);
        let sentence = |design: &Played| {
            let scene = &design.scenes[design.scene_at(open.place)];
            html! {
                <p class={classes!((caption.is_some() || scene.place != open.place).then_some("quiet"))}>
                    if is_several { <span class="quiet">{ format!("{}: ", faultline_texts::name(&design.name)) }</span> }
                    { coloured(&scene.sentence, design) }
                </p>
            }
        };
        let is_over = playback.is_over(open.place);
        let findings = |design: &Played| {
            let name =
                if is_several { format!("{}: ", faultline_texts::name(&design.name)) } else { String::new() };
            let finding = |finding: &String| html! { <p class="hand-finding">{ name.clone() }{ coloured(finding, design) }</p> };
            design.findings.iter().map(finding).collect::<Html>()
        };
        html! {
            <div class="hand-foot">
                <div class="hand-steps" role="group" aria-label={text!("hand.steps")}>
                    <button data-key="back" aria-disabled={off(back)} onclick={go(back)}>{ text!("hand.back") }</button>
                    <button ref={self.next_button.clone()} class="primary" data-key="next" aria-disabled={off(next)} onclick={go(next)}>{ text!("hand.next") }</button>
                    <button class="plain" aria-disabled={off(next)} aria-label={text!("hand.finish")} title={text!("hand.finish")}
                        onclick={go(next.map(|_| playback.end_of_step(open.place)))}>{ icon("end") }</button>
                    <span class="quiet">{ text!("hand.place", number, all = open.places.len()) }</span>
                </div>
                <div class="hand-said" role="status">
                    if let Some(caption) = caption { <p>{ captioned(caption, &playback.designs[0]) }</p> }
                    { for playback.designs.iter().map(sentence) }
                    if is_over && playback.designs.iter().any(|design| design.has_open_request(open.place)) { <p><b>{ text!("hand.your-turn") }</b></p> }
                    else if is_over { { for playback.designs.iter().map(findings) } }
                    if self.is_settling && self.problem.is_none() { <p class="hint">{ text!("hand.settling") }</p> }
                    if next.is_none() && playback.designs.iter().any(|design| design.is_cut_short) { <p>{ text!("hand.cut-short") }</p> }
                </div>
            </div>
        }
    }

    /// Renders the script as a static list. Steps not yet sent omit their captions, which would give away a
    /// prediction.
    fn story(&self, open: &Open) -> Html {
        let steps = open.scenario.as_deref().map_or(&[][..], steps_of);
        let titles = titles(open);
        let line = |(index, step): (usize, &Step)| {
            let words = if index < open.place.steps_sent && !step.say.is_empty() {
                captioned(&step.say, open.playback.designs.first()?)
            } else if step.action != Action::Nothing {
                described(&step.action, &titles)
            } else {
                return None;
            };
            Some(html! { <li>{ words }</li> })
        };
        let lines: Vec<Html> = steps.iter().enumerate().filter_map(line).collect();
        html! { if !lines.is_empty() { <ol class="hand-story">{ for lines }</ol> } }
    }
}

/// Renders a step without a caption. Requests and steps on messages keep the English syntax in which they are
/// typed.
fn described(action: &Action, titles: &Titles) -> Html {
    let words = match action {
        Action::Ask { client, node: Some(node) } => text!("hand.story.asks", client, node),
        Action::Ask { client, node: None } => text!("hand.story.asks-any", client),
        Action::Wait { ms } => text!("hand.story.wait", ms),
        Action::Lift(Lifted::All) => text!("hand.story.lift-all").to_string(),
        Action::Lift(Lifted::Step(step)) => text!("hand.story.lift", step),
        Action::Do { .. } => action.describe(),
        _ => return html! { <span lang="en">{ titles.put_into(&action.describe()) }</span> },
    };
    Html::from(titles.put_into(&words))
}

/// Returns the display names that the pictures use for nodes and clients.
pub(super) fn titles(open: &Open) -> Titles {
    let targets = open.playback.designs.iter().rev().flat_map(|design| &design.targets);
    let clients = open
        .playback
        .designs
        .iter()
        .flat_map(|design| &design.nodes)
        .filter(|node| node.hue.is_some() && node.name.parse::<u32>().is_err());
    let names = targets
        .map(|target| (&target.name, &target.title))
        .chain(clients.map(|client| (&client.name, &client.title)));
    Titles::from_iter(names.map(|(name, title)| (name.clone(), title.clone())))
}

fn neighbours(open: &Open) -> (Option<ScriptPosition>, Option<ScriptPosition>) {
    let mut places = open.places.iter().copied();
    (places.clone().rfind(|place| *place < open.place), places.find(|place| *place > open.place))
}

/// Renders a caption, with client names and text between `**` in bold.
fn captioned(caption: &str, design: &Played) -> Html {
    let marked = |(index, piece): (usize, &str)| {
        if index % 2 == 1 { piece.to_string() } else { with_names(piece, design) }
    };
    let pieces: Vec<String> = caption.split("**").enumerate().map(marked).collect();
    coloured(&pieces.join("**"), design)
}

/// Wraps each client name in a caption in `**`.
fn with_names(caption: &str, design: &Played) -> String {
    let is_client = |word: &str| {
        design.nodes.iter().any(|node| node.hue.is_some() && node.title == word && word.len() > 1)
    };
    let marked = |piece: &str| {
        let word = piece.trim_end_matches(|sign: char| !sign.is_alphanumeric());
        if is_client(word) { format!("**{word}**{}", &piece[word.len()..]) } else { piece.to_string() }
    };
    caption.split_inclusive(|sign: char| !sign.is_alphanumeric()).map(marked).collect()
}

/// Renders text between `**` in bold, and client names in their colours.
fn coloured(sentence: &str, design: &Played) -> Html {
    let piece = |(index, piece): (usize, &str)| {
        let client = design.nodes.iter().find(|node| node.title == piece).and_then(|node| node.hue);
        if index % 2 == 1 {
            html! { <b class={client.map(|own| hue(Some(own)))}>{ piece.to_string() }</b> }
        } else {
            html! { piece.to_string() }
        }
    };
    sentence.split("**").enumerate().map(piece).collect()
}
