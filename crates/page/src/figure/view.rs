//! Renders a live figure: its views, then its controls, then its caption.

use super::{FigureMessage, Props, WithTraffic};
use crate::app::Message;
use crate::design::{Change, Design, SettingRows};
use crate::design_tabs::DesignTabs;
use crate::faults::Kind;
use crate::icon::icon;
use crate::later::later;
use crate::learn::measured;
use crate::number;
use crate::picture::{Picture, Viewport};
use crate::playground::{Announcer, Charts, FigureRow, Speed, Story, Timeline, marks, reached};
use crate::rows::{RowsPanel, Use};
use crate::tables::FigureTables;
use crate::view::{View, draw};
use faultline_driver::protocol::ToWorker;
use faultline_learn::figure::{Control, Measured, Part};
use faultline_learn::notation::Notation;
use faultline_page_state::run::{ClusterNow, Run};
use faultline_page_state::shared::Shared;
use faultline_sweep::path::{resolve, written};
use faultline_texts::text;
use faultline_words::frame::ClusterLayout;
use std::collections::VecDeque;
use std::rc::Rc;
use yew::prelude::*;

impl WithTraffic {
    pub(super) fn draw(&self, props: &Props) -> Html {
        let run = self.player.run.as_ref();
        // Charts and narration would push the controls too far from the picture.
        let is_long = self.shows(props, Part::Picture)
            && (self.shows(props, Part::Charts) || self.shows(props, Part::Story));
        html! {
            <figure ref={self.element.clone()} class="live">
                if let Some(run) = run { { self.clusters(props, run) } }
                else if !props.is_in_task { <div class="live-waiting"></div> }
                if let Some(run) = run.filter(|_| !is_long) { { self.course(props, run) } }
                if run.is_some() { { self.measures(props) } }
                if let Some(problem) = &self.problem { <p class="live-problem" role="alert">{ problem.clone() }</p> }
                if let Some(run) = run {
                    if let Some(what) = &props.waits_for { <p class="live-waits" role="status">{ what.clone() }</p> }
                    else if props.on_still.is_some() {
                        <p class="still-at">{ text!("print.moment", time = (run.moment.time_ns as f64 / 1e9), end = number::length(run.layout.end_ns), seed = run.layout.seed) }</p>
                    }
                    else { { self.controls(props, run) } }
                    if is_long { { self.course(props, run) } }
                    if props.waits_for.is_none() && props.on_still.is_none() && !props.figure.switches.is_empty() {
                        { draw(Switches { design: self.design.clone(), paths: props.figure.switches.clone(), send: self.change.clone() }) }
                    }
                }
                <figcaption hidden={props.is_in_task}>
                    if !props.figure.caption.is_empty() { <p>{ props.figure.caption.clone() }</p> }
                    { props.children.clone() }
                    if let Some(run) = run.filter(|_| props.on_still.is_none()) { { self.about(props, run) } }
                </figcaption>
            </figure>
        }
    }

    fn shows(&self, props: &Props, part: Part) -> bool {
        // A worksheet has no console, so it prints the picture.
        if props.on_still.is_some() && props.figure.show.contains(&Part::Rows) {
            return part == Part::Picture;
        }
        // A task has room for one picture or for the metrics.
        let is_alone = self.player.names.len() == self.player.hidden.len() + 1;
        let in_task = if is_alone && props.figure.show.contains(&Part::Picture) {
            Part::Picture
        } else {
            Part::Figures
        };
        let in_task = if props.figure.show.contains(&Part::Rows) { Part::Rows } else { in_task };
        props.figure.show.contains(&part) && (!props.is_in_task || part == in_task)
    }

    fn measures(&self, props: &Props) -> Html {
        let measure = |(index, measure): (usize, &Measured)| {
            let value = self.measured.get(index).copied().flatten();
            let value = value
                .map_or_else(|| "–".to_string(), |value| measured(value, &measure.unit, Notation::default()));
            html! { <div><dt>{ measure.label.clone() }</dt><dd>{ value }</dd></div> }
        };
        let measures = &props.figure.measures;
        html! { if !measures.is_empty() { <dl class="measures">{ for measures.iter().enumerate().map(measure) }</dl> } }
    }

