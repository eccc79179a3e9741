//! Renders a level: its story, its goals, hints, and what follows a win.

use super::panel::{Act, Panel};
use super::progress::{self, stars_view};
use super::{LevelPanel, map};
use crate::app::{Message, Popup};
use crate::board::in_board_words;
use crate::icon::icon;
use crate::judging::{Working, mark};
use crate::plan::BackToPlan;
use crate::playground::Question;
use faultline_campaign::attempt::{EarlierGoal, Refusal, search_goal};
use faultline_campaign::level::{BUDGET, LevelKind};
use faultline_judge::Verdict;
use faultline_judge::goal::{Goal, Judged};
use faultline_learn::plan::Work;
use faultline_quantity::Unit;
use faultline_session::link::ShareLink;
use faultline_texts::text;
use faultline_words::trace_words::Example;
use yew::prelude::*;

impl Panel {
    pub(super) fn draw(&self, props: &LevelPanel, act: &Callback<Act>) -> Html {
        let (stage, standing) = (&self.opened.stage, &self.play.standing);
        let (level, goals, stars) = (stage.level(), stage.goals(), progress::stars(&stage.level().name));
        let kind = match level.kind {
            LevelKind::Build => text!("campaign.kind.build"),
            LevelKind::Find => text!("campaign.kind.find"),
            LevelKind::Outage => text!("campaign.kind.outage"),
        };
        html! {
            <>
                <aside class={classes!("level-panel", standing.is_won().then_some("is-won"))} aria-labelledby="level-title">
                    <p class="level-place">
                        <a href="#/campaign">{ text!("campaign.all") }</a><span>{ kind }</span>
                        if stars > 0 { { stars_view(stars) } }
                    </p>
                    <h2 id="level-title">{ text!("campaign.heading", number = self.opened.number, title = level.title) }</h2>
                    if standing.is_won() { { self.win(act) } } else { <p class="brief">{ level.brief.clone() }</p> }
                    <ul class="level-goals" aria-label={text!("campaign.goals")}>
                        { for goals.iter().enumerate().map(|(place, own)| goal(own, standing.goals.get(place))) }
                        { self.earlier() }
                    </ul>
                    if !standing.is_won() { { self.actions(props, act) } }
                    { self.further(act) }
                    <Working pending={self.play.pending()} on_done={act.reform(Act::Worked)} />
                </aside>
                { self.bubble(&goals, props) }
            </>
        }
    }

    /// Renders what happens to a user in the run that is shown, while that misses a goal.
    fn bubble(&self, goals: &[Goal], props: &LevelPanel) -> Html {
        let mut judged = goals.iter().zip(&self.play.standing.goals).filter(|_| self.play.is_own_run);
        let Some((goal, _)) = judged.find(|(_, judged)| judged.verdict == Verdict::Broken) else {
            return Html::default();
        };
        let plan = self.play.attempt.iter().flatten().find_map(|attempt| goal.request_in(&attempt.runs()[0]));
        let trace = |question, example| {
            let popup = plan.map_or(Popup::Trace(0, question), |plan| Popup::NamedRequest(example, plan));
            // The goal is about the whole run, whose first requests can be fine.
            props.is_over.then_some((text!("campaign.show-request"), popup))
        };
        let link = match (goal.promise, goal.unit) {
            _ if goal.name == BUDGET => Some((text!("cluster.bill"), Popup::Bill(0))),
            (_, Unit::Ms) => trace(Question::Fast, Example::Slow),
            (Some(promise), _) if promise.is_about_answers() => trace(Question::Answers, Example::Failed),
            (_, Unit::Share) => trace(Question::Answers, Example::Failed),
            _ => None,
        };
        html! {
            <p class="level-bubble" role="status">
                <span>{ goal.missed.clone() }</span>
                if let Some((words, popup)) = link {
                    <button class="plain" aria-haspopup="dialog" onclick={props.send.reform(move |_| Message::OpenPopup(popup.clone(), None))}>{ words }</button>
                }
            </p>
        }
    }

