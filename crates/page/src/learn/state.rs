//! What the page knows, and everything that can happen to it.

use super::lesson::element_id;
use super::open::Open;
use super::progress;
use super::replay::Replayed;
use super::sheet::Sheet;
use crate::dialog::Anchor;
use crate::figure::Came;
use crate::gallery::{self, Card};
use crate::plan::{self, OpenPlan};
use crate::site;
use faultline_learn::claim::Claim;
use faultline_learn::glossary::Glossary;
use faultline_learn::hand_in::seed_of;
use faultline_learn::lesson::Lesson;
use faultline_learn::mistake::Mistake;
use faultline_learn::prediction::Predicted;
use faultline_learn::task::Attempt;
use faultline_learn::translation::lesson_file;
use faultline_scenario::document::{parse_tree, read};
use faultline_texts::text;
use serde::Deserialize;
use std::rc::Rc;
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, ScrollIntoViewOptions, ScrollLogicalPosition};
use yew::prelude::*;

pub const FOLDER: &str = "static/lessons";
/// What stands between the name of a lesson and the id of a figure in the figure's address.
pub const FIGURE: &str = "/figure/";
pub const GLOSSARY: &str = "static/glossary.json";

/// Everything that can happen to the page.
pub enum Message {
    /// The words of the interface and the list of lessons are there.
    Listed(Result<Vec<Entry>, String>),
    GlossaryRead(Result<Glossary, String>),
    /// The plan that the reader follows.
    PlanRead(Option<Rc<OpenPlan>>),
    LessonRead {
        name: String,
        text: Result<String, String>,
    },
    /// What the scenarios of a lesson say of themselves.
    CardsRead {
        lesson: String,
        cards: Vec<Card>,
    },

    /// Something of a prediction was chosen or typed; none if that is no answer yet.
    Draft {
        prediction: String,
        predicted: Option<Predicted>,
    },
    Predict(String),
    /// The answer to a free-text question, as far as it is typed.
    Write {
        question: String,
        text: String,
    },
    /// The answer to this question is final.
    Answer(String),
    /// The search that a task asks for is over.
    Searched(String, Box<Result<faultline_search::Finding, String>>),
    /// The run of a figure has paused, is over, or goes on.
    Came {
        figure: usize,
        came: Rc<Came>,
    },
    /// The reader has changed the steps or switches of a figure by hand.
    Attempted {
        figure: usize,
        attempt: Attempt,
    },
    Explain(Explained, Anchor),
    CloseCard,
    /// Brings a part of the lesson into view, and the keyboard there.
    Show(String),

    /// The student's name.
    Student(String),
    /// The student's number or e-mail address.
    StudentId(String),
    /// Saves what was done, to be handed in.
    Save,
    /// The hand-in of the lesson with this name is made, or could not be.
    Replayed(String, Box<Result<Replayed, String>>),
    /// Every figure runs with the seed of the student.
    TakeSeed,

    /// Deletes what is kept of this lesson, and begins it anew.
    BeginAnew,
    /// Asks before the progress in this lesson, or in all of them, is deleted.
    AskToForget(bool),
    ForgetAll,
}

/// An entry of the `index.json` of a folder of content.
#[derive(Clone, Debug, PartialEq, Deserialize)]
pub struct Entry {
    #[serde(alias = "name")]
    file: String,
    pub title: String,
    pub about: String,
    #[serde(default)]
    pub minutes: u32,
    #[serde(default)]
    pub topic: String,
    #[serde(default)]
    pub chapter: String,
}

impl Entry {
    pub fn name(&self) -> &str {
        self.file.trim_end_matches(".md").trim_end_matches(".json")
    }

    /// Its first line: the topic, or else the title.
    pub fn heading(&self) -> &str {
        if self.topic.is_empty() { &self.title } else { &self.topic }
    }
}

/// Lessons by chapter, in the order in which the chapters first appear. Lessons without a chapter get one.
pub fn chapters(entries: &[Entry]) -> Vec<(&str, Vec<&Entry>)> {
    let mut chapters: Vec<(&str, Vec<&Entry>)> = Vec::new();
    for entry in entries {
        let title = if entry.chapter.is_empty() { text!("learn.more-lessons") } else { &entry.chapter };
        match chapters.iter_mut().find(|(known, _)| *known == title) {
            Some((_, lessons)) => lessons.push(entry),
            None => chapters.push((title, vec![entry])),
        }
    }
    chapters
}

/// What a card explains.
#[derive(Clone, Debug, PartialEq)]
pub enum Explained {
    /// An entry of the glossary.
    Term(String),
    /// Where a number in the text comes from.
    Claim(Claim),
}

/// Where on the page somebody is.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Place {
    Way,
    Glossary,
    Lesson(String),
}

/// What is known of the lesson that is to be read.
pub enum Reading {
    Nothing,
    Loading,
    Failed(String),
    /// For whoever writes it.
    Wrong(Vec<Mistake>),
    Open(Box<Open>),
}

#[derive(Properties, PartialEq)]
pub struct Props {
    /// What stands behind `#/learn/`.
    pub path: AttrValue,
}

