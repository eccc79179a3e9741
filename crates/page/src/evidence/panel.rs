//! The space-time diagram dialog, with controls to step between violations, or to pan and zoom in time.

use super::smaller::Smaller;
use super::{save, show};
use crate::app::Message;
use crate::dialog::Dialog;
use crate::icon::icon;
use crate::number;
use crate::view::View;
use faultline_driver::protocol::ToWorker;
use faultline_driver::question::{Answer, Picture, Question, Sight};
use faultline_engine::SimTime;
use faultline_texts::text;
use faultline_words::frame::MarkFrame;
use std::rc::Rc;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

/// Minimum time span of a space-time diagram, in ns. The next constant is the maximum.
const SHORTEST_NS: u64 = 100_000;
const LONGEST_NS: u64 = 20_000_000_000;
/// How far before a violation's first operation the run resumes, in ns.
const BEFORE_NS: u64 = 100_000_000;

#[derive(PartialEq)]
pub struct EvidencePanel {
    pub sight: Sight,
    /// All violations of guarantees found in the run.
    pub marks: Rc<Vec<MarkFrame>>,
    /// The names of the clusters.
    pub clusters: Vec<String>,
    pub end_ns: u64,
    /// The worker's encoded [`Answer`], or `None` until it arrives.
    pub worker_answer: Option<Rc<Vec<u8>>>,
    pub send: Callback<Message>,
}

impl View for EvidencePanel {
    fn view(&self) -> Html {
        let title = match self.sight {
            Sight::Mark { .. } => text!("evidence.title"),
            Sight::Turn { .. } => text!("evidence.turn"),
            Sight::Stretch { .. } => text!("evidence.closer"),
            Sight::Cut { .. } => text!("cut.title"),
        };
        let worker_answer =
            self.worker_answer.as_ref().and_then(|worker_answer| postcard::from_bytes(worker_answer).ok());
        let picture = match worker_answer {
            Some(Answer::Seen(picture)) => Some(Rc::new(picture)),
            _ => None,
        };
        let onkeydown = {
            let (send, sights) = (self.send.clone(), self.nav_controls());
            Callback::from(move |event: KeyboardEvent| {
                let control = sights.iter().find(|control| control.keys.contains(&event.key().as_str()));
                if let Some(sight) = control.and_then(|control| control.to) {
                    event.prevent_default();
                    send.emit(Message::Look(sight));
                }
            })
        };
        html! {
            <Dialog {title} class="evidence" on_close={self.send.reform(|()| Message::ClosePopup)}>
                <div class="evidence-body" {onkeydown}>
                    <Asker sight={self.sight} send={self.send.clone()} />
                    { self.tools() }
                    if let Some(picture) = picture {
                        { show(&picture, self.legend()) }
                        { self.foot(picture) }
                    } else {
                        <p class="hint" role="status">{ text!("evidence.looking") }</p>
                    }
                </div>
            </Dialog>
        }
    }
}

#[derive(Properties, PartialEq)]
struct AskerProps {
    sight: Sight,
    send: Callback<Message>,
}

/// Requests the evidence to display from the worker, initially and whenever the selection (`sight`) changes.
#[component]
fn Asker(props: &AskerProps) -> Html {
    let send = props.send.clone();
    use_effect_with(props.sight, move |sight| {
        send.emit(Message::Send(ToWorker::Ask(Question::Look(*sight).to_bytes())));
    });
    Html::default()
}

/// A navigation control for the diagram: a button and its keyboard shortcuts.
struct NavControl {
    icon: &'static str,
    words: &'static str,
    keys: [&'static str; 2],
    /// The diagram to navigate to, or `None` if the control is disabled.
    to: Option<Sight>,
}

impl EvidencePanel {
    fn nav_controls(&self) -> Vec<NavControl> {
        match self.sight {
            Sight::Mark { .. } => {
                let place = self.place();
                let to = |place: Option<usize>| {
                    let MarkFrame { cluster, at_ns, .. } = *self.marks.get(place?)?;
                    Some(Sight::Mark { cluster, at_ns })
                };
                vec![
                    NavControl {
                        icon: "step-back",
                        words: text!("evidence.previous"),
                        keys: ["ArrowLeft", "PageUp"],
                        to: to(place.checked_sub(1)),
                    },
                    NavControl {
                        icon: "step",
                        words: text!("evidence.next"),
                        keys: ["ArrowRight", "PageDown"],
                        to: to(place.checked_add(1)),
                    },
                ]
            }
            Sight::Stretch { cluster, from_ns, to_ns } => {
                let (length, middle) = (to_ns - from_ns, from_ns + (to_ns - from_ns) / 2);
                let to = |middle: u64, length: u64| {
                    let length = length.clamp(SHORTEST_NS, LONGEST_NS).min(self.end_ns);
                    let from_ns = middle.saturating_sub(length / 2).min(self.end_ns - length);
                    let sight = Sight::Stretch { cluster, from_ns, to_ns: from_ns + length };
                    (sight != self.sight).then_some(sight)
                };
                let control = |icon, words, keys, to| NavControl { icon, words, keys, to };
                vec![
                    control(
                        "step-back",
                        text!("evidence.earlier"),
                        ["ArrowLeft", "PageUp"],
                        to(middle.saturating_sub(length / 2), length),
                    ),
                    control(
                        "step",
                        text!("evidence.later"),
                        ["ArrowRight", "PageDown"],
                        to(middle + length / 2, length),
                    ),
                    control("zoom-in", text!("evidence.zoom-in"), ["+", "="], to(middle, length / 2)),
                    control("zoom-out", text!("evidence.zoom-out"), ["-", "_"], to(middle, length * 2)),
                ]
            }
            Sight::Turn { .. } | Sight::Cut { .. } => Vec::new(),
        }
    }

