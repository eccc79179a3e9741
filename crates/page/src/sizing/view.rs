//! Renders the right-sizing page: the form, the progress, and the results as a plot and a table.

use super::plot::plot;
use super::state::{Act, Form, RUNS_MAX, Snapshot, limits};
use super::work::Row;
use super::{Mode, year};
use crate::number::{count, dollars, milliseconds};
use crate::number_field::NumberField;
use crate::view::View;
use faultline_page_state::shared::Shared;
use faultline_quantity::typed::{Field, Typed};
use faultline_texts::text;
use web_sys::HtmlInputElement;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct SizingPage {
    pub now: Shared<Snapshot>,
    pub send: Callback<Act>,
}

impl View for SizingPage {
    fn view(&self) -> Html {
        let (now, is_year) = (&self.now, self.now.form.mode == Mode::Year);
        html! {
            <main class="gallery sizing">
                <div class="gallery-head">
                    <h1>{ if is_year { text!("year.heading", scenario = now.title) } else { text!("sizing.title", scenario = now.title) } }</h1>
                    <p>{ if is_year { text!("year.about") } else { text!("sizing.about") } }</p>
                    <p><a href={if now.back.is_empty() { "#".to_string() } else { now.back.clone() }}>{ text!("sizing.back") }</a></p>
                </div>
                <div class="sizing-parts">
                    { self.form() }
                    <section class="found" aria-label={text!("sizing.found")}>
                        if is_year { { year::summary(&now.forecast, now.is_running) } } else { { self.found() } }
                    </section>
                </div>
                if is_year {
                    { year::table(&now.forecast) }
                } else {
                    if !now.rows.is_empty() { { table(&now.rows) } }
                    if let Some(range) = &now.range { <p>{ text!("sizing.range", range) }</p> }
                }
            </main>
        }
    }
}

impl SizingPage {
    fn found(&self) -> Html {
        let now = &self.now;
        html! {
            <>
                if now.is_running || now.done > 0 {
                    <label class="progress">
                        <progress max={now.runs.to_string()} value={now.done.to_string()} />
                        <span>{ text!("sizing.done", done = count(now.done as u64), runs = count(now.runs as u64)) }</span>
                    </label>
                }
                <p role="status">{ now.status.clone() }</p>
                if !now.rows.is_empty() {
                    { plot(&now.rows) }
                    <p class="legend">{ text!("sizing.legend") }</p>
                }
            </>
        }
    }

    fn form(&self) -> Html {
        let now = &self.now;
        let form = &now.form;
        let act = |act: fn(String) -> Act| {
            self.send
                .reform(move |event: Event| act(event.target_unchecked_into::<HtmlInputElement>().value()))
        };
        let cluster = self.send.reform(|event: Event| {
            let value = event.target_unchecked_into::<HtmlInputElement>().value();
            Act::Cluster(js_sys::parse_float(&value) as u8)
        });
        let option = |(number, name): (usize, &String)| {
            html! { <option value={number.to_string()} selected={number == usize::from(form.cluster)}>{ faultline_texts::name(name).to_string() }</option> }
        };
        let (start, cancel) = (self.send.reform(|_| Act::Start), self.send.reform(|_| Act::Cancel));
        html! {
            <section class="asked" aria-label={text!("sizing.asked")}>
                <fieldset disabled={now.is_running}>
                    <div class="which" role="group" aria-label={text!("sizing.which")}>
                        { self.mode(Mode::Search, text!("sizing.search")) }{ self.mode(Mode::Sweep, text!("sizing.sweep")) }{ self.mode(Mode::Year, text!("year.title")) }
                    </div>
                    <label class="field"><span>{ text!("sizing.cluster") }</span><select onchange={cluster}>{ for now.clusters.iter().enumerate().map(option) }</select></label>
                    if form.mode != Mode::Year { { for (0..now.limits_shown()).map(|place| self.limit(form, place)) } }
                    if form.mode == Mode::Sweep {
                        <label class="field"><span>{ text!("sizing.values") }</span>
                            <textarea rows="4" spellcheck="false" onchange={act(Act::Vary)} value={form.vary.clone()} /></label>
                        <label class="field one"><span>{ text!("sizing.seeds") }</span>
                            <span class="control"><input type="text" value={form.seeds.clone()} onchange={act(Act::Seeds)} /></span></label>
                    } else if form.mode == Mode::Search {
                        { number("runs".to_string(), text!("sizing.runs"), "", (1.0, RUNS_MAX), &form.runs, self.send.reform(Act::Runs)) }
                    }
                </fieldset>
                if let Some(refusal) = &now.refusal { <p class="refusal" role="alert">{ refusal.clone() }</p> }
                <div class="form-foot">
                    if now.is_running {
                        <button class="primary" onclick={cancel}>{ text!("sizing.cancel") }</button>
                    } else {
                        <button class="primary" onclick={start}>{ text!("sizing.start") }</button>
                    }
                </div>
            </section>
        }
    }

