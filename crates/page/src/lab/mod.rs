//! Labs, in which a student writes a node's program. The format is [`faultline_learn::lab`].
//!
//! | address | page |
//! |---|---|
//! | `#/lab` | all labs |
//! | `#/lab/NAME`, `…/STEP` | a step; without its id, the first that is not passed |
//! | `#/lab/NAME/STEP/LINK` | the step with somebody's shared program |
//!
//! [`state`] is a step's page, which [`view`] and [`task`] render, and [`work`] is what the browser keeps of it. The
//! [`runner`] has the workers with the interpreter. A run is shown by [`replay`], with a [`diagram`].

mod diagram;
pub mod editor;

mod replay;
pub mod runner;
mod state;
mod task;
mod view;
mod work;

pub use work::LabWork;

use crate::icon::icon;
use crate::learn::{Entry, duration, read_index};
use crate::study::{Head, failed, use_loaded, waiting};
use crate::view::View;
use crate::{gallery, site};
use faultline_learn::lab::{self, LabFile};
use faultline_learn::text::Text;
use faultline_texts::{content, text, with_readable_error};
use std::rc::Rc;
use yew::prelude::*;

/// The page at `path`. `visit` counts navigations.
#[derive(PartialEq)]
pub struct Labs {
    pub path: AttrValue,
    pub visit: u32,
}

impl View for Labs {
    fn view(&self) -> Html {
        let (key, mut parts) =
            (format!("{} {}", self.visit, self.path), self.path.split('/').skip(1).map(str::to_string));
        let page = match parts.next() {
            Some(name) => html! { <Opening {key} {name} step={parts.next()} link={parts.next()} /> },
            None => html! { <List {key} /> },
        };
        html! { <>{ page }</> }
    }
}

/// Renders links to the labs of a chapter.
pub fn links<'a>(labs: impl Iterator<Item = &'a Entry>) -> Html {
    let link = |entry: &Entry| {
        let sign = if LabWork::of(entry.name()).is_done { "ok" } else { "keyboard" };
        html! { <a class="lab-link" href={format!("#/lab/{}", entry.name())}>{ icon(sign) }{ text!("labs.link", title = entry.title) }</a> }
    };
    labs.map(link).collect()
}

fn to_labs() -> (AttrValue, AttrValue) {
    (text!("labs.title").into(), "#/lab".into())
}

#[component]
fn List() -> Html {
    let back = (AttrValue::from(text!("header.practise")), AttrValue::from("#/practise"));
    let entries = match use_loaded(|| read_index(lab::FOLDER)) {
        None => return waiting(),
        Some(Err(why)) => return failed(why, back),
        Some(Ok(entries)) => entries,
    };
    let card = |(number, entry): (usize, &Entry)| {
        let work = LabWork::of(entry.name());
        let state = match work.passed.len() {
            _ if work.is_done => text!("learn.done").to_string(),
            0 => duration(entry.minutes),
            steps => text!("labs.steps-passed", steps),
        };
        html! {
            <li class="card">
                <h2><a href={format!("#/lab/{}", entry.name())}>{ format!("{number}. {}", entry.title) }</a></h2>
                <p>{ entry.about.clone() }</p>
                <p class="hint">{ state }</p>
            </li>
        }
    };
    html! {
        <main class="gallery learn">
            <Head title={text!("labs.title")} {back}><p>{ text!("labs.about") }</p></Head>
            <ul class="cards">{ for (1..).zip(&entries).map(card) }</ul>
        </main>
    }
}

/// Loads a lab's file. The error is a message for the user.
pub async fn read_lab(name: &str) -> Result<LabFile, String> {
    let text = site::read(&format!("{}/{name}.md", lab::FOLDER)).await;
    let text = text.map_err(|why| format!("{} {why}", text!("labs.no-lab", name)))?;
    LabFile::parse(&text).map_err(|mistake| format!("{name}.md: {mistake}"))
}

/// A lab with everything that its page shows beside it.
#[derive(PartialEq)]
struct OpenLab {
    name: String,
    file: LabFile,
    reference: Vec<Text>,
    lessons: Vec<Entry>,
}

impl OpenLab {
    /// The error is a message for the user.
    async fn load(name: String) -> Result<Rc<OpenLab>, String> {
        if !gallery::is_name(&name) {
            return Err(text!("labs.no-lab", name));
        }
        let file = read_lab(&name).await?;
        let reference = site::read(lab::REFERENCE).await.unwrap_or_default();
        let reference = lab::markdown(content(lab::AREA, reference.trim()), 1).unwrap_or_default();
        Ok(Rc::new(OpenLab {
            name,
            file,
            reference,
            lessons: crate::learn::read_entries().await.unwrap_or_default(),
        }))
    }
}

#[derive(Properties, PartialEq)]
struct Props {
    name: String,
    step: Option<String>,
    link: Option<String>,
}

#[component]
fn Opening(Props { name, step, link }: &Props) -> Html {
    let name = name.clone();
    let lab = match use_loaded(|| OpenLab::load(name)) {
        None => return waiting(),
        Some(Err(why)) => return failed(why, to_labs()),
        Some(Ok(lab)) => lab,
    };
    let (work, mut steps) = (LabWork::of(&lab.name), lab.file.steps.iter());
    let place = match step {
        Some(id) => steps.position(|step| step.id == *id).ok_or_else(|| text!("labs.no-step", id)),
        None => Ok(steps.position(|step| !work.passed.contains_key(&step.id)).unwrap_or(0)),
    };
    let shared = link.as_deref().map(|link| with_readable_error(|| lab::program_in(link))).transpose();
    match (place, shared.map_err(|why| text!("labs.bad-link", why))) {
        (Ok(place), Ok(shared)) => html! { <state::StepPage {lab} {place} {shared} /> },
        (Err(why), _) | (_, Err(why)) => {
            failed(why, (lab.file.title.clone().into(), format!("#/lab/{}", lab.name).into()))
        }
    }
}
