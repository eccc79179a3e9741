//! Checks an imported history from any store for linearizability, and shows the operations that support the
//! verdict.

use super::{save, show};
use crate::app::Message as AppMessage;
use crate::dialog::Dialog;
use crate::icon::icon;
use crate::playground::marked;
use crate::view::View;
use crate::worker_task::WorkerTask;
use faultline_driver::protocol::FromWorker;
use faultline_driver::question::{Answer, Picture, Question};
use faultline_texts::text;
use std::rc::Rc;
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

/// The data models that a history can be checked against, named as on the command line.
const MODELS: [&str; 5] = ["register", "cas-register", "counter", "set", "kv"];

/// A dialog that checks an imported history. Closing the dialog cancels the check.
#[derive(PartialEq)]
pub struct HistoryPanel {
    pub file_name: String,
    pub history: Rc<str>,
    pub send: Callback<AppMessage>,
}

impl View for HistoryPanel {
    fn view(&self) -> Html {
        html! {
            <Dialog title={text!("history.title", file = self.file_name)} class="evidence" on_close={self.send.reform(|()| AppMessage::ClosePanel)}>
                <Checker file_name={self.file_name.clone()} history={self.history.clone()} />
            </Dialog>
        }
    }
}

#[derive(Properties, PartialEq)]
struct Props {
    file_name: String,
    history: Rc<str>,
}

enum Act {
    /// Checks the history against the named model, or infers the model from the operations if `None`.
    Check(Option<String>),
    /// Rechecks the history with this initial value, and with whether a failed compare-and-set counts as a
    /// comparison.
    Assume(String, bool),
    WorkerEvent(FromWorker),
    Failed(String),
}

struct Checker {
    worker_task: WorkerTask,
    model: String,
    initial: String,
    failed_cas_compared: bool,
    picture: Option<Rc<Picture>>,
    failure: Option<String>,
}

impl Checker {
    fn check(&mut self, context: &Context<Self>, model: Option<String>) {
        self.picture = None;
        let Props { file_name, history } = context.props();
        let question = Question::CheckHistory {
            file_name: file_name.clone(),
            text: history.to_string(),
            model,
            initial: self.initial.clone(),
            failed_cas_compared: self.failed_cas_compared,
        };
        let (heard, failed) =
            (context.link().callback(Act::WorkerEvent), context.link().callback(Act::Failed));
        self.failure = self.worker_task.begin(&question, heard, failed).err();
    }
}

impl Component for Checker {
    type Message = Act;
    type Properties = Props;

    fn create(context: &Context<Self>) -> Checker {
        context.link().send_message(Act::Check(None));
        Checker {
            worker_task: WorkerTask::default(),
            model: String::new(),
            initial: String::new(),
            failed_cas_compared: false,
            picture: None,
            failure: None,
        }
    }

    fn changed(&mut self, context: &Context<Self>, _: &Props) -> bool {
        // Another file was dropped while the dialog was open.
        self.check(context, None);
        true
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        match act {
            Act::Check(model) => {
                self.model = model.clone().unwrap_or_default();
                self.check(context, model);
            }
            Act::Assume(initial, failed_cas_compared) => {
                (self.initial, self.failed_cas_compared) = (initial, failed_cas_compared);
                self.check(context, Some(self.model.clone()));
            }
            Act::WorkerEvent(FromWorker::Told(answer)) => {
                let Ok(Answer::Checked { model, picture }) = postcard::from_bytes(&answer) else {
                    return false;
                };
                self.worker_task.end();
                (self.model, self.picture) = (model, Some(Rc::new(picture)));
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
        let onchange = context.link().callback(|event: Event| {
            Act::Check(Some(event.target_unchecked_into::<HtmlSelectElement>().value()))
        });
        let option = |name: &&'static str| html! { <option value={*name} selected={*name == self.model}>{ model(name) }</option> };
        let (initial, compared) = (self.initial.clone(), self.failed_cas_compared);
        let typed = context.link().callback(move |event: Event| {
            Act::Assume(event.target_unchecked_into::<HtmlInputElement>().value(), compared)
        });
        let ticked = context.link().callback(move |_| Act::Assume(initial.clone(), !compared));
        let saves = self.picture.clone();
        html! {
            <div class="evidence-body">
                <label class="evidence-tools"><span>{ text!("history.model") }</span><select {onchange}>{ for MODELS.iter().map(option) }</select></label>
                <label class="evidence-tools"><span>{ text!("history.initial") }</span><input type="text" size="8" value={self.initial.clone()} placeholder={text!("space-time.nothing")} onchange={typed} /></label>
                if self.model == "cas-register" {
                    <label class="evidence-tools"><input type="checkbox" checked={compared} onchange={ticked} /><span>{ text!("history.compared") }</span></label>
                }
                if let Some(picture) = &self.picture {
                    { show(picture, text!("history.legend")) }
                    <div class="form-foot">
                        <button onclick={move |_| saves.iter().for_each(|picture| save(picture))}>{ icon("save") }{ text!("evidence.save") }</button>
                    </div>
                } else if let Some(why) = &self.failure {
                    <p class="refusal" role="alert">{ marked(why) }</p>
                } else {
                    <p role="status">{ text!("history.checking") }</p>
                }
            </div>
        }
    }
}

fn model(name: &str) -> &'static str {
    match name {
        "register" => text!("history.register"),
        "cas-register" => text!("history.cas-register"),
        "counter" => text!("history.counter"),
        "set" => text!("history.set"),
        _ => text!("history.kv"),
    }
}
