//! Renders experiments: the prediction, the run and its results.

use super::chart::{bar, lines};
use super::state::{Interview, Message};
use super::words::{paragraphs, rich};
use crate::icon::icon;
use faultline_guided::evidence::Evidence;
use faultline_guided::judge::{Judged, judge};
use faultline_guided::question::{Comparison, Expected, Experiment, Figure, Prediction};
use faultline_guided::scorecard::shown;
use faultline_guided::walk::Walk;
use faultline_quantity::typed::Field;
use faultline_report::expression::Expression;
use faultline_texts::text;
use yew::prelude::*;

/// Maximum number of narration lines shown about a run's first failures.
const STORY_SHOWN: usize = 5;

impl Interview {
    pub fn experiment(&self, walk: &Walk, experiment: &Experiment) -> Html {
        let evidence = self.runs.get(&experiment.name);
        let title = format!("run-{}", experiment.name);
        html! {
            <section class="experiment" key={experiment.name.clone()} aria-labelledby={title.clone()}>
                <h2 id={title}>{ experiment.title.clone() }</h2>
                { paragraphs(&experiment.text) }
                { for experiment.predict.iter().map(|one| self.prediction(walk, experiment, one, evidence.map(|run| &**run))) }
                <div class="run-foot">
                    { self.run_button(walk, std::slice::from_ref(experiment), text!("interview.run").to_string()) }
                    if let Some(link) = self.playground(&experiment.name) {
                        <a class="button" href={link}>{ text!("interview.open") }</a>
                    }
                    <span role="status">{ self.progress(experiment) }</span>
                    { self.stop_button(std::slice::from_ref(experiment)) }
                </div>
                { self.trouble(experiment) }
                if let Some(evidence) = evidence { { results_view(experiment, evidence) } }
            </section>
        }
    }

    /// Renders the button that starts runs, enabled once all predictions are made.
    fn run_button(&self, walk: &Walk, experiments: &[Experiment], label: String) -> Html {
        // An experiment that cannot run shows its own error.
        let experiments: Vec<&Experiment> =
            experiments.iter().filter(|one| matches!(self.plans.get(&one.name), Some(Ok(_)))).collect();
        if experiments.is_empty() {
            return Html::default();
        }
        let is_done = experiments.iter().all(|one| walk.answers().ran.contains(&one.name));
        let is_open = experiments.iter().any(|one| !is_predicted(walk, one));
        let names: Vec<String> = experiments.iter().map(|one| one.name.clone()).collect();
        let onclick = self.send.reform(move |_| Message::Run(names.clone()));
        let onclick = (!is_done && !is_open).then_some(onclick);
        // Use `aria-disabled`, so that keyboard users keep their focus.
        html! {
            <>
                <button class="primary" aria-disabled={(is_done || is_open).to_string()} {onclick}>{ label }</button>
                if is_open && !is_done { <span class="hint">{ text!("interview.predict-first") }</span> }
            </>
        }
    }

    /// Renders the button that cancels running experiments.
    fn stop_button(&self, experiments: &[Experiment]) -> Html {
        let running = experiments.iter().filter(|one| self.running.contains_key(&one.name));
        let names: Vec<String> = running.map(|one| one.name.clone()).collect();
        if names.is_empty() {
            return Html::default();
        }
        let onclick = self.send.reform(move |_| Message::Stop(names.clone()));
        html! { <button {onclick}>{ text!("interview.stop") }</button> }
    }

    /// Renders the error of an experiment that has no result, with a retry button if the run failed.
    fn trouble(&self, experiment: &Experiment) -> Html {
        if let Some(Err(why)) = self.plans.get(&experiment.name) {
            return html! {
                <p class="refusal" role="alert">{ text!("interview.cannot-run", why) }{ " " }{ text!("interview.go-on") }</p>
            };
        }
        let Some(why) = self.failed.get(&experiment.name) else { return Html::default() };
        let name = experiment.name.clone();
        let again = self.send.reform(move |_| Message::Run(vec![name.clone()]));
        html! {
            <div class="run-foot" role="alert">
                <p class="refusal">{ text!("interview.run-failed", why) }</p>
                <button onclick={again}>{ text!("page.try-again") }</button>
            </div>
        }
    }