    fn clusters(&self, props: &Props, run: &Run) -> Html {
        let shown = |index: &usize| !self.player.hidden.contains(&(*index as u8));
        let shown: Vec<usize> = (0..run.clusters.len()).filter(shown).collect();
        let has_clusters = self.shows(props, Part::Picture) || self.shows(props, Part::Figures);
        html! {
            <>
                if self.shows(props, Part::Picture) && props.on_still.is_none() {
                    <DesignTabs names={Vec::from_iter(shown.iter().map(|index| faultline_texts::name(&run.layout.clusters[*index].name).to_string()))} />
                }
                if has_clusters {
                    <div class="live-clusters">{ for shown.iter().map(|index| self.cluster(props, run, *index)) }</div>
                }
                if let Some(first) = shown.first().filter(|_| self.shows(props, Part::Rows) && props.on_still.is_none()) {
                    { self.rows(props, run, *first as u8) }
                }
            </>
        }
    }

    fn rows(&self, props: &Props, run: &Run, cluster: u8) -> Html {
        let (examples, has_two_clients) = (props.figure.examples.clone(), props.figure.two_clients);
        let used_by = Use::Figure { examples, has_two_clients, is_locked: props.waits_for.is_some() };
        let send = self.ask.reform(|request| match request {
            ToWorker::Rows(..) => Message::Query(request),
            _ => Message::Send(request),
        });
        RowsPanel::of(run, cluster, self.player.rows.clone(), used_by, send).render()
    }

    /// Renders the timeline, the charts and the narration.
    fn course(&self, props: &Props, run: &Run) -> Html {
        let only = Rc::new(props.figure.charts.clone());
        let has_time = props.figure.controls.contains(&Control::Time);
        html! {
            <>
                if has_time || self.shows(props, Part::Charts) {
                    <div class={classes!("time", (!has_time).then_some("without-slider"))}>
                        if has_time {
                            <Timeline moment={run.moment} end_ns={run.layout.end_ns} faults={run.faults.clone()}
                                branches={run.branches.clone()} story={run.story.clone()} marks={run.marks.clone()} send={self.ask.clone()} />
                        }
                        if let Some(data) = self.player.charts.as_ref().filter(|_| self.shows(props, Part::Charts)) {
                            <Charts data={data.clone()} {only} />
                        }
                    </div>
                }
                if self.shows(props, Part::Story) {
                    <div class="live-story">
                        <Story story={self.story(run)} explanations={self.explanations(run)} latest=3 hues={run.hues.clone()} names={self.player.names.clone()} />
                    </div>
                }
                <Announcer story={self.story(run)} />
            </>
        }
    }

    /// Returns the explanations of the clusters that are shown.
    fn explanations(&self, run: &Run) -> Rc<Vec<faultline_words::explanation::Explanation>> {
        let hidden = &self.player.hidden;
        if hidden.is_empty() {
            run.explanations.clone()
        } else {
            Rc::new(run.explanations.iter().filter(|own| !hidden.contains(&own.cluster)).cloned().collect())
        }
    }

    /// Returns the narration, without lines about hidden clusters.
    fn story(&self, run: &Run) -> Rc<VecDeque<faultline_words::frame::Line>> {
        let hidden = &self.player.hidden;
        if hidden.is_empty() {
            return run.story.clone();
        }
        let is_shown = |line: &&faultline_words::frame::Line| {
            !line.cluster.is_some_and(|cluster| hidden.contains(&cluster))
        };
        Rc::new(run.story.iter().filter(is_shown).cloned().collect())
    }

