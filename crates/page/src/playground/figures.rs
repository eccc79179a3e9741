//! A cluster's metrics under their technical names, in the same order for every cluster for easy comparison.

use super::questions::Question;
use super::term::term;
use crate::app::{Message, Popup};
use crate::icon::icon;
use crate::number;
use crate::sizing::Mode;
use crate::view::View;
use faultline_texts::{separator, text};
use faultline_words::copy_figures::CopyFigures;
use faultline_words::frame::{DeliveryFigures, Figures, ServiceFigures, TransactionFigures};
use std::rc::Rc;
use yew::prelude::*;

/// The severity of a metric's value.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
enum Tone {
    Plain,
    Watch,
    Bad,
}

/// One displayed metric: its value, label and severity.
struct Metric {
    /// The metric's language-independent name, as used by lessons. See `words_of` in `learn::figure`.
    name: &'static str,
    value: String,
    words: &'static str,
    /// The metric's tooltip text.
    details: String,
    tone: Tone,
    /// The headline result under which the metric is listed.
    question: Question,
    /// A remark after the label, for views in which the label opens no explanation.
    note: Option<String>,
}

impl Metric {
    fn under(self, question: Question) -> Metric {
        Metric { question, ..self }
    }
}

/// The latency from which a metric is shown as a warning, in ms. The next constant is the threshold for
/// "bad".
pub(super) const LATENCY_MS_WATCH: f64 = 50.0;
pub(super) const LATENCY_MS_BAD: f64 = 250.0;
const LAG_MS_WATCH: f64 = 100.0;
const LAG_MS_BAD: f64 = 1_000.0;
/// The number of video views waiting in the log to be counted above which the lag is shown as a warning.
const LOG_LAG_WATCH: u64 = 10_000;
const LOG_LAG_BAD: u64 = 100_000;
/// The share of successful requests below which goodput is shown as a warning.
const GOODPUT_WATCH: f64 = 0.97;
const GOODPUT_BAD: f64 = 0.75;
/// The position in a database's list of metrics at which the count of rejected requests is inserted.
const AFTER_FAILED: usize = 5;

#[derive(PartialEq)]
pub struct FigureRow {
    pub cluster: u8,
    pub figures: Rc<Figures>,
    /// The names of the metrics to show. If empty, all are shown.
    pub only: Rc<Vec<String>>,
    /// The headline result, such as latency or cost, whose detailed metrics to show. If set, labels open
    /// explanations and the cost links to the bill.
    pub question: Option<Question>,
    pub send: Callback<Message>,
}

impl View for FigureRow {
    fn view(&self) -> Html {
        let is_shown =
            |figure: &Metric| self.only.is_empty() || self.only.iter().any(|name| name == figure.name);
        let is_asked = |figure: &Metric| self.question.is_none_or(|question| question == figure.question);
        let figures = figures(&self.figures).into_iter().filter(is_shown).filter(is_asked);
        let cluster = self.cluster;
        html! {
            <>
                <dl class="figures">{ for figures.map(|figure| self.show(figure)) }</dl>
                if self.question == Some(Question::Cost) {
                    <button aria-haspopup="dialog" onclick={self.send.reform(move |_| Message::OpenPopup(Popup::Bill(cluster), None))}>{ text!("cluster.bill") }</button>
                    <button title={text!("cluster.right-size-about")} onclick={self.send.reform(move |_| Message::RightSize(cluster, Mode::Search))}>{ text!("cluster.right-size") }</button>
                } else if let Some(question) = self.question {
                    <button aria-haspopup="dialog" onclick={self.send.reform(move |_| Message::OpenPopup(Popup::Trace(cluster, question), None))}>{ text!("trace.open") }</button>
                }
            </>
        }
    }
}

impl FigureRow {
    fn show(&self, figure: Metric) -> Html {
        let (class, sign, words) = match figure.tone {
            Tone::Plain => ("plain", None, ""),
            Tone::Watch => ("watch", Some("warning"), text!("cluster.watch")),
            Tone::Bad => ("bad", Some("bad"), text!("cluster.bad")),
        };
        html! {
            <div class={class} title={figure.details.clone()}>
                <dt>
                    if self.question.is_some() {
                        { term(figure.words, figure.details.clone(), figure.name, &self.send) }
                    } else {
                        { figure.words }
                        if let Some(note) = &figure.note { { " " }{ note.clone() } }
                    }
                </dt>
                <dd>
                    if !words.is_empty() { <span class="hidden">{ words }</span> }
                    { figure.value }
                    { for sign.map(icon) }
                </dd>
            </div>
        }
    }
}

