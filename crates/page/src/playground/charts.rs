//! The time series charts of a run.

use super::term::term;
use crate::app::Message;
use crate::dialog::Dialog;
use crate::number;
use crate::size_watch::SizeWatch;
use crate::theme::Colours;
use crate::view::View;
use faultline_page_state::run::Run;
use faultline_page_state::shared::Shared;
use faultline_report::chart::{self, Chart, ChartCluster, Look, Measure};
use faultline_texts::{separator, text};
use faultline_words::frame::SeriesPoint;
use gloo::timers::callback::Timeout;
use plotters::drawing::IntoDrawingArea;
use plotters_canvas::CanvasBackend;
use std::rc::Rc;
use wasm_bindgen::JsCast;
use web_sys::{CanvasRenderingContext2d, Element, HtmlCanvasElement};
use yew::prelude::*;

/// Number of charts in the playground. The second switches between read and write latency.
const CHARTS: usize = 5;
/// Maximum number of charts: one for each metric that can be charted.
const CHARTS_MAX: usize = Measure::ALL.len();
/// Delay between drawing successive charts, in wall-clock ms. Each chart is drawn in its own task.
const NEXT_MS: u32 = 24;

/// The time series, fault intervals, names and colours that the charts draw.
#[derive(Clone)]
pub struct ChartData {
    pub(super) series: Vec<Vec<SeriesPoint>>,
    pub(super) bucket_ns: u64,
    pub(super) end_ns: u64,
    bands_ns: Vec<(u64, u64)>,
    names: Rc<Vec<String>>,
    pub(super) hues: Rc<Vec<u8>>,
    colours: Rc<Colours>,
    /// Indexes of the clusters omitted from the charts.
    hidden: Rc<Vec<u8>>,
}

impl ChartData {
    /// Returns a copy of the chart data with the current theme's colours.
    pub fn recoloured(&self) -> ChartData {
        ChartData { colours: Rc::new(Colours::read()), ..self.clone() }
    }

    pub fn new(run: &Run, names: &Rc<Vec<String>>, colours: Rc<Colours>, hidden: Rc<Vec<u8>>) -> ChartData {
        let now_ns = run.moment.frontier_ns;
        let begun = run.faults.iter().filter(|fault| fault.begin_ns <= now_ns);
        ChartData {
            series: run.series.clone(),
            bucket_ns: run.layout.bucket_ns,
            end_ns: run.layout.end_ns,
            bands_ns: begun
                .map(|fault| (fault.begin_ns, fault.end_ns.unwrap_or(now_ns).min(now_ns)))
                .collect(),
            names: names.clone(),
            hues: run.hues.clone(),
            colours,
            hidden,
        }
    }

    fn clusters(&self) -> Vec<ChartCluster<'_>> {
        let shown =
            self.series.iter().enumerate().filter(|(index, _)| !self.hidden.contains(&(*index as u8)));
        let clusters = shown.map(|(index, points)| ChartCluster {
            label: self.names.get(index).map_or("", String::as_str),
            hue: self.hues.get(index).map_or(0, |hue| usize::from(*hue)),
            points,
        });
        clusters.collect()
    }
}

/// The dialog that *All charts* opens.
#[derive(PartialEq)]
pub struct AllCharts {
    pub data: Option<Shared<ChartData>>,
    pub send: Callback<Message>,
}

impl View for AllCharts {
    fn view(&self) -> Html {
        html! {
            <Dialog title={text!("time.all-charts")} class="all-charts" on_close={self.send.reform(|()| Message::ClosePopup)}>
                if let Some(data) = &self.data { <Charts data={data.clone()} send={self.send.clone()} /> }
            </Dialog>
        }
    }
}

#[derive(Properties, PartialEq)]
pub struct Props {
    pub data: Shared<ChartData>,
    /// The names of the charts to show. If empty, the playground's default charts are shown.
    #[prop_or_default]
    pub only: Rc<Vec<String>>,
    /// Receives requests to explain a chart's title. With `None`, titles are plain text.
    #[prop_or_default]
    pub send: Option<Callback<Message>>,
}

pub enum ChartsMessage {
    /// Draws the next chart that is not up to date.
    DrawNext,
    Resized,
    ShowWrites(bool),
}