    fn cluster(&self, props: &Props, run: &Run, index: usize) -> Html {
        let (now, cluster) = (&run.clusters[index], index as u8);
        let Some(ClusterLayout { name, summary, .. }) = run.layout.clusters.get(index) else {
            return Html::default();
        };
        let shows_bands = self.player.fast.shows_bands(cluster);
        let meanings = marks(&run.layout.clusters[index], now, shows_bands).map(|mark| mark.words);
        let meanings: Vec<&str> = meanings.collect();
        // The numbers on the picture refer to the explanations of all clusters.
        let has_numbers = self.shows(props, Part::Story) && self.player.hidden.is_empty();
        let now = ClusterNow {
            numbers: if has_numbers { now.numbers.clone() } else { Rc::default() },
            ..now.clone()
        };
        let draws_cuts = props.figure.faults.iter().any(|name| name == Kind::Partition.appearance().name);
        html! {
            <div key={index} class={classes!("cluster", format!("k{}", run.hues[index]))} role="group" aria-label={faultline_texts::name(name).to_string()}>
                <div class="cluster-head"><p class="name">{ faultline_texts::name(name).to_string() }</p><p>{ summary.clone() }</p></div>
                if self.shows(props, Part::Figures) {
                    { draw(FigureRow {
                        cluster, figures: now.figures.clone(), only: Rc::new(props.figure.figures.clone()), question: None,
                        send: self.ask.clone(),
                    }) }
                }
                if self.shows_tables(props, index) { { self.tables(props, run, index) } }
                if self.shows(props, Part::Picture) && !(props.is_in_task && self.shows_tables(props, index)) {
                    <Viewport layout={run.layout.clone()} {cluster}>
                        <Picture {cluster} layout={run.layout.clone()} {now} opens_nodes={false} {draws_cuts}
                            fast={self.player.fast.clone()} send={self.ask.clone()} />
                    </Viewport>
                    <p class="legend">
                        { meanings.join(" · ") }
                    </p>
                }
            </div>
        }
    }

    fn tables(&self, props: &Props, run: &Run, cluster: usize) -> Html {
        let (is_printed, is_locked) = (props.on_still.is_some(), props.waits_for.is_some());
        let scenario = self.design.running.clone();
        let editable = if is_printed || is_locked {
            Vec::new()
        } else {
            props.figure.editable_tables(&scenario, cluster)
        };
        later!(
            tables,
            FigureTables {
                scenario,
                as_opened: self.design.as_opened.clone(),
                cluster,
                editable,
                report: self.report.clone(),
                // A worksheet shows the start of a run whose outcome is to be predicted.
                shows_plans: !(is_locked || is_printed && run.moment.time_ns == 0),
                is_narrow: !is_printed && self.player.names.len() > self.player.hidden.len() + 1,
                change: self.edit_tables.clone(),
            }
        )
    }

    fn controls(&self, props: &Props, run: &Run) -> Html {
        let figure = &props.figure;
        let has = |control: Control| figure.controls.contains(&control);
        let asks = |message: fn() -> Message| self.ask.reform(move |_: MouseEvent| message());
        let small = |sign: &str, words: String, message: fn() -> Message| {
            html! { <button class="plain" aria-label={words.clone()} title={words} onclick={asks(message)}>{ icon(sign) }</button> }
        };
        let moment = &run.moment;
        let (sign, words) = match (moment.is_playing, moment.is_finished) {
            (true, _) => ("pause", text!("figure.pause")),
            (false, true) => ("restart", text!("figure.again")),
            (false, false) => ("play", text!("figure.play")),
        };
        html! {
            <div class="live-controls">
                <div class="transport" role="group" aria-label={text!("figure.controls")}>
                    if has(Control::Play) {
                        <button class="play" data-key="next" onclick={asks(|| Message::PlayOrPause)}>{ icon(sign) }<span>{ words }</span></button>
                        <button class="plain" data-key="back" aria-label={text!("figure.restart")} title={text!("figure.restart")}
                            onclick={asks(|| Message::Send(ToWorker::Restart { seed: None }))}>{ icon("restart") }</button>
                    }
                    if has(Control::Step) { { small("step", text!("figure.step").to_string(), || Message::StepEvent) } }
                    if has(Control::End) && !moment.is_finished {
                        { small("end", text!("figure.end").to_string(), || Message::Send(ToWorker::RunToEnd)) }
                    }
                    if has(Control::Seed) {
                        <button class="chip" onclick={asks(|| Message::NewSeed)}>
                            { icon("dice") }{ text!("figure.seed", seed = run.layout.seed) }
                        </button>
                    }
                </div>
                <p class="clock"><b>{ number::clock(moment.time_ns) }</b><span>{ text!("transport.of", end = number::length(run.layout.end_ns)) }</span></p>
                if has(Control::Speed) {
                    { draw(Speed { asked: self.player.speed(), reached: reached(moment, self.player.speed()), send: self.ask.clone() }) }
                }
                { self.faults(props, run) }
            </div>
        }
    }