    fn mode(&self, mode: Mode, words: &'static str) -> Html {
        let pressed = (self.now.form.mode == mode).to_string();
        let onclick = self.send.reform(move |_| Act::Mode(mode));
        html! { <button class="plain" aria-pressed={pressed} {onclick}>{ words }</button> }
    }

    fn limit(&self, form: &Form, place: usize) -> Html {
        let (label, unit) = limits()[place];
        let most = if unit == "%" { 100.0 } else { f64::INFINITY };
        let on_typed = self.send.reform(move |typed| Act::Limit(place, typed));
        number(format!("limit-{place}"), label, unit, (0.0, most), &form.limits[place], on_typed)
    }
}

fn number(
    id: String,
    label: &'static str,
    unit: &'static str,
    (least, most): (f64, f64),
    value: &Typed,
    on_typed: Callback<Typed>,
) -> Html {
    // A field without a unit is a count.
    let field = Field::called(unit).whole(unit.is_empty()).within(least, most);
    html! {
        <div class="field one" key={id.clone()}>
            <label for={id.clone()}>{ label }</label>
            <NumberField {id} {field} value={value.clone()} {on_typed} {unit} step={1.0} />
        </div>
    }
}

fn table(rows: &[Row]) -> Html {
    let mut head = vec![
        text!("sizing.month"),
        text!("design.title"),
        text!("sizing.read"),
        text!("sizing.write"),
        text!("sizing.succeed"),
        text!("sizing.stale"),
        text!("sizing.lost"),
    ];
    if rows.iter().any(|row| row.measured.views.is_some()) {
        head.extend([text!("sizing.readable"), text!("sizing.missing"), text!("sizing.twice")]);
    }
    head.push(text!("sizing.target"));
    html! {
        <div class="sizing-table">
            if faultline_texts::language() != "en" { <p class="hint">{ text!("sizing.in-english") }</p> }
            <table>
                <caption class="hidden">{ text!("sizing.rows") }</caption>
                <thead><tr>{ for head.iter().map(|words| html! { <th scope="col">{ *words }</th> }) }</tr></thead>
                <tbody>{ for rows.iter().map(row) }</tbody>
            </table>
        </div>
    }
}

fn row(row: &Row) -> Html {
    let measured = &row.measured;
    let ms = |ms: Option<f64>| milliseconds(ms.unwrap_or(f64::NAN));
    let percent =
        |share: Option<f64>| share.map_or("–".to_string(), |share| format!("{:.3} %", share * 100.0));
    let target = match (row.is_best, row.misses.is_empty(), row.is_open) {
        (true, ..) => text!("sizing.is-best").to_string(),
        (_, true, true) => text!("sizing.kept-once").to_string(),
        (_, true, false) => text!("sizing.kept").to_string(),
        (_, false, _) => text!("sizing.not-kept", limits = row.misses),
    };
    let mut cells = vec![
        ms(measured.read_ms_p99),
        ms(measured.write_ms_p99),
        percent(measured.success_share),
        percent(measured.stale_share),
        count(measured.lost_writes),
    ];
    if let Some(views) = measured.views {
        cells.extend([ms(views.shown_ms_p99), count(views.overdue), count(views.counted_twice)]);
    }
    cells.push(target);
    let class = classes!(row.is_best.then_some("best"), row.is_on_frontier.then_some("on-frontier"));
    html! {
        <tr {class} data-trace={format!("{:016x}", measured.trace_hash)}>
            <td>{ dollars(measured.usd_per_month) }</td>
            <td lang="en">
                if let Some(link) = &row.link { <a href={format!("#{link}")}>{ row.words.clone() }</a> } else { { row.words.clone() } }
            </td>
            { for cells.into_iter().map(|words| html! { <td>{ words }</td> }) }
        </tr>
    }
}