pub struct Charts {
    canvases: [NodeRef; CHARTS_MAX],
    /// Whether the user chose write latency over read latency. `None` shows writes, unless there are only
    /// reads.
    shows_writes: Option<bool>,
    /// Which charts need redrawing.
    is_due: [bool; CHARTS_MAX],
    timer: Option<Timeout>,
    size_watch: Option<SizeWatch>,
}

impl Component for Charts {
    type Message = ChartsMessage;
    type Properties = Props;

    fn create(_: &Context<Self>) -> Self {
        Charts {
            canvases: Default::default(),
            shows_writes: None,
            is_due: [true; CHARTS_MAX],
            timer: None,
            size_watch: None,
        }
    }

    fn changed(&mut self, context: &Context<Self>, _: &Props) -> bool {
        self.draw_all(context);
        true
    }

    fn rendered(&mut self, context: &Context<Self>, first: bool) {
        if !first {
            return;
        }
        let resized = context.link().callback(|()| ChartsMessage::Resized);
        self.size_watch =
            self.canvases[0].cast::<Element>().and_then(|canvas| SizeWatch::of(&canvas, resized));
    }

    fn update(&mut self, context: &Context<Self>, message: ChartsMessage) -> bool {
        match message {
            ChartsMessage::DrawNext => {
                self.timer = None;
                if let Some(next) = self.is_due.iter().position(|is_due| *is_due) {
                    self.is_due[next] = false;
                    self.draw(context.props(), next);
                }
                self.schedule_draw(context);
                false
            }
            ChartsMessage::Resized => {
                self.draw_all(context);
                false
            }
            ChartsMessage::ShowWrites(shows_writes) => {
                self.shows_writes = Some(shows_writes);
                self.draw_all(context);
                true
            }
        }
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let Props { data, only, send } = context.props();
        let link = context.link();
        let chart = |(number, measure): (usize, Measure)| {
            let title = if number == 1 && only.is_empty() {
                let choice = |writes: bool, measure: Measure, words: &'static str| {
                    html! {
                        <button class="plain" aria-label={measure.title()} aria-pressed={(self.shows_writes(data) == writes).to_string()}
                            onclick={link.callback(move |_| ChartsMessage::ShowWrites(writes))}>{ words }</button>
                    }
                };
                html! {
                    <span class="which">
                        { choice(false, Measure::ReadLatency, text!("charts.read")) }
                        { choice(true, Measure::WriteLatency, text!("charts.write")) }
                        if let Some(send) = send {
                            { term(text!("charts.latency"), describe(measure, data), "percentile", send) }
                        } else {
                            <span>{ text!("charts.latency") }</span>
                        }
                    </span>
                }
            } else {
                match (send, word(measure)) {
                    (Some(send), Some(word)) => term(measure.title(), describe(measure, data), word, send),
                    _ => html! { <span>{ measure.title() }</span> },
                }
            };
            html! {
                <figure key={number} class={measure.name()}>
                    <figcaption>{ title }<small>{ measure.unit() }</small></figcaption>
                    <div class="plot"><canvas ref={self.canvases[number].clone()} role="img" aria-label={describe(measure, data)}></canvas></div>
                </figure>
            }
        };
        html! { <div class="charts">{ for self.measures(context.props()).into_iter().enumerate().map(chart) }</div> }
    }
}

impl Charts {
    fn measures(&self, props: &Props) -> Vec<Measure> {
        if !props.only.is_empty() {
            let is_chosen = |measure: &Measure| props.only.iter().any(|asked| asked == measure.asked_as());
            return Measure::ALL.into_iter().filter(is_chosen).collect();
        }
        let counts = props.data.series.iter().flatten().any(|point| point.log_lag.is_finite());
        (0..CHARTS).map(|number| self.usual(number, counts, &props.data)).collect()
    }

    /// Returns the default metric for the chart at an index. `counts` is whether the run has a counting
    /// service.
    fn usual(&self, number: usize, counts: bool, data: &ChartData) -> Measure {
        match number {
            2 if counts => Measure::Missing,
            3 if counts => Measure::LogLag,
            0 => Measure::Goodput,
            1 if self.shows_writes(data) => Measure::WriteLatency,
            1 => Measure::ReadLatency,
            2 => Measure::StaleReads,
            3 => Measure::Lag,
            _ => Measure::Cost,
        }
    }

