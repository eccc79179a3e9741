//! Looks for a smaller run that breaks the same promise, in a worker of its own, which is ended with this.

use crate::errand::Errand;
use crate::icon::icon;
use faultline_check::violation::Broken;
use faultline_session::protocol::FromWorker;
use faultline_session::question::{Answer, Question, Shrinking};
use faultline_texts::text;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    /// To the run.
    pub link: String,
    pub cluster: u8,
    pub broken: Broken,
}

pub enum Act {
    Begin,
    Cancel,
    Heard(FromWorker),
    Failed(String),
}

/// A button, then how far it is, then the way to what was found.
pub struct Smaller {
    errand: Errand,
    told: Option<Shrinking>,
    failure: Option<String>,
}

impl Component for Smaller {
    type Message = Act;
    type Properties = Props;

    fn create(_: &Context<Self>) -> Smaller {
        Smaller { errand: Errand::default(), told: None, failure: None }
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        match act {
            Act::Begin => {
                let Props { link, cluster, broken } = context.props();
                self.told = None;
                let question = Question::Shrink { link: link.clone(), cluster: *cluster, broken: *broken };
                let (heard, failed) =
                    (context.link().callback(Act::Heard), context.link().callback(Act::Failed));
                self.failure = self.errand.begin(&question, heard, failed).err();
            }
            Act::Cancel => self.errand.end(),
            Act::Heard(FromWorker::Told(answer)) => {
                let Ok(Answer::Shrinking(told)) = postcard::from_bytes(&answer) else { return false };
                if told.link.is_some() {
                    self.errand.end();
                }
                self.told = Some(told);
            }
            Act::Heard(FromWorker::Refused(why)) | Act::Failed(why) => {
                self.errand.end();
                self.failure = Some(why);
            }
            Act::Heard(_) => return false,
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let begin = context.link().callback(|_: MouseEvent| Act::Begin);
        let cancel = context.link().callback(|_: MouseEvent| Act::Cancel);
        let found = self.told.as_ref().and_then(|told| told.link.as_deref()).filter(|link| !link.is_empty());
        html! {
            <section class="smaller" aria-label={text!("smaller.title")}>
                if self.errand.is_under_way() {
                    <p role="status">{ self.told.as_ref().map_or_else(|| text!("smaller.begins").to_string(), progress) }</p>
                    <button onclick={cancel}>{ text!("smaller.cancel") }</button>
                } else if let Some(link) = found {
                    <p role="status">{ text!("smaller.found", runs = self.told.as_ref().map_or(0, |told| told.runs)) }</p>
                    <a class="button primary" href={format!("#{link}")}>{ icon("play") }{ text!("smaller.open") }</a>
                } else {
                    <button onclick={begin}>{ icon("zoom-in") }{ text!("smaller.begin") }</button>
                    <p class="hint">{ text!("smaller.about") }</p>
                }
                if let Some(told) = &self.told { { table(told) } }
                if let Some(why) = &self.failure { <p class="refusal" role="alert">{ why.clone() }</p> }
            </section>
        }
    }
}

fn progress(told: &Shrinking) -> String {
    text!("smaller.runs", runs = told.runs, most = told.runs_max)
}

/// How large the run was and is.
fn table(told: &Shrinking) -> Html {
    let names = [
        text!("smaller.faults"),
        text!("smaller.seconds"),
        text!("smaller.clients"),
        text!("smaller.keys"),
        text!("smaller.nodes"),
    ];
    let figure =
        |value: f64| if value.fract() == 0.0 { format!("{value:.0}") } else { format!("{value:.2}") };
    let cells = |figures: &[f64; 5]| -> Html {
        figures.iter().map(|value| html! { <td>{ figure(*value) }</td> }).collect()
    };
    html! {
        <div class="scroll"><table>
            <thead><tr><td></td>{ for names.iter().map(|name| html! { <th scope="col">{ *name }</th> }) }</tr></thead>
            <tbody>
                <tr><th scope="row">{ text!("smaller.before") }</th>{ cells(&told.before) }</tr>
                <tr><th scope="row">{ text!("smaller.now") }</th>{ cells(&told.now) }</tr>
            </tbody>
        </table></div>
    }
}