    fn progress(&self, experiment: &Experiment) -> String {
        if self.running.contains_key(&experiment.name) {
            text!("interview.running").to_string()
        } else if self.runs.contains_key(&experiment.name) {
            text!("interview.ran").to_string()
        } else {
            String::new()
        }
    }

    fn prediction(
        &self,
        walk: &Walk,
        experiment: &Experiment,
        prediction: &Prediction,
        evidence: Option<&Evidence>,
    ) -> Html {
        let key = format!("{}/{}", experiment.name, prediction.name);
        let is_fixed = walk.answers().ran.contains(&experiment.name);
        let verdict = evidence.map(|evidence| match judge(walk, experiment, prediction, evidence) {
            Ok(judged) => verdict(&judged),
            Err(_) => html! { <p class="judged">{ text!("interview.no-outcome") }</p> },
        });
        let options: Vec<(String, String)> = match &prediction.answer {
            Expected::Options(options) => options
                .iter()
                .enumerate()
                .map(|(number, one)| (number.to_string(), one.say.clone()))
                .collect(),
            Expected::Most(_) | Expected::Least(_) => {
                walk.cluster_names(experiment).into_iter().map(|name| (name.clone(), name)).collect()
            }
            Expected::Number(figure) => {
                let field = Field::of(figure.unit, &prediction.ask);
                return html! {
                    <div class="prediction" key={key.clone()}>
                        { self.number(&key, rich(&prediction.ask), field, &figure.label, is_fixed) }
                        { verdict }
                    </div>
                };
            }
        };
        let chosen = walk.answers().chosen.get(&key);
        let option = |(value, words): (String, String)| {
            let is_chosen = chosen == Some(&value);
            let key = key.clone();
            let id = format!("{key}/{value}");
            let onchange = self.send.reform(move |_| Message::Predict(key.clone(), value.clone()));
            html! { <label class="chip-choice" key={id}><input type="radio" name={format!("predict-{}-{}", experiment.name, prediction.name)} checked={is_chosen} disabled={is_fixed} {onchange} /><span>{ rich(&words) }</span></label> }
        };
        html! {
            <fieldset class="prediction">
                <legend>{ rich(&prediction.ask) }</legend>
                <div class="chips">{ for options.into_iter().map(option) }</div>
                { verdict }
            </fieldset>
        }
    }

    /// Renders a comparison table with one experiment per row.
    pub fn comparison(&self, walk: &Walk, comparison: &Comparison) -> Html {
        let names = comparison.rows.first().map_or_else(Vec::new, |row| walk.cluster_names(row));
        let running = comparison.rows.iter().filter(|row| self.running.contains_key(&row.name)).count();
        let status = match running {
            0 => String::new(),
            left => text!("interview.left", runs = left),
        };
        html! {
            <section class="experiment">
                <h2>{ comparison.title.clone() }</h2>
                { paragraphs(&comparison.text) }
                <div class="run-foot">
                    { self.run_button(walk, &comparison.rows, text!("interview.run-all").to_string()) }
                    <span role="status">{ status }</span>
                    { self.stop_button(&comparison.rows) }
                </div>
                <div class="scroll"><table class="comparison">
                    <caption class="hidden">{ comparison.title.clone() }</caption>
                    <thead><tr><th scope="col">{ text!("interview.criterion") }</th>{ for names.iter().enumerate().map(|(number, name)| html! {
                        <th scope="col" class={format!("k{number}")}><span class="of-cluster">{ name.clone() }</span></th>
                    }) }</tr></thead>
                    <tbody>{ for comparison.rows.iter().map(|row| self.criterion(walk, row, names.len())) }</tbody>
                </table></div>
            </section>
        }
    }

