//! Loads what the URL names: the list of questions, a question, or a shared finished interview.

use super::guided::Guided;
use super::room::Room;
use super::{InterviewPage, kept};
use crate::gallery::{is_name, set_title};
use crate::later::later;
use crate::playground::marked;
use crate::{site, walkthrough};
use faultline_interview::attempt::{Attempt, SHARED};
use faultline_interview::phase::Phase;
use faultline_interview::question::{Level, Question, former_file, is_guided};
use faultline_page_state::shared::Shared;
use faultline_scenario::parse::read_file;
use faultline_texts::{text, with_readable_error};
use serde::Deserialize;
use yew::prelude::*;

const FOLDER: &str = "static/interviews";

/// An entry in the index of interview questions.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Entry {
    name: String,
    title: String,
    about: String,
    #[serde(default)]
    level: Option<Level>,
    #[serde(skip)]
    has_walkthrough: bool,
}

pub enum Loaded {
    /// The list of questions, with an error if the requested question could not be opened.
    List(Vec<Entry>, Option<String>),
    Question {
        latest: Shared<Question>,
        /// The earlier edition of the question, if the interview was started on one.
        former: Option<Shared<Question>>,
        shared: Option<Shared<Attempt>>,
        has_walkthrough: bool,
    },
    Guided(AttrValue),
}

pub struct Lobby(Option<Loaded>);

impl Component for Lobby {
    type Message = (AttrValue, Loaded);
    type Properties = InterviewPage;

    fn create(context: &Context<Self>) -> Lobby {
        let (path, link) = (context.props().path.clone(), context.link().clone());
        yew::platform::spawn_local(async move {
            let loaded = match path.as_str() {
                "" => list(None).await,
                path => match question(path).await {
                    Ok(loaded) => loaded,
                    Err(why) => list(Some(why)).await,
                },
            };
            link.send_message((path, loaded));
        });
        Lobby(None)
    }

    fn changed(&mut self, context: &Context<Self>, old: &InterviewPage) -> bool {
        let ([name, step, _], [old_name, ..]) = (parts(&context.props().path), parts(&old.path));
        let is_next_step = matches!(self.0, Some(Loaded::Guided(_))) && name == old_name && is_step(step);
        if context.props().path != old.path && !is_next_step {
            *self = Component::create(context);
        }
        true
    }