    fn shows_writes(&self, data: &ChartData) -> bool {
        let has =
            |measure: Measure| data.series.iter().flatten().any(|point| measure.value(point).is_finite());
        self.shows_writes.unwrap_or_else(|| has(Measure::WriteLatency) || !has(Measure::ReadLatency))
    }

    fn draw_all(&mut self, context: &Context<Self>) {
        self.is_due = [true; CHARTS_MAX];
        self.schedule_draw(context);
    }

    fn schedule_draw(&mut self, context: &Context<Self>) {
        if self.timer.is_none() && self.is_due.contains(&true) {
            let link = context.link().clone();
            self.timer = Some(Timeout::new(NEXT_MS, move || link.send_message(ChartsMessage::DrawNext)));
        }
    }

    fn draw(&self, props: &Props, number: usize) {
        let data = &props.data;
        let (Some(canvas), Some(measure)) =
            (self.canvases[number].cast::<HtmlCanvasElement>(), self.measures(props).get(number).copied())
        else {
            return;
        };
        let (width, height) = (canvas.client_width(), canvas.client_height());
        if width < 60 || height < 30 {
            return;
        }
        // The backend draws whole pixels, so oversample at least twofold for smooth lines.
        let density = web_sys::window().map_or(1.0, |window| window.device_pixel_ratio()).clamp(2.0, 3.0);
        let size = |length: i32| (f64::from(length) * density) as u32;
        if canvas.width() != size(width) || canvas.height() != size(height) {
            canvas.set_width(size(width));
            canvas.set_height(size(height));
        } else if let Some(context) = canvas.get_context("2d").ok().flatten() {
            let context: CanvasRenderingContext2d = context.unchecked_into();
            context.clear_rect(0.0, 0.0, f64::from(size(width)), f64::from(size(height)));
        }
        let Some(backend) = CanvasBackend::with_canvas_object(canvas) else { return };
        let clusters = data.clusters();
        let chart = Chart {
            measure,
            clusters: &clusters,
            bucket_ns: data.bucket_ns,
            end_ns: data.end_ns,
            bands_ns: &data.bands_ns,
        };
        // On failure the canvas stays empty, and its accessible label still gives the values.
        let _ = chart::draw(&backend.into_drawing_area(), &chart, &look(&data.colours, density));
    }
}

fn look(colours: &Colours, density: f64) -> Look {
    Look {
        background: colours.panel,
        lines: colours.clusters,
        words: colours.cluster_words,
        grid: colours.line,
        ink: colours.ink,
        ink_soft: colours.ink_soft,
        band: colours.bad,
        bad: colours.bad,
        font: "system-ui, sans-serif",
        density,
    }
}

/// Returns the glossary term for a charted metric, if there is one.
fn word(measure: Measure) -> Option<&'static str> {
    match measure {
        Measure::Goodput => Some("goodput"),
        Measure::ReadLatency | Measure::WriteLatency => Some("percentile"),
        Measure::StaleReads => Some("stale read"),
        Measure::Lag => Some("replication lag"),
        Measure::LogLag => Some("event log"),
        Measure::Missing | Measure::Cost => None,
    }
}

/// Describes each cluster's latest value of a charted metric in text.
fn describe(measure: Measure, data: &ChartData) -> String {
    let value = |points: &Vec<SeriesPoint>| {
        let last = points.iter().rev().map(|point| measure.value(point)).find(|value| value.is_finite());
        match (last.map(f64::from), measure) {
            (None, _) => text!("charts.none").to_string(),
            (Some(value), Measure::ReadLatency | Measure::WriteLatency | Measure::Lag) => {
                number::milliseconds(value)
            }
            (Some(value), Measure::Cost) => number::dollars(value),
            (Some(value), Measure::LogLag | Measure::Missing) => number::count(value as u64),
            (Some(value), Measure::Goodput) => number::per_second(value),
            (Some(value), Measure::StaleReads) => {
                let lost =
                    text!("measure.lost", writes = number::count(faultline_report::chart::lost_in(points)));
                format!("{} ({lost})", number::per_second(value))
            }
        }
    };
    let clusters = data.series.iter().zip(data.names.iter()).enumerate();
    let shown = clusters.filter(|(index, _)| !data.hidden.contains(&(*index as u8)));
    let words: Vec<String> = shown.map(|(_, (points, name))| format!("{name} {}", value(points))).collect();
    format!("{}: {}", measure.title(), words.join(separator()))
}