fn figures(figures: &Figures) -> Vec<Metric> {
    let broken = figures.unanswered();
    let broken_share = broken as f64 / figures.invoked.max(1) as f64;
    let failures = figures.causes.iter().filter(|(cause, _)| !faultline_measure::cause::is_rejection(cause));
    let causes: Vec<String> =
        failures.map(|(cause, count)| format!("{cause}: {}", number::count(*count))).collect();
    let failed = figure(
        "failed / unknown",
        text!("cluster.failed"),
        format!("{} / {}", number::count(figures.failed - figures.rejected), number::count(figures.unknown)),
        if causes.is_empty() { text!("cluster.failed-about").to_string() } else { causes.join(separator()) },
        tone(broken > 0, broken_share > 0.01),
    )
    .under(Question::Answers);
    // The story does not count these requests as failures.
    let note =
        (figures.cut_short > 0).then(|| text!("cluster.cut-short", count = number::count(figures.cut_short)));
    let failed = Metric { note, ..failed };
    let an_hour = number::dollars(figures.usd_per_hour);
    let cost = figure(
        "a month",
        text!("cluster.month"),
        number::dollars(figures.usd_per_month),
        match figures.usd_per_million_operations {
            None => text!("cluster.month-about", hour = an_hour),
            Some(usd) => text!("cluster.month-about-each", hour = an_hour, million = number::dollars(usd)),
        },
        Tone::Plain,
    )
    .under(Question::Cost);
    match &figures.service {
        Some(service) => {
            let mut all = of_service(figures, service, failed, cost);
            all.extend(of_other_rows(figures));
            all
        }
        None => of_database(figures, failed, cost),
    }
}

fn of_database(figures: &Figures, failed: Metric, cost: Metric) -> Vec<Metric> {
    // A rejected request counts as answered.
    let rejected_share = figures.rejected as f64 / figures.invoked.max(1) as f64;
    let share = figures.goodput_per_second / figures.throughput_per_second.max(1e-9) + rejected_share;
    let rejected = (figures.rejected > 0).then(|| {
        let about = text!("cluster.rejected-about").to_string();
        figure("rejected", text!("cluster.rejected"), number::count(figures.rejected), about, Tone::Plain)
            .under(Question::Answers)
    });
    let asked = figures.throughput_per_second > 0.0;
    let mut all = vec![
        figure(
            "goodput",
            text!("cluster.goodput"),
            number::per_second(figures.goodput_per_second),
            text!("cluster.goodput-about", asked = number::per_second(figures.throughput_per_second)),
            tone(asked && share < GOODPUT_WATCH, asked && share < GOODPUT_BAD),
        )
        .under(Question::Answers),
        latency("read p99", text!("cluster.read"), figures.read_latency_ms_p99, figures.read_latency_ms_p50),
        latency(
            "write p99",
            text!("cluster.write"),
            figures.write_latency_ms_p99,
            figures.write_latency_ms_p50,
        ),
        none_is_right(
            "stale reads",
            text!("cluster.stale"),
            figures.stale_reads,
            text!("cluster.stale-about"),
        ),
        failed,
        none_is_right(
            "lost writes",
            text!("cluster.lost"),
            figures.lost_acknowledged_writes,
            text!("cluster.lost-about"),
        ),
        match figures.visible_at {
            Some((ms, share)) => figure(
                "visible after",
                text!("cluster.visible"),
                figures.visible_after_ms.map_or("–".to_string(), number::milliseconds),
                text!("cluster.visible-about", ms, percent = format!("{:.1}", share * 100.0)),
                Tone::Plain,
            ),
            None => figure(
                "lag",
                text!("cluster.lag"),
                figures.replication_lag_ms.map_or("–".to_string(), number::milliseconds),
                text!("cluster.lag-about").to_string(),
                figures
                    .replication_lag_ms
                    .map_or(Tone::Plain, |lag| tone(lag >= LAG_MS_WATCH, lag >= LAG_MS_BAD)),
            ),
        },
        cost,
    ];
    all.splice(
        AFTER_FAILED..AFTER_FAILED,
        rejected
            .into_iter()
            .chain(figures.transactions.into_iter().flat_map(of_transactions))
            .chain(figures.copies.into_iter().flat_map(of_copies))
            .chain(figures.delivery.into_iter().flat_map(of_delivery)),
    );
    all
}