/// Elements that are about to be drawn, by their ids. A timer could come after the reader's next key.
#[derive(Default)]
struct OnceDrawn {
    /// The keyboard goes there.
    focus: Option<String>,
    /// Then this comes into sight.
    show: Option<String>,
}

pub struct Learn {
    pub send: Callback<Message>,
    pub entries: Option<Result<Vec<Entry>, String>>,
    pub glossary: Option<Result<Glossary, String>>,
    pub plan: Option<Rc<OpenPlan>>,
    pub place: Place,
    /// The id of the figure that is shown in place of its lesson.
    pub alone: Option<String>,
    /// The sheet that is shown in place of the lesson, to be printed.
    pub sheet: Option<Sheet>,
    pub reading: Reading,
    pub card: Option<(Explained, Anchor)>,
    pub asks_to_forget: bool,
    once_drawn: OnceDrawn,
    /// How often the lesson was begun anew: its figures are others then.
    pub round: u32,
}

impl Component for Learn {
    type Message = Message;
    type Properties = Props;

    fn create(context: &Context<Self>) -> Self {
        let send = context.link().callback(|message| message);
        let hears = send.clone();
        yew::platform::spawn_local(async move { hears.emit(Message::Listed(read_entries().await)) });
        context.link().send_future(async { Message::PlanRead(plan::followed().await) });
        let mut page = Learn {
            send,
            entries: None,
            glossary: None,
            plan: None,
            place: Place::Way,
            alone: None,
            sheet: None,
            reading: Reading::Nothing,
            card: None,
            asks_to_forget: false,
            once_drawn: OnceDrawn::default(),
            round: 0,
        };
        page.go(&context.props().path);
        page
    }

    fn changed(&mut self, context: &Context<Self>, old: &Props) -> bool {
        if context.props().path != old.path {
            self.go(&context.props().path);
            // What was read has made room for something else: from its top, for eyes and keyboard.
            if let Some(window) = web_sys::window() {
                window.scroll_to_with_x_and_y(0.0, 0.0);
            }
            self.once_drawn.focus = Some(TITLE.to_string());
        }
        true
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        if let Reading::Open(open) = &self.reading {
            super::framed::tell(open);
        }
        // A heading is there only when its lesson has been read.
        self.once_drawn.focus.take_if(|id| focus(id) || id != TITLE);
        if let Some(id) = self.once_drawn.show.take() {
            show(&id);
        }
    }

    fn update(&mut self, _: &Context<Self>, message: Message) -> bool {
        match message {
            Message::Listed(entries) => self.entries = Some(entries),
            Message::PlanRead(plan) => self.plan = plan,
            Message::GlossaryRead(glossary) => self.glossary = Some(glossary),
            Message::LessonRead { name, text } => self.lesson_read(&name, text),
            Message::Explain(explained, anchor) => self.card = Some((explained, anchor)),
            Message::CloseCard => self.card = None,
            Message::Show(id) => {
                self.card = None;
                self.once_drawn.focus = Some(id);
            }
            Message::AskToForget(asks) => self.asks_to_forget = asks,
            Message::ForgetAll => {
                progress::forget_all();
                self.plan = None;
                self.asks_to_forget = false;
                self.once_drawn.focus = Some(TITLE.to_string());
            }
            Message::BeginAnew => self.begin_anew(),
            of_lesson => {
                let Reading::Open(open) = &mut self.reading else { return false };
                return update(open, of_lesson, &self.send, &mut self.once_drawn);
            }
        }
        true
    }

    fn view(&self, _: &Context<Self>) -> Html {
        self.draw()
    }
}

/// Carries out what concerns the open lesson alone.
fn update(open: &mut Open, message: Message, send: &Callback<Message>, once_drawn: &mut OnceDrawn) -> bool {
    match message {
        Message::CardsRead { lesson, cards } if lesson == open.name => open.cards = Rc::new(cards),
        Message::Draft { prediction, predicted } => {
            match predicted {
                Some(predicted) => open.drafts.insert(prediction, predicted),
                None => open.drafts.remove(&prediction),
            };
        }
        Message::Searched(task, found) => open.searched(task, *found),
        Message::Predict(id) => {
            if open.predict(&id) {
                // The button is gone that was pressed.
                once_drawn.focus = Some(format!("{id}-outcome"));
                let asked = open.lesson.predictions().find(|asked| asked.id == id);
                once_drawn.show = asked.map(|asked| element_id(&asked.figure));
            }
        }
        Message::Came { figure, came } => open.hear(figure, &came),
        Message::Attempted { figure, attempt } => open.note_attempt(figure, attempt),
        Message::Student(name) => open.hand_in.student = name,
        Message::StudentId(id) => open.hand_in.student_id = id,
        Message::Write { question, text } => open.write(question, text),
        Message::Answer(id) => {
            open.answer(&id);
            once_drawn.focus = Some(format!("{id}-outcome"));
        }
        Message::Save => open.save(send),
        Message::Replayed(name, replayed) if name == open.name => open.replayed(*replayed),
        Message::TakeSeed => open.take_seed(seed_of(&open.hand_in.student)),
        _ => return false,
    }
    true
}

