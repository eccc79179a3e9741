//! Shrinks a failing run to a smaller run that breaks the same promise, in a dedicated worker that stops with
//! the component.

use crate::icon::icon;
use crate::worker_task::WorkerTask;
use faultline_check::violation::Broken;
use faultline_driver::protocol::FromWorker;
use faultline_driver::question::{Answer, Question, Shrinking};
use faultline_texts::text;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    /// Share link of the run to shrink.
    pub link: String,
    pub cluster: u8,
    pub broken: Broken,
}

pub enum Act {
    Begin,
    Cancel,
    WorkerEvent(FromWorker),
    Failed(String),
}

/// The control for shrinking a run: a start button, then progress, then a link to the result.
pub struct Smaller {
    worker_task: WorkerTask,
    told: Option<Shrinking>,
    failure: Option<String>,
}

impl Component for Smaller {
    type Message = Act;
    type Properties = Props;

    fn create(_: &Context<Self>) -> Smaller {
        Smaller { worker_task: WorkerTask::default(), told: None, failure: None }
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        match act {
            Act::Begin => {
                let Props { link, cluster, broken } = context.props();
                self.told = None;
                let question = Question::Shrink { link: link.clone(), cluster: *cluster, broken: *broken };
                let (heard, failed) =
                    (context.link().callback(Act::WorkerEvent), context.link().callback(Act::Failed));
                self.failure = self.worker_task.begin(&question, heard, failed).err();
            }
            Act::Cancel => self.worker_task.end(),
            Act::WorkerEvent(FromWorker::Told(answer)) => {
                let Ok(Answer::Shrinking(told)) = postcard::from_bytes(&answer) else { return false };
                if told.link.is_some() {
                    self.worker_task.end();
                }
                self.told = Some(told);
            }
            Act::WorkerEvent(FromWorker::Refused(why)) | Act::Failed(why) => {
                self.worker_task.end();
                self.failure = Some(why);
            }
            Act::WorkerEvent(_) => return false,
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let begin = context.link().callback(|_: MouseEvent| Act::Begin);
        let cancel = context.link().callback(|_: MouseEvent| Act::Cancel);
        let found = self.told.as_ref().and_then(|told| told.link.as_deref()).filter(|link| !link.is_empty());
        html! {
            <section class="smaller" aria-label={text!("smaller.title")}>
                if self.worker_task.is_under_way() {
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

/// Renders a table of the run's size before and after shrinking.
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