    /// Renders the goals of the runs that the player does not watch: one line, and one more for each that fails.
    fn earlier(&self) -> Html {
        let (stage, standing) = (&self.opened.stage, &self.play.standing);
        let label = match (stage.index(), stage.level().other_faults.is_empty()) {
            (0, true) => return Html::default(),
            (count, true) => text!("campaign.earlier", count),
            (_, false) => text!("campaign.earlier-and-others").to_string(),
        };
        let failed = Vec::from_iter(standing.earlier.iter().filter(|earlier| !earlier.goal.is_met));
        if !failed.is_empty() {
            return failed.into_iter().map(|earlier| self.failed(earlier)).collect();
        }
        let note = if self.play.is_testing() {
            text!("campaign.testing")
        } else {
            text!("campaign.earlier.untested")
        };
        let verdict = standing.verdict.map(|_| Verdict::Kept);
        row(verdict, label, html! { if verdict.is_none() { { note } } })
    }

    fn failed(&self, EarlierGoal { level, goal, run }: &EarlierGoal) -> Html {
        let scenario = self.play.attempt.iter().flatten().next().map(|attempt| attempt.runs()[*run].clone());
        let link = scenario.and_then(|scenario| {
            ShareLink { seed: scenario.seed, scenario, commands: Vec::new(), trace_hash: None, at: None }
                .encode()
                .ok()
        });
        let label = if *level > self.opened.stage.index() {
            text!("campaign.other-fault", goal = goal.label)
        } else {
            text!("campaign.from-level", level, goal = goal.label)
        };
        row(
            Some(goal.verdict),
            label,
            html! { <>{ measured(goal) }{ watch(link.map(|link| format!("#{link}"))) }</> },
        )
    }

    fn actions(&self, props: &LevelPanel, act: &Callback<Act>) -> Html {
        let (level, standing) = (self.opened.stage.level(), &self.play.standing);
        let is_testing = self.play.is_testing();
        let status = match standing.verdict {
            _ if props.running.has_draft() => text!("room.board-refused"),
            _ if !self.play.is_own_run => text!("campaign.other-run"),
            _ if is_testing => text!("campaign.testing"),
            _ if self.play.has_further_designs => text!("campaign.first-design"),
            Some(Verdict::Undecided) => text!("campaign.undecided"),
            Some(_) => text!("challenge.is-lost"),
            None if self.play.meets_own_goals() => {
                text!("campaign.ready")
            }
            None => "",
        };
        let refusal = self.play.attempt.as_ref().and_then(|attempt| match attempt.as_ref().err()? {
            Refusal::Unusable(error) => Some(in_board_words(&in_design(error), &props.running.text)),
            Refusal::Said(sentence) => Some(sentence.clone()),
        });
        html! {
            <>
                if let Some(why) = refusal { <p class="refusal" role="alert">{ why }</p> }
                <p class="level-status" role="status">{ status }</p>
                <div class="level-actions">
                    <button class="primary" disabled={props.running.has_draft()} aria-disabled={is_testing.to_string()} onclick={act.reform(|_| Act::Test)}>
                        { icon("task") }{ text!("campaign.test") }
                    </button>
                    if self.hints < level.hints.len() {
                        <button onclick={act.reform(|_| Act::Hint)}>{ if self.hints == 0 { text!("campaign.hint") } else { text!("challenge.next-hint") } }</button>
                    }
                </div>
                <ol class="level-hints" aria-live="polite">{ for level.hints.iter().take(self.hints).map(|hint| html! { <li>{ hint.clone() }</li> }) }</ol>
            </>
        }
    }

