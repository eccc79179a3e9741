//! The run's clock and its controls.

use crate::app::{Message, Popup};
use crate::dialog::{self, Anchor, Dialog};
use crate::icon::icon;
use crate::menu::{entry, list};
use crate::number;
use crate::view::{View, draw};
use faultline_driver::protocol::ToWorker;
use faultline_page_state::run::Moment;
use faultline_texts::text;
use web_sys::{HtmlInputElement, InputEvent, MouseEvent};
use yew::prelude::*;

/// A playback speed slow enough to follow single messages: a cross-zone message takes about a third of a
/// second.
const SPEED_OF_MESSAGES: f64 = 0.002;

/// The controls before the timeline: play, skip to the end, and the clock.
#[derive(PartialEq)]
pub struct Transport {
    pub moment: Moment,
    pub end_ns: u64,
    pub send: Callback<Message>,
}

impl View for Transport {
    fn view(&self) -> Html {
        let Transport { moment, send, .. } = self;
        let (play_icon, play_words, label) = match (moment.is_playing, moment.is_finished) {
            (true, _) => ("pause", text!("transport.pause"), None),
            (false, true) => ("play", text!("transport.play"), Some(text!("transport.again"))),
            (false, false) => ("play", text!("transport.play"), None),
        };
        html! {
            <>
                <div class="transport" role="group" aria-label={text!("transport.controls")}>
                    <button class="play" aria-label={label} title={text!("transport.play-key", play = play_words)}
                        onclick={send.reform(|_| Message::PlayOrPause)}>{ icon(play_icon) }<span>{ play_words }</span></button>
                    <button class="plain" aria-label={text!("transport.end")} title={text!("transport.end-about")} disabled={moment.is_finished}
                        onclick={send.reform(|_| Message::Send(ToWorker::RunToEnd))}>{ icon("end") }</button>
                </div>
                <p class="clock">
                    <b>{ number::tenths(moment.time_ns, moment.is_playing && moment.speed >= 0.5) }</b>
                    <span>{ text!("transport.of", end = number::length(self.end_ns)) }</span>
                    if let Some((moment_ns, percent)) = far_to_go(moment) {
                        <span class="on-the-way">{ text!("transport.on-the-way", moment = number::seconds(moment_ns), percent) }</span>
                    }
                </p>
            </>
        }
    }
}

/// The playback menu: fine time controls, and the seed and trace hash that identify the run.
#[derive(PartialEq)]
pub struct Playback {
    pub asked_speed: f64,
    pub reached: Option<f64>,
    pub seed: u64,
    pub trace_hash: u64,
    pub events: u64,
    pub anchor: Anchor,
    pub send: Callback<Message>,
}

impl View for Playback {
    fn view(&self) -> Html {
        let (send, hash) = (&self.send, number::short_hash(self.trace_hash));
        // These keep the dialog open, since they are pressed repeatedly.
        let step = |sign: &str, words: &'static str, keys: &'static str, message: fn() -> Message| {
            html! { <button title={keys} onclick={send.reform(move |_| message())}>{ icon(sign) }<span>{ words }</span></button> }
        };
        let entries = html! {
            <>
                { step("step-back", text!("transport.back"), text!("transport.back-key"), || Message::StepBack) }
                { step("step", text!("transport.step"), text!("transport.step-key"), || Message::StepEvent) }
                { entry(send, "zoom-in", text!("cluster.slow-down"), || Message::SetSpeed(SPEED_OF_MESSAGES)) }
                { entry(send, "inspect", text!("evidence.closer"), || Message::LookCloser) }
                { entry(send, "restart", text!("transport.start"), || Message::Send(ToWorker::Seek { time_ns: 0 })) }
                { entry(send, "restart_node", text!("transport.restart"), || Message::Send(ToWorker::Restart { seed: None })) }
                { entry(send, "dice", text!("transport.next-seed", seed = self.seed), || Message::NewSeed) }
                { entry(send, "duplication", text!("transport.copy-trace", hash), || Message::CopyTrace) }
            </>
        };
        html! {
            <Dialog title={text!("transport.playback")} class="menu" anchor={self.anchor} on_close={send.reform(|()| Message::ClosePopup)}>
                { draw(Speed { asked: self.asked_speed, reached: self.reached, send: send.clone() }) }
                { list(entries) }
                <p class="hint">{ text!("transport.seed-about") }{ " " }{ text!("transport.trace-about", events = number::count(self.events)) }</p>
            </Dialog>
        }
    }
}

/// The buttons after the timeline: branches, playback speed and all charts.
#[derive(PartialEq)]
pub struct TimeTools {
    pub asked_speed: f64,
    pub reached: Option<f64>,
    pub futures: usize,
    pub send: Callback<Message>,
}

impl View for TimeTools {
    fn view(&self) -> Html {
        let opens = |popup: Popup| {
            self.send
                .reform(move |event: MouseEvent| Message::OpenPopup(popup.clone(), dialog::below(&event)))
        };
        html! {
            <div class="time-tools">
                if self.futures > 1 {
                    <button aria-haspopup="dialog" onclick={opens(Popup::Futures)}>{ text!("transport.futures", count = self.futures) }</button>
                }
                <button class="to-playback" aria-haspopup="dialog" onclick={opens(Popup::Playback)}>
                    { text!("transport.speed") }{ " " }{ number::speed(self.asked_speed) }
                    if let Some(reached) = self.reached {
                        <span class="reached" title={text!("transport.reaches-about")}>{ " " }{ text!("transport.reaches", speed = number::speed(reached)) }</span>
                    }
                </button>
                <button aria-haspopup="dialog" onclick={opens(Popup::Charts)}>{ text!("time.all-charts") }</button>
            </div>
        }
    }
}

/// Returns a fast-forward's target time and progress, unless it will finish too soon for them to be read.
fn far_to_go(moment: &Moment) -> Option<(u64, u64)> {
    const FAR_NS: u64 = 2_000_000_000;
    moment.progress().filter(|(goal_ns, _)| goal_ns - moment.time_ns > FAR_NS)
}

/// Returns the achieved playback speed if it is clearly below the requested speed.
pub fn reached(moment: &Moment, asked: f64) -> Option<f64> {
    // A fast-forward has no requested speed.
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
    /// The achieved playback speed, if it falls short of the requested speed.
    pub reached: Option<f64>,
    pub send: Callback<Message>,
}

/// Renders a logarithmic speed slider from 1/1000× to 100×.
impl View for Speed {
    fn view(&self) -> Html {
        let send = self.send.clone();
        let oninput = Callback::from(move |event: InputEvent| {
            if let Some(input) = event.target_dyn_into::<HtmlInputElement>() {
                // Round to tenths, so that whole powers of ten are exact.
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
                // Several sliders on a page can share this id, since their ticks are the same.
                <datalist id="speeds">{ for (-3..=2).map(|power| html! { <option value={power.to_string()} /> }) }</datalist>
                <output>{ words }</output>
                if let Some(reached) = self.reached {
                    <span class="reached" title={text!("transport.reaches-about")}>{ text!("transport.reaches", speed = number::speed(reached)) }</span>
                }
            </div>
        }
    }
}