    fn update(&mut self, context: &Context<Self>, (path, loaded): (AttrValue, Loaded)) -> bool {
        // The user may have navigated away meanwhile.
        if path == context.props().path {
            set_title(if let Loaded::Question { latest, .. } = &loaded {
                &latest.title
            } else {
                text!("interview.title")
            });
            self.0 = Some(loaded);
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let InterviewPage { path, board, send, .. } = context.props().clone();
        match &self.0 {
            None => html! { <p class="notice loads" role="status">{ text!("page.loading") }</p> },
            Some(Loaded::List(entries, failure)) => listed(entries, failure),
            Some(Loaded::Question { latest, former, shared, has_walkthrough }) => {
                html! { <Room latest={latest.clone()} former={former.clone()} shared={shared.clone()} has_walkthrough={*has_walkthrough} {board} {send} /> }
            }
            Some(Loaded::Guided(text)) => later!(guided, Guided { text: text.clone(), path }),
        }
    }
}

/// Splits a URL path into question, step and encoded answers.
fn parts(path: &str) -> [&str; 3] {
    let mut parts = path.splitn(3, '/');
    [(); 3].map(|()| parts.next().unwrap_or_default())
}

/// Returns whether a URL segment names an interview step, which happens only for guided questions (format
/// version 1).
fn is_step(part: &str) -> bool {
    !["", SHARED].contains(&part)
}

async fn question(path: &str) -> Result<Loaded, String> {
    let [name, step, link] = parts(path);
    if !is_name(name) {
        return Err(text!("interview.no-such", name));
    }
    let file = format!("{FOLDER}/{name}.json");
    let text = site::read(&file).await?;
    if is_guided(&text) {
        return Ok(Loaded::Guided(text.into()));
    }
    if is_step(step) {
        return Ok(Loaded::Guided(site::read(&format!("{FOLDER}/guided/{name}.json")).await?.into()));
    }
    let parsed = |file: &str, text: &str| -> Result<_, String> {
        let mut read = with_readable_error(|| Question::parse(text))
            .map_err(|error| text!("interview.unreadable", name = file, error))?;
        read.name = name.to_string();
        Ok(Shared::new(read))
    };
    let latest = parsed(&file, &text)?;
    let shared = (step == SHARED).then(|| with_readable_error(|| Attempt::decode(link))).transpose()?;
    let begun_on = shared.clone().or_else(|| kept::read(name)).map(|attempt| attempt.edition());
    let mut former = None;
    if let Some(edition) = begun_on.filter(|edition| *edition < latest.edition) {
        let file = format!("{FOLDER}/{}", former_file(name, edition));
        former = Some(parsed(&file, &site::read(&file).await?)?);
    }
    let shared = shared.map(|mut attempt| {
        attempt.phase = Phase::Verdict;
        attempt.close_numbers();
        Shared::new(attempt)
    });
    let has_walkthrough = walkthrough::listed().await.iter().any(|entry| entry.name() == name);
    Ok(Loaded::Question { latest, former, shared, has_walkthrough })
}

async fn list(failure: Option<String>) -> Loaded {
    let name = format!("{FOLDER}/index.json");
    let read = |text: String| {
        read_file(&text, |_| Vec::new())
            .map_err(|error| error.in_file("index"))
            .map_err(|error| text!("interview.unreadable", name, error))
    };
    match site::read(&name).await.and_then(read) {
        Ok::<Vec<Entry>, _>(mut entries) => {
            let walkthroughs = walkthrough::listed().await;
            for entry in &mut entries {
                entry.has_walkthrough = walkthroughs.iter().any(|own| own.name() == entry.name);
            }
            Loaded::List(entries, failure)
        }
        Err(why) => Loaded::List(Vec::new(), failure.or(Some(why))),
    }
}

fn listed(entries: &[Entry], failure: &Option<String>) -> Html {
    let card = |entry: &Entry| {
        let state = kept::read(&entry.name).map(|attempt| match attempt.phase {
            Phase::Verdict => text!("room.finished").to_string(),
            phase => text!("room.continue", phase = phase.title()),
        });
        html! {
            <li class="card">
                <h3 lang="en"><a href={format!("#/interview/{}", entry.name)}>{ entry.title.clone() }</a></h3>
                <p class="question" lang="en">{ entry.about.clone() }</p>
                if let Some(state) = state { <p class="sat">{ state }</p> }
                if entry.has_walkthrough {
                    <p class="further"><a href={format!("#/walkthrough/{}", entry.name)}>{ text!("interview.worked-answer") }</a></p>
                }
            </li>
        }
    };
    let group = |(level, title): (Option<Level>, &'static str)| {
        let cards: Vec<Html> = entries.iter().filter(|entry| entry.level == level).map(card).collect();
        html! { if !cards.is_empty() { <h2 class="level">{ title }</h2><ul class="cards">{ for cards }</ul> } }
    };
    let groups = [
        (Some(Level::Easy), text!("room.level.easy")),
        (Some(Level::Medium), text!("room.level.medium")),
        (Some(Level::Hard), text!("room.level.hard")),
        (None, text!("room.level.other")),
    ];
    html! {
        <main class="gallery interview-list">
            if let Some(why) = failure { <p class="refusal" role="alert">{ marked(why) }</p> }
            <div class="gallery-head"><h1>{ text!("interview.title") }</h1><p>{ text!("interview.intro") }{ " " }<a href="#/plan/interview-in-a-week">{ text!("interview.plan") }</a></p>{ crate::language::english_note() }</div>
            { for groups.map(group) }
            { crate::progress_file::controls() }
        </main>
    }
}
