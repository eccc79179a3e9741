//! The run's clock and its controls.

use crate::app::{Message, Popup};
use crate::dialog;
use crate::icon::icon;
use crate::number;
use crate::run::Moment;
use crate::view::{View, draw};
use faultline_session::protocol::ToWorker;
use faultline_texts::text;
use web_sys::{HtmlInputElement, InputEvent, MouseEvent};
use yew::prelude::*;

#[derive(PartialEq)]
pub struct Transport {
    pub moment: Moment,
    pub asked_speed: f64,
    pub end_ns: u64,
    pub seed: u64,
    pub trace_hash: u64,
    pub events: u64,
    pub futures: usize,
    /// Settings that the run has otherwise than its scenario.
    pub changed: usize,
    /// Whether a design can be changed now.
    pub is_board_open: bool,
    pub send: Callback<Message>,
}

impl View for Transport {
    fn view(&self) -> Html {
        let Transport { moment, send, .. } = self;
        let (play_icon, play_words) = match (moment.is_playing, moment.is_finished) {
            (true, _) => ("pause", text!("transport.pause")),
            (false, true) => ("restart", text!("transport.again")),
            (false, false) => ("play", text!("transport.play")),
        };
        let restart = send.reform(|_| Message::Send(ToWorker::Restart { seed: None }));
        html! {
            <section class="bar" aria-label={text!("transport.title")}>
                <div class="transport" role="group" aria-label={text!("transport.controls")}>
                    <button class="plain" aria-label={text!("transport.restart")} title={text!("transport.restart")} onclick={restart}>{ icon("restart") }</button>
                    <button class="plain" aria-label={text!("transport.back")} title={text!("transport.back-key")} onclick={send.reform(|_| Message::StepBack)}>{ icon("step-back") }</button>
                    <button class="play" aria-label={play_words} title={text!("transport.play-key", play = play_words)}
                        onclick={send.reform(|_| Message::PlayOrPause)}>{ icon(play_icon) }</button>
                    <button class="plain" aria-label={text!("transport.step")} title={text!("transport.step-key")} onclick={send.reform(|_| Message::StepEvent)}>{ icon("step") }</button>
                    <button class="plain" aria-label={text!("transport.end")} title={text!("transport.end-about")} disabled={moment.is_finished}
                        onclick={send.reform(|_| Message::Send(ToWorker::RunToEnd))}>{ icon("end") }</button>
                </div>
                <div class="clock" aria-label={text!("transport.time")}>
                    <b>{ number::clock(moment.time_ns) }</b><span>{ text!("transport.of", end = number::length(self.end_ns)) }</span>
                </div>
                { draw(Speed { asked: self.asked_speed, reached: reached(moment, self.asked_speed), send: send.clone() }) }
                // The board says so itself.
                if let Some((moment_ns, percent)) = far_to_go(moment).filter(|_| !self.is_board_open) {
                    <span class="on-the-way">{ text!("transport.on-the-way", moment = number::seconds(moment_ns), percent) }</span>
                }
                <div class="chips-of-run">
                    <button class="to-design" aria-pressed={self.is_board_open.to_string()} aria-keyshortcuts="d" title={text!("transport.design-about")}
                        onclick={send.reform(|_| Message::SwitchBoard)}>
                        { icon("switches") }{ text!("design.title") }
                        if self.changed > 0 { <b>{ self.changed }<span class="hidden">{ text!("transport.changed") }</span></b> }
                    </button>
                    { chips(self) }
                    <button class="plain to-present" aria-label={text!("transport.present")} title={text!("transport.present-key")}
                        onclick={send.reform(|_| Message::Present(true))}>{ icon("present") }</button>
                </div>
            </section>
        }
    }
}

fn chips(transport: &Transport) -> Html {
    let send = &transport.send;
    let futures = send.reform(|event: MouseEvent| Message::OpenPopup(Popup::Futures, dialog::beside(&event)));
    let hash = number::short_hash(transport.trace_hash);
    html! {
        <>
            if transport.futures > 1 {
                <button class="chip" aria-haspopup="dialog" onclick={futures}>
                    { icon("branch") }{ text!("transport.futures", count = transport.futures) }
                </button>
            }
            <button class="chip" title={text!("transport.seed-about")} onclick={send.reform(|_| Message::NewSeed)}>
                { icon("dice") }{ text!("transport.seed", seed = transport.seed) }<span class="hidden">{ text!("transport.next-seed") }</span>
            </button>
            <button class="chip" aria-label={text!("transport.copy-trace", hash)}
                title={text!("transport.trace-about", events = number::count(transport.events))} onclick={send.reform(|_| Message::CopyTrace)}>
                { text!("transport.trace") }<code data-trace={format!("{:016x}", transport.trace_hash)}>{ hash }</code>
            </button>
        </>
    }
}

/// Where a run is being taken and how far it has come, unless it will be there before that could be read.
fn far_to_go(moment: &Moment) -> Option<(u64, u64)> {
    const FAR_NS: u64 = 2_000_000_000;
    moment.progress().filter(|(goal_ns, _)| goal_ns - moment.time_ns > FAR_NS)
}

/// The speed that was reached, where it is clearly lower than the one asked for.
pub fn reached(moment: &Moment, asked: f64) -> Option<f64> {
    // A run that goes as fast as it can was not asked for a speed.
    let has_speed = moment.is_playing && moment.leads_to_ns.is_none();
    let is_behind = has_speed && moment.reached_speed > 0.0 && moment.reached_speed < asked * 0.8;
    // Two digits are enough, and change less often.
    is_behind.then(|| {
        let scale = libm::pow(10.0, libm::floor(libm::log10(moment.reached_speed)) - 1.0);
        (moment.reached_speed / scale).round() * scale
    })
}

#[derive(PartialEq)]
pub struct Speed {
    pub asked: f64,
    /// The speed that is reached instead.
    pub reached: Option<f64>,
    pub send: Callback<Message>,
}

/// From 1/1000 to 100, by powers of ten.
impl View for Speed {
    fn view(&self) -> Html {
        let send = self.send.clone();
        let oninput = Callback::from(move |event: InputEvent| {
            if let Some(input) = event.target_dyn_into::<HtmlInputElement>() {
                // The slider's steps are tenths: whole powers of ten are exact.
                let power = (input.value_as_number() * 10.0).round() / 10.0;
                send.emit(Message::SetSpeed(libm::pow(10.0, power)));
            }
        });
        let words = number::speed(self.asked);
        html! {
            <div class="speed">
                <label>
                    <span>{ text!("transport.speed") }</span>
                    <input type="range" min="-3" max="2" step="0.1" value={format!("{:.1}", libm::log10(self.asked))}
                        aria-valuetext={text!("transport.real-time", speed = words)} {oninput} list="speeds" />
                </label>
                // Where several stand on a page, all have the same ticks.
                <datalist id="speeds">{ for (-3..=2).map(|power| html! { <option value={power.to_string()} /> }) }</datalist>
                <output>{ words }</output>
                if let Some(reached) = self.reached {
                    <span class="reached" title={text!("transport.reaches-about")}>{ text!("transport.reaches", speed = number::speed(reached)) }</span>
                }
            </div>
        }
    }
}