impl Learn {
    fn go(&mut self, path: &str) {
        self.card = None;
        self.asks_to_forget = false;
        self.reading = Reading::Nothing;
        let (path, sheet) = Sheet::split(path);
        let (path, alone) = path.split_once(FIGURE).map_or((path, None), |(lesson, id)| (lesson, Some(id)));
        (self.sheet, self.alone) = (sheet, alone.map(str::to_string));
        self.place = match path {
            "" => Place::Way,
            "glossary" => Place::Glossary,
            name => Place::Lesson(name.to_string()),
        };
        gallery::set_title(text!("header.learn"));
        if let Place::Lesson(name) = &self.place {
            self.reading = Reading::Loading;
            let (send, name) = (self.send.clone(), name.clone());
            yew::platform::spawn_local(async move {
                let text = read_lesson(&name).await;
                send.emit(Message::LessonRead { name, text });
            });
        }
        if self.place != Place::Way && !matches!(self.glossary, Some(Ok(_))) {
            let send = self.send.clone();
            yew::platform::spawn_local(async move {
                let glossary = site::read(GLOSSARY).await.and_then(|text| Glossary::parse(&text));
                send.emit(Message::GlossaryRead(glossary));
            });
        }
    }

    fn lesson_read(&mut self, name: &str, text: Result<String, String>) {
        // Somebody may have gone elsewhere meanwhile.
        if !matches!(&self.place, Place::Lesson(wanted) if wanted == name) {
            return;
        }
        self.reading = match text.map(|text| Lesson::parse(&text)) {
            Err(why) => Reading::Failed(why),
            Ok(Err(mistakes)) => Reading::Wrong(mistakes),
            Ok(Ok(lesson)) => {
                if let Some(tag) = lesson.language.clone() {
                    yew::platform::spawn_local(crate::language::follow_lesson(tag));
                }
                gallery::set_title(lesson.heading());
                progress::keep_last_lesson(name);
                self.read_cards(name, &lesson);
                Reading::Open(Box::new(Open::new(name, lesson, &self.send)))
            }
        };
    }

    fn read_cards(&self, name: &str, lesson: &Lesson) {
        let mut scenarios: Vec<gallery::Listed> = Vec::new();
        for live in lesson.figures().filter(|live| !live.figure.scenario.is_empty()) {
            let listed = gallery::Listed { name: live.figure.scenario.clone(), ..Default::default() };
            if !scenarios.contains(&listed) {
                scenarios.push(listed);
            }
        }
        let (send, lesson) = (self.send.clone(), name.to_string());
        yew::platform::spawn_local(async move {
            // A scenario that is not there is said to be so by its figure.
            let cards = gallery::read_cards(scenarios).await.unwrap_or_default();
            send.emit(Message::CardsRead { lesson, cards });
        });
    }

    fn begin_anew(&mut self) {
        let Reading::Open(open) = &self.reading else { return };
        progress::forget(&open.name);
        let cards = open.cards.clone();
        let mut anew = Open::new(&open.name, (*open.lesson).clone(), &self.send);
        anew.cards = cards;
        anew.progress.restarts = open.progress.restarts.saturating_add(1);
        anew.keep();
        self.round += 1;
        self.asks_to_forget = false;
        self.reading = Reading::Open(Box::new(anew));
        self.once_drawn.focus = Some(TITLE.to_string());
    }
}

/// The heading of whatever the page shows.
pub const TITLE: &str = "learn-title";

/// Brings a figure that begins to run into sight, whole if it can be.
fn show(id: &str) {
    if let Some(figure) = web_sys::window().and_then(|window| window.document()?.get_element_by_id(id)) {
        let nearest = ScrollIntoViewOptions::new();
        nearest.set_block(ScrollLogicalPosition::Nearest);
        figure.scroll_into_view_with_scroll_into_view_options(&nearest);
    }
}

/// False where there is no such element.
fn focus(id: &str) -> bool {
    let element = web_sys::window().and_then(|window| window.document()?.get_element_by_id(id));
    let element = element.as_ref().and_then(|element| element.dyn_ref::<HtmlElement>());
    element.is_some_and(|element| element.focus().is_ok())
}

pub async fn read_entries() -> Result<Vec<Entry>, String> {
    read_index(FOLDER).await
}

/// The list of a folder of content.
pub async fn read_index(folder: &str) -> Result<Vec<Entry>, String> {
    let name = format!("{folder}/index.json");
    let tree =
        parse_tree(&site::read(&name).await?).map_err(|error| text!("learn.bad_index", name, error))?;
    read(&tree).map_err(|error| format!("{name}: {error}"))
}

/// The text of a lesson, in the reader's language if the site has it.
pub async fn read_lesson(name: &str) -> Result<String, String> {
    if !gallery::is_name(name) {
        return Err(text!("learn.no_lesson", name));
    }
    let english = site::read(&format!("{FOLDER}/{name}.md")).await?;
    match lesson_file(name, &english) {
        Some(file) => Ok(site::read(&file).await.unwrap_or(english)),
        None => Ok(english),
    }
}