    fn criterion(&self, walk: &Walk, row: &Experiment, clusters: usize) -> Html {
        let told = self.runs.get(&row.name).map(|evidence| shown(row, evidence));
        let cell = |cluster: usize| {
            let figures = told.iter().flat_map(|told| &told.figures);
            let figures = figures.map(|(label, values)| html! { <><b>{ values[cluster].clone() }</b><small>{ label.clone() }</small></> });
            html! { <td>{ for figures }</td> }
        };
        let is_open = told.is_none();
        html! {
            <tr key={row.name.clone()}>
                <th scope="row">
                    <b>{ row.title.clone() }</b>
                    <p>{ rich(&row.text) }</p>
                    { for told.iter().flat_map(|told| &told.findings).map(|finding| html! { <p class="finding">{ rich(finding) }</p> }) }
                    <p class="run-foot">
                        if is_open { { self.run_button(walk, std::slice::from_ref(row), text!("interview.run").to_string()) } }
                        if let Some(link) = self.playground(&row.name) { <a href={link}>{ text!("interview.open") }</a> }
                    </p>
                    { self.trouble(row) }
                </th>
                { for (0..clusters).map(cell) }
            </tr>
        }
    }
}

fn is_predicted(walk: &Walk, experiment: &Experiment) -> bool {
    let answers = walk.answers();
    experiment.predict.iter().all(|prediction| {
        let key = format!("{}/{}", experiment.name, prediction.name);
        answers.chosen.contains_key(&key) || answers.estimated.contains_key(&key)
    })
}

pub fn verdict(judged: &Judged) -> Html {
    let (sign, words) = if judged.is_right {
        ("ok", text!("interview.right", right = judged.right))
    } else {
        ("bad", text!("interview.wrong", right = judged.right))
    };
    html! { <p class={classes!("judged", sign)}>{ icon(sign) }<span>{ rich(&words) }</span></p> }
}

/// Renders an experiment's findings, metrics, charts and first failures.
fn results_view(experiment: &Experiment, evidence: &Evidence) -> Html {
    let told = shown(experiment, evidence);
    let heads = evidence.clusters.iter().enumerate().map(|(number, name)| {
        html! { <th scope="col" class={format!("k{number}")}><span class="of-cluster">{ name.clone() }</span></th> }
    });
    let rows = experiment.figures.iter().zip(&told.figures).map(|(figure, (label, values))| {
        let numbers = numbers(figure, evidence);
        let most = numbers.iter().flatten().fold(0.0_f64, |most, value| most.max(*value));
        let cells = values.iter().zip(&numbers).enumerate().map(|(cluster, (words, value))| {
            html! { <td class={format!("k{cluster}")}><b>{ words.clone() }</b>{ if values.len() > 1 { bar(value.unwrap_or(0.0), most) } else { html! {} } }</td> }
        });
        html! { <tr><th scope="row">{ label.clone() }</th>{ for cells }</tr> }
    });
    let story = evidence.story.iter().take(STORY_SHOWN).map(|line| {
        let cluster = line.cluster.filter(|_| evidence.clusters.len() > 1);
        html! {
            <li>
                <time>{ format!("{:.1} s", line.at_ms / 1_000.0) }</time>
                <p>{ for cluster.map(|cluster| html! { <span class={classes!("of-cluster", format!("k{cluster}"))}>{ evidence.clusters[cluster].clone() }</span> }) }{ rich(&line.text) }</p>
            </li>
        }
    });
    html! {
        <div class="came-of">
            <ul class="findings">{ for told.findings.iter().map(|finding| html! { <li>{ rich(finding) }</li> }) }</ul>
            <div class="scroll"><table class="measured-figures">
                <caption class="hidden">{ text!("interview.measured") }</caption>
                <thead><tr><td></td>{ for heads }</tr></thead>
                <tbody>{ for rows }</tbody>
            </table></div>
            <div class="series">{ for experiment.charts.iter().map(|name| lines(name, evidence)) }</div>
            if !evidence.story.is_empty() {
                <details class="first-wrong"><summary>{ text!("interview.story") }</summary><ol class="story">{ for story }</ol></details>
            }
        </div>
    }
}

fn numbers(figure: &Figure, evidence: &Evidence) -> Vec<Option<f64>> {
    let asked = Expression::parse(&figure.figure).ok();
    let of = |cluster: usize| asked.as_ref()?.number(evidence.facts(cluster)).ok()?;
    (0..evidence.clusters.len()).map(of).collect()
}
