//! The incident screen: the symptoms that users see, the system to investigate, and the player's answers.

use super::dashboard::notes;
use super::state::{Message, Play};
use crate::app;
use crate::icon::icon;
use faultline_on_call::case::{Case, Part};
use faultline_on_call::difficulty::Difficulty;
use faultline_on_call::monitoring::Look;
use faultline_on_call::shift::PlayerAction;
use faultline_on_call::signal::READING_MS;
use faultline_texts::text;
use yew::prelude::*;

pub struct Desk<'a> {
    pub case: &'a Case,
    pub seed: u32,
    /// The URL of the same incident with another seed.
    pub another: String,
    /// The incident's difficulty, or `None` while it is being measured.
    pub difficulty: Option<&'a Difficulty>,
    pub play: &'a Play,
    /// A reference to the newest section's heading, which takes the focus.
    pub news: &'a NodeRef,
    /// A reference to the open dashboard, for scrolling it into view.
    pub looked: &'a NodeRef,
    pub to_app: &'a Callback<app::Message>,
    pub send: Callback<Message>,
}

/// Formats the player's clock after `minutes` of work. The alert comes at 03:01, after every run has ended.
pub fn clock(minutes: u32) -> String {
    format!("{:02}:{:02}", 3 + (minutes + 1) / 60, (minutes + 1) % 60)
}

impl Desk<'_> {
    pub fn view(&self) -> Html {
        let minutes = self.play.shift.minutes();
        let is_new = self.play.verdict.is_none() || self.play.is_told;
        html! {
            <main class="on-call" lang="en">
                <div class="oc-head">
                    <div>
                        <h1 tabindex="-1" ref={if is_new { self.news.clone() } else { NodeRef::default() }}>{ self.case.title.clone() }</h1>
                        <p class="hint" lang={faultline_texts::language()}>
                            <a href="#/on-call">{ text!("on_call.all") }</a>{ " · " }{ text!("on_call.night", seed = self.seed) }
                            if let Some(difficulty) = self.difficulty { { " · " }{ difficulty.grade() } }
                        </p>
                        { crate::language::english_note() }
                    </div>
                    <p class="oc-brief">{ self.case.brief.clone() }</p>
                    <p class="oc-clock" lang={faultline_texts::language()} role="status"><b>{ clock(minutes) }</b>{ text!("on_call.spent", minutes) }</p>
                </div>
                if self.play.is_told {
                    { self.postmortem() }
                } else {
                    <div class="oc-desk">{ self.users() }{ self.system() }{ self.diagnosis() }</div>
                }
            </main>
        }
    }

    fn users(&self) -> Html {
        let users = &self.case.monitoring.users;
        let seconds =
            users.signals.first().map_or(0, |signal| signal.readings.len() as u64 * READING_MS / 1_000);
        html! {
            <section class="oc-users">
                <h2 lang={faultline_texts::language()}>{ icon("on_call") }{ text!("on_call.users") }</h2>
                { notes(&users.notes) }
                { for users.signals.iter().map(|signal| self.chart(signal)) }
                <p class="hint" lang={faultline_texts::language()}>{ text!("on_call.users.about", seconds) }</p>
            </section>
        }
    }

    fn system(&self) -> Html {
        let (machine, data) =
            (PlayerAction::Look(Look::Traffic).minutes(), PlayerAction::Look(Look::Audit).minutes());
        html! {
            <section class="oc-system">
                <h2 lang={faultline_texts::language()}>{ icon("inspect") }{ text!("on_call.system") }<small>{ text!("on_call.system.costs", machine, data) }</small></h2>
                <ul class="oc-parts">
                    <li class="oc-audit"><p><b>{ text!("on_call.audit.part") }</b></p>{ self.look(Look::Audit, None) }</li>
                    { for self.case.parts.iter().filter(|part| !part.looks.is_empty()).map(|part| self.part(part)) }
                </ul>
                if let Some(look) = self.play.shown {
                    { self.shown(look) }
                } else {
                    <p class="oc-empty">{ text!("on_call.system.empty") }</p>
                }
            </section>
        }
    }

    fn part(&self, part: &Part) -> Html {
        html! {
            <li>
                <p><b>{ part.name.clone() }</b>if !part.calls.is_empty() { { " → " }{ part.calls.join(", ") } }</p>
                { for part.looks.iter().map(|(look, zone)| self.look(*look, zone.as_deref())) }
            </li>
        }
    }

    fn look(&self, look: Look, zone: Option<&str>) -> Html {
        let deed = PlayerAction::Look(look);
        html! {
            <button class={classes!(self.play.shift.has(deed).then_some("oc-seen"))}
                aria-pressed={(self.play.shown == Some(look)).to_string()} onclick={self.send.reform(move |_| Message::Do(deed))}>
                { self.case.monitoring.shown(look).0.to_string() }
                if let Some(zone) = zone { <small>{ text!("on_call.zone", zone) }</small> }
            </button>
        }
    }

    fn shown(&self, look: Look) -> Html {
        let (name, dashboard) = self.case.monitoring.shown(look);
        let about = match look {
            Look::Traffic => text!("on_call.traffic.about"),
            Look::Audit => text!("on_call.audit.about"),
            Look::Machine(_) => text!("on_call.machine.about"),
        };
        html! {
            <div class="oc-shown" ref={self.looked.clone()} role="group" aria-label={name.to_string()}>
                <div class="oc-charts">{ for dashboard.signals.iter().map(|signal| self.chart(signal)) }</div>
                { notes(&dashboard.notes) }
                <p class="hint" lang={faultline_texts::language()}>{ about }</p>
            </div>
        }
    }
}