    fn legend(&self) -> &'static str {
        match self.sight {
            Sight::Turn { .. } => text!("evidence.turn.legend"),
            _ => text!("evidence.legend"),
        }
    }

    /// Returns the index of the violation that is shown.
    fn place(&self) -> usize {
        let is_it = |mark: &MarkFrame| self.sight == Sight::Mark { cluster: mark.cluster, at_ns: mark.at_ns };
        self.marks.iter().position(is_it).unwrap_or(0)
    }

    fn tools(&self) -> Html {
        let button = |control: NavControl| {
            let onclick = {
                let (send, to) = (self.send.clone(), control.to);
                Callback::from(move |_: MouseEvent| {
                    to.into_iter().for_each(|to| send.emit(Message::Look(to)));
                })
            };
            html! { <button aria-label={control.words} title={control.words} disabled={control.to.is_none()} {onclick}>{ icon(control.icon) }</button> }
        };
        let where_we_are = match self.sight {
            Sight::Mark { .. } => text!("evidence.place", number = self.place() + 1, all = self.marks.len()),
            Sight::Stretch { from_ns, to_ns, .. } => {
                text!("evidence.stretch", from = SimTime(from_ns), to = SimTime(to_ns))
            }
            Sight::Turn { .. } | Sight::Cut { .. } => String::new(),
        };
        html! {
            <div class="evidence-tools">
                { for self.nav_controls().into_iter().map(button) }
                <span>{ where_we_are }</span>
                { self.choose_cluster() }
            </div>
        }
    }

    /// Renders the cluster selector. A violation belongs to one cluster, so it gets only that cluster's name.
    fn choose_cluster(&self) -> Html {
        let chosen = self.sight.cluster();
        if matches!(self.sight, Sight::Mark { .. } | Sight::Turn { .. }) || self.clusters.len() < 2 {
            return html! { <b>{ self.clusters.get(usize::from(chosen)).cloned().unwrap_or_default() }</b> };
        }
        let sight = self.sight;
        let onchange = self.send.reform(move |event: Event| {
            let choice = event.target_unchecked_into::<HtmlSelectElement>().selected_index();
            let cluster = choice.max(0) as u8;
            Message::Look(match sight {
                Sight::Stretch { from_ns, to_ns, .. } => Sight::Stretch { cluster, from_ns, to_ns },
                Sight::Cut { fault, .. } => Sight::Cut { cluster, fault },
                other => other,
            })
        });
        let option = |(at, name): (usize, &String)| html! { <option selected={at == usize::from(chosen)}>{ name.clone() }</option> };
        html! {
            <select aria-label={text!("evidence.cluster")} {onchange}>{ for self.clusters.iter().enumerate().map(option) }</select>
        }
    }

    fn foot(&self, picture: Rc<Picture>) -> Html {
        let begins_ns = picture.from_ns.saturating_sub(BEFORE_NS);
        let go = {
            let send = self.send.clone();
            Callback::from(move |_: MouseEvent| {
                send.emit(Message::Send(ToWorker::Pause));
                send.emit(Message::Send(ToWorker::Seek { time_ns: begins_ns }));
                send.emit(Message::ClosePopup);
            })
        };
        let smaller = picture.search.clone().map(|(link, broken)| {
            html! { <Smaller key={picture.from_ns} {link} cluster={self.sight.cluster()} {broken} /> }
        });
        let is_cut = matches!(self.sight, Sight::Cut { .. });
        html! {
            <>
                <div class="form-foot">
                    if !is_cut {
                        <button onclick={go}>{ icon("restart") }{ text!("evidence.go", time = number::clock(begins_ns)) }</button>
                    }
                    <button onclick={move |_| save(&picture)}>
                        { icon("save") }{ if is_cut { text!("cut.save") } else { text!("evidence.save") } }
                    </button>
                </div>
                { smaller }
            </>
        }
    }
}