    /// Renders a toggle button for each of the figure's faults and actions.
    fn faults(&self, props: &Props, run: &Run) -> Html {
        let disabled = run.moment.is_finished;
        let tile = |sign: &str, words: String, acts: bool, message: Callback<MouseEvent>| {
            html! {
                <button class={classes!("tile", acts.then_some("on"))} aria-pressed={acts.to_string()} {disabled} onclick={message}>
                    { icon(sign) }<span>{ words }</span>
                </button>
            }
        };
        let fault = |kind: Kind| {
            let acts = self.acting(props, run, kind).is_some();
            tile(
                kind.appearance().icon,
                kind.appearance().title.to_string(),
                acts,
                self.send.reform(move |_| FigureMessage::Toggle(kind)),
            )
        };
        let action = |(number, action): (usize, &faultline_learn::figure::Action)| {
            let words = run.label_of(&action.fault);
            let acts = run.faults.iter().any(|fault| fault.active && fault.label == words);
            let sign = Kind::named(action.fault.name()).map_or("bad", |kind| kind.appearance().icon);
            tile(sign, action.label.clone(), acts, self.send.reform(move |_| FigureMessage::Do(number)))
        };
        let kinds = props.figure.faults.iter().filter_map(|name| Kind::named(name));
        if props.figure.faults.is_empty() && props.figure.actions.is_empty() {
            return Html::default();
        }
        html! {
            <div class="tiles" role="group" aria-label={text!("figure.faults")}>
                { for props.figure.actions.iter().enumerate().map(action) }
                { for kinds.map(fault) }
            </div>
        }
    }

    /// Renders the figure's assumptions and a link to the full run in the playground.
    fn about(&self, props: &Props, run: &Run) -> Html {
        let layout = &run.layout;
        let cluster = |cluster: &ClusterLayout| html! { <li>{ format!("{}: {}", faultline_texts::name(&cluster.name), cluster.summary) }</li> };
        let length = number::length(layout.end_ns);
        let run_of = text!("figure.run", title = layout.title, seconds = length, seed = layout.seed);
        let hash = match (&self.link, &props.link) {
            (Some(link), _) => link.clone(),
            (None, Some(link)) => link.to_string(),
            (None, None) => format!("/s/{}", props.figure.scenario),
        };
        html! {
            <div class="live-about">
                <details>
                    <summary>{ text!("figure.assumed") }</summary>
                    <ul>
                        { for layout.clusters.iter().map(cluster) }
                        <li>{ run_of }</li>
                        <li>{ text!("figure.prices", sheet = layout.price_sheet) }</li>
                    </ul>
                </details>
                // Open a new tab, so that an embedding iframe is not replaced.
                <a href={format!("./#{hash}")} target="_blank" rel="noopener">{ text!("figure.open") }</a>
            </div>
        }
    }
}

/// A figure's editable settings. They are a separate view so that new frames do not overwrite typing.
#[derive(PartialEq)]
pub struct Switches {
    pub design: Shared<Design>,
    pub paths: Vec<String>,
    pub send: Callback<Change>,
}

impl View for Switches {
    fn view(&self) -> Html {
        let rows = SettingRows { design: self.design.clone(), send: self.send.clone() };
        let switch = |path: &String| {
            let field = written(&resolve(&self.design.running, path).ok()?);
            self.design.switch_of(&field)
        };
        let switches: Vec<_> = self.paths.iter().filter_map(switch).collect();
        // A switch can clash with a setting that the figure does not offer.
        let is_elsewhere = |place| switches.iter().all(|switch| Some(switch.place) != place);
        let refusal = self.design.refusal.as_ref().filter(|refusal| is_elsewhere(refusal.place));
        html! {
            <div class="live-switches" role="group" aria-label={text!("figure.switches")}>
                { for switches.iter().map(|switch| rows.row(switch)) }
                if let Some(refusal) = refusal { <p class="refusal" role="alert">{ crate::playground::marked(&refusal.named) }</p> }
            </div>
        }
    }
}