    fn win(&self, act: &Callback<Act>) -> Html {
        let (stage, standing) = (&self.opened.stage, &self.play.standing);
        let level = stage.level();
        let cheap = text!("campaign.star.cheap", usd = Unit::Usd.written(level.star_usd));
        let search = search_goal(stage).map(|goal| match &standing.search {
            None => row(None, goal.label, text!("challenge.searching").into()),
            Some(found) if found.is_met => row(Some(found.verdict), goal.label, Html::default()),
            Some(found) => row(
                Some(found.verdict),
                goal.label,
                html! { <>{ found.found("") }{ watch(found.address.clone()) }</> },
            ),
        });
        let other = self.play.alternative.as_ref().map(|other| &level.solutions[other.solution]);
        html! {
            <>
                <p class="level-won" role="status"><b>{ text!("challenge.is-won") }</b>{ stars_view(standing.stars) }</p>
                <p>{ level.idea.clone() }</p>
                <BackToPlan work={Work::Level(level.name.clone())} />
                if let Some(next) = &self.opened.next {
                    <a class="button primary" href={map::address(next)}>{ text!("campaign.next", title = next.title) }</a>
                } else {
                    <a class="button primary" href="#/campaign">{ text!("campaign.finished") }</a>
                }
                if let Some(other) = other {
                    <div class="level-other">
                        <h3>{ text!("campaign.other-answer", title = other.title) }</h3>
                        <p>{ other.trade_off.clone() }</p>
                        <button onclick={act.reform(|_| Act::Compare)}>{ text!("campaign.compare") }</button>
                    </div>
                }
                <ul class="level-goals" aria-label={text!("campaign.more-stars")}>
                    { row(Some(Verdict::of(!standing.is_cheap, true)), cheap, Html::default()) }{ for search }
                </ul>
            </>
        }
    }

    /// Renders the links to further reading, and the ways to begin again.
    fn further(&self, act: &Callback<Act>) -> Html {
        let level = self.opened.stage.level();
        let is_due = self.hints >= level.hints.len() || self.play.standing.is_won();
        let start_over = |is_own: bool| act.reform(move |_: MouseEvent| Act::StartOver { is_own });
        let has_won_before = level.after.as_ref().is_some_and(|before| progress::stars(before) > 0);
        html! {
            <div class="level-further">
                if is_due { <a href={format!("#/learn/{}", level.lesson)}>{ text!("campaign.lesson", title = self.opened.lesson) }</a> }
                if let Some(outage) = &level.outage { <a href={format!("#/outage/{outage}")}>{ text!("campaign.real-outage") }</a> }
                if has_won_before || level.after.is_none() { <button class="plain" onclick={start_over(true)}>{ text!("challenge.start-over") }</button> }
                if level.after.is_some() { <button class="plain" onclick={start_over(false)}>{ text!("campaign.from-reference") }</button> }
            </div>
        }
    }
}

/// Words an error with the path that its field has in the shown scenario.
fn in_design(error: &faultline_scenario::ScenarioError) -> String {
    let error = error.to_string();
    if error.starts_with("parts.") { format!("clusters[0].design.{error}") } else { error }
}

fn goal(goal: &Goal, judged: Option<&Judged>) -> Html {
    row(
        judged.map(|judged| judged.verdict),
        goal.label.clone(),
        judged.map_or_else(|| goal.asked().into(), measured),
    )
}

/// Renders what a run has found, beside what was asked. A kept promise needs no words.
fn measured(judged: &Judged) -> Html {
    match judged.asked.as_str() {
        "" if judged.is_met => Html::default(),
        "" => judged.found("").into(),
        asked => html! { <><b>{ judged.found("") }</b>{ " · " }{ text!("campaign.asked", asked) }</> },
    }
}

fn watch(address: Option<String>) -> Html {
    html! { if let Some(href) = address { { " " }<a {href} target="_blank">{ text!("break.watch") }</a> } }
}

/// Renders one line of a checklist. It has no verdict while its run goes on.
fn row(verdict: Option<Verdict>, label: String, detail: Html) -> Html {
    let (class, sign) = verdict.map_or_else(|| ("open", icon("more")), mark);
    html! {
        <li {class}>
            { sign }<span><span class="hidden">{ verdict.map(faultline_judge::goal::word) }{ " " }</span>{ label }</span><small>{ detail }</small>
        </li>
    }
}