/// Returns the metrics for stale reads and lost writes of ordinary rows, in a design that also counts events.
fn of_other_rows(figures: &Figures) -> impl Iterator<Item = Metric> {
    let counts = [
        ("stale reads", text!("cluster.stale"), figures.stale_reads, text!("cluster.stale-about")),
        (
            "lost writes",
            text!("cluster.lost"),
            figures.views.as_ref().map_or(0, |views| views.lost_rows),
            text!("cluster.lost-about"),
        ),
    ];
    let found = counts.into_iter().filter(|(_, _, count, _)| *count > 0);
    let copies = figures.copies.filter(|copies| copies.wrong().is_some()).into_iter().flat_map(of_copies);
    found.map(|(key, label, count, about)| none_is_right(key, label, count, about)).chain(copies)
}

fn of_copies(of: CopyFigures) -> Vec<Metric> {
    let mut all = vec![
        none_is_right(
            "missing in copies",
            text!("cluster.copies-missing"),
            of.missing,
            text!("cluster.copies-missing-about"),
        ),
        figure(
            "copy delay",
            text!("cluster.copy-delay"),
            of.age_ms_p99.map_or("–".to_string(), number::milliseconds),
            text!("cluster.copy-delay-about", count = number::count(of.waiting)),
            Tone::Plain,
        ),
    ];
    if of.effects_twice > 0 {
        all.push(none_is_right(
            "effects twice",
            text!("cluster.effects-twice"),
            of.repeated,
            text!("copies.twice.remedy"),
        ));
    }
    if of.orphaned > 0 {
        all.push(none_is_right(
            "orphaned",
            text!("cluster.orphaned"),
            of.orphaned,
            text!("copies.orphaned.remedy"),
        ));
    }
    if of.conflicts > 0 {
        all.push(none_is_right(
            "conflicts",
            text!("cluster.conflicts"),
            of.conflicts,
            text!("copies.conflicts.remedy"),
        ));
    }
    all
}

fn of_delivery(of: DeliveryFigures) -> Vec<Metric> {
    let time = |ms: Option<f64>| ms.map_or("–".to_string(), number::milliseconds);
    let (users, simulated) = (number::count(of.connections), number::count(of.simulated_connections));
    vec![
        figure(
            "delivery p99",
            text!("cluster.delivery"),
            time(of.delay_ms.p99),
            text!("cluster.delivery-about", median = time(of.delay_ms.p50)),
            Tone::Plain,
        )
        .under(Question::Fast),
        figure(
            "disconnected",
            text!("cluster.disconnected"),
            number::count(of.disconnected),
            text!("cluster.disconnected-about", users, simulated),
            tone(of.disconnected > 0, 10 * of.disconnected > of.connections),
        )
        .under(Question::Answers),
        none_is_right("undelivered", text!("cluster.undelivered"), of.lost, text!("delivery.lost.remedy")),
        none_is_right(
            "delivered twice",
            text!("cluster.delivered-twice"),
            of.twice,
            text!("delivery.twice.remedy"),
        ),
        none_is_right(
            "out of order",
            text!("cluster.out-of-order"),
            of.out_of_order,
            text!("delivery.reordered.remedy"),
        ),
    ]
}

