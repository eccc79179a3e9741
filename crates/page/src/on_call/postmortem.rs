//! The postmortem of an incident: what really happened and what the player did, in order, with the evidence.

use super::desk::{Desk, clock};
use super::diagnosis::outcome;
use crate::app::Message;
use crate::evidence;
use crate::icon::icon;
use crate::playground::marked;
use faultline_on_call::case::Moment;
use faultline_on_call::difficulty::Difficulty;
use faultline_on_call::shift::PlayerAction;
use faultline_on_call::signal::wall_clock;
use faultline_texts::text;
use faultline_words::frame::Severity;
use yew::prelude::*;

/// Maximum number of metrics that the postmortem charts to tell the true cause from a wrong diagnosis.
const CHARTS_MAX: usize = 4;

impl Desk<'_> {
    pub fn postmortem(&self) -> Html {
        let (case, time_ns) = (self.case, self.case.broken_at_ns);
        let to_app = self.to_app.clone();
        let onclick = move |event: MouseEvent| {
            let opens_elsewhere = event.ctrl_key() || event.meta_key() || event.shift_key();
            if !opens_elsewhere {
                to_app.emit(Message::OpenNextAt { time_ns, sight: None });
            }
        };
        let audited = case.monitoring.audit.signals.iter().filter(|signal| signal.peak() > 0.0);
        let mends = case.mends.iter().map(|mend| html! { <li>{ mend.label.clone() }{ outcome(mend) }</li> });
        html! {
            <div class="oc-account">
                <section>
                    <h2>{ text!("on_call.account") }</h2>
                    <ol class="oc-story">{ for case.account.iter().map(moment) }{ self.deeds() }</ol>
                    <p class="oc-ways">
                        if let Some(address) = &case.address {
                            <a class="button oc-go" href={address.clone()} {onclick}>{ icon("play") }{ text!("on_call.open") }</a>
                        }
                        <a class="button" href={self.another.clone()}>{ icon("dice") }{ text!("on_call.another") }</a>
                    </p>
                    if let Some(difficulty) = self.difficulty { { self.telling(difficulty) } }
                </section>
                <section>
                    <h2>{ text!("on_call.idea") }</h2>
                    <p class="oc-idea">{ case.idea.clone() }</p>
                    if let Some(verdict) = &self.play.verdict { { self.verdict(verdict) } }
                    <h2>{ text!("on_call.mends") }</h2>
                    <ul class="oc-mends">{ for mends }</ul>
                    <p class="hint">{ text!("on_call.mends.about") }</p>
                </section>
                if let Some(picture) = &case.evidence {
                    <section class="oc-evidence">
                        <h2>{ text!("on_call.evidence") }</h2>
                        { evidence::show(picture, text!("evidence.legend")) }
                    </section>
                } else if audited.clone().next().is_some() {
                    <section>
                        <h2>{ text!("on_call.evidence") }</h2>
                        <p>{ text!("on_call.audited") }</p>
                        <div class="oc-charts">{ for audited.map(|signal| self.chart(signal)) }</div>
                    </section>
                }
            </div>
        }
    }

    fn deeds(&self) -> Html {
        let mut minutes = 0;
        let line = |deed: &PlayerAction| {
            let time = clock(minutes);
            minutes += deed.minutes();
            let description = match *deed {
                PlayerAction::Look(look) => {
                    text!("on_call.deed.look", name = self.case.monitoring.shown(look).0)
                }
                PlayerAction::Mend(at) => text!("on_call.deed.mend", mend = self.case.mends[at].label),
            };
            html! { <li class="oc-own"><time>{ time }</time><span>{ description }</span></li> }
        };
        self.play.shift.deeds().iter().map(line).collect()
    }

    /// Renders the signals that rule out the most plausible wrong diagnosis.
    fn telling(&self, difficulty: &Difficulty) -> Html {
        let monitoring = &self.case.monitoring;
        let telling = &difficulty.nearest().telling;
        // Several machines often show the same metric, and one is enough.
        let firsts = telling
            .iter()
            .filter(|own| telling.iter().find(|other| other.1.metric == own.1.metric) == Some(own));
        let charts = firsts.take(CHARTS_MAX).filter_map(|(look, otherwise)| {
            let (name, dashboard) =
                look.map_or((text!("on_call.users"), &monitoring.users), |look| monitoring.shown(look));
            let chart = self.chart(dashboard.signal(otherwise.metric)?);
            Some(html! {
                <div class="oc-charts">
                    <div><h3>{ text!("on_call.as_it_was", name) }</h3>{ chart }</div>
                    <div><h3>{ text!("on_call.otherwise") }</h3>{ self.chart(otherwise) }</div>
                </div>
            })
        });
        html! {
            <>
                <h2>{ text!("on_call.difficulty") }</h2>
                <p>{ difficulty.told() }</p>
                { for charts }
            </>
        }
    }
}

fn moment(moment: &Moment) -> Html {
    let class = match moment.severity {
        Severity::Plain => None,
        Severity::Good => Some("oc-good"),
        Severity::Warning => Some("oc-warning"),
        Severity::Violation => Some("oc-violation"),
    };
    html! { <li class={classes!(class)}><time>{ wall_clock(moment.at_ms) }</time><span>{ marked(&moment.text) }</span></li> }
}