fn of_transactions(of: TransactionFigures) -> Vec<Metric> {
    let [committed, deadlocks, retries] = [of.committed, of.deadlocks, of.retries].map(number::count);
    let mut all = vec![
        figure(
            "aborted",
            text!("cluster.aborted"),
            number::count(of.aborted),
            text!("cluster.aborted-about", committed, deadlocks, retries),
            Tone::Plain,
        )
        .under(Question::Answers),
        figure(
            "lock waits",
            text!("cluster.lock-waits"),
            number::count(of.lock_waits),
            text!(
                "cluster.lock-waits-about",
                mean = number::milliseconds(of.lock_wait_ms_mean.unwrap_or(f64::NAN))
            ),
            Tone::Plain,
        )
        .under(Question::Fast),
        none_is_right(
            "in an anomaly",
            text!("cluster.anomalies"),
            of.anomalies,
            text!("cluster.anomalies-about"),
        ),
        none_is_right(
            "done twice",
            text!("cluster.repeated"),
            of.repeated_effects,
            text!("cluster.repeated-about"),
        ),
    ];
    all.extend(of.total_change.map(|change| {
        let value = if change == 0 { "0".to_string() } else { format!("{change:+}") };
        figure(
            "total",
            text!("cluster.total"),
            value,
            text!("cluster.total-about").to_string(),
            tone(change != 0, change != 0),
        )
    }));
    all
}

/// Returns a counting service's metrics since the start of the run, comparing the video views acknowledged
/// with those counted.
fn of_service(figures: &Figures, service: &ServiceFigures, failed: Metric, cost: Metric) -> Vec<Metric> {
    let shown = service.shown_after_ms;
    vec![
        figure(
            "views taken",
            text!("cluster.taken"),
            number::count(service.views_taken),
            text!(
                "cluster.taken-about",
                counted = number::count(service.views_counted),
                asked = number::count(figures.invoked)
            ),
            Tone::Plain,
        )
        .under(Question::Answers),
        figure(
            "not counted",
            text!("cluster.not-counted"),
            number::count(service.views_missing),
            text!("cluster.not-counted-about").to_string(),
            Tone::Plain,
        ),
        figure(
            "in the log",
            text!("cluster.in-log"),
            number::count(service.log_lag),
            text!("cluster.in-log-about").to_string(),
            tone(service.log_lag > LOG_LAG_WATCH, service.log_lag > LOG_LAG_BAD),
        )
        .under(Question::Fast),
        figure(
            "readable p99",
            text!("cluster.readable"),
            shown.map_or("–".to_string(), |(_, p99)| number::milliseconds(p99)),
            text!(
                "cluster.readable-about",
                median = shown.map_or("–".to_string(), |(p50, _)| number::milliseconds(p50))
            ),
            Tone::Plain,
        )
        .under(Question::Fast),
        failed,
        none_is_right(
            "counted twice",
            text!("cluster.twice"),
            service.views_counted_twice,
            text!("cluster.twice-about"),
        ),
        figure(
            "dead letters",
            text!("cluster.dead"),
            number::count(service.dead_letters),
            text!("cluster.dead-about").to_string(),
            tone(service.dead_letters > 0, false),
        ),
        cost,
    ]
}

/// Creates a metric of correctness. [`Metric::under`] lists it elsewhere.
fn figure(name: &'static str, words: &'static str, value: String, details: String, tone: Tone) -> Metric {
    Metric { name, value, words, details, tone, question: Question::Right, note: None }
}

fn none_is_right(name: &'static str, words: &'static str, count: u64, details: &str) -> Metric {
    figure(name, words, number::count(count), details.to_string(), tone(count > 0, count > 0))
}

fn latency(name: &'static str, words: &'static str, p99_ms: f64, p50_ms: f64) -> Metric {
    // A latency of 0 means that nothing was answered.
    let [p99_ms, p50_ms] = [p99_ms, p50_ms].map(|ms| if ms > 0.0 { ms } else { f64::NAN });
    figure(
        name,
        words,
        number::milliseconds(p99_ms),
        text!("cluster.latency-about", median = number::milliseconds(p50_ms)),
        tone(p99_ms >= LATENCY_MS_WATCH, p99_ms >= LATENCY_MS_BAD),
    )
    .under(Question::Fast)
}

fn tone(is_worth_watching: bool, is_bad: bool) -> Tone {
    match (is_worth_watching, is_bad) {
        (_, true) => Tone::Bad,
        (true, false) => Tone::Watch,
        (false, false) => Tone::Plain,
    }
}
