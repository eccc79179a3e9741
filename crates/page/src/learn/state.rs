//! The Learn section's state and messages.

use super::lesson::element_id;
use super::open::Open;
use super::progress;
use super::replay::Replayed;
use super::sheet::Sheet;
use crate::dialog::Anchor;
use crate::figure::FigureOutcome;
use crate::gallery::{self, Card};
use crate::plan::{self, OpenPlan};
use crate::site;
use faultline_learn::claim::Claim;
use faultline_learn::glossary::Glossary;
use faultline_learn::hand_in::seed_of;
use faultline_learn::lab;
use faultline_learn::lesson::Lesson;
use faultline_learn::listing::Entry;
use faultline_learn::mistake::Mistake;
use faultline_learn::prediction::Predicted;
use faultline_learn::task::Attempt;
use faultline_learn::translation::{is_by_model, lesson_file};
use faultline_scenario::document::{parse_tree, read};
use faultline_texts::text;
use std::rc::Rc;
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, ScrollIntoViewOptions, ScrollLogicalPosition};
use yew::prelude::*;

pub const FOLDER: &str = "static/lessons";
/// The separator between the lesson name and the figure id in a figure's URL.
pub const FIGURE: &str = "/figure/";
pub const GLOSSARY: &str = "static/glossary.json";

/// A message for the Learn section's component.
pub enum Message {
    /// The index of lessons has loaded.
    Listed(Result<Vec<Entry>, String>),
    LabsListed(Vec<Entry>),
    GlossaryRead(Result<Glossary, String>),
    /// The reader's current study plan has loaded.
    PlanRead(Option<Rc<OpenPlan>>),
    LessonRead {
        name: String,
        text: Result<String, String>,
    },
    /// The gallery cards of a lesson's scenarios have loaded.
    CardsRead {
        lesson: String,
        cards: Vec<Card>,
    },

    /// The input for a prediction changed. `predicted` is `None` if the input is not yet a valid answer.
    Draft {
        prediction: String,
        predicted: Option<Predicted>,
    },
    Predict(String),
    /// The text of a free-text answer changed.
    Write {
        question: String,
        text: String,
    },
    /// Marks the answer to the question with this id as final.
    Answer(String),
    /// A task's fault search has finished.
    Searched(String, Box<Result<faultline_search::Finding, String>>),
    /// A figure reported on its run, which has paused, ended or is still playing.
    FigureOutcome {
        figure: usize,
        outcome: Rc<FigureOutcome>,
    },
    /// The unchanged run of a figure has ended in the background.
    UnchangedRun {
        lesson: String,
        figure: String,
        report: serde_json::Value,
    },
    /// The reader changed the steps or settings of a step-by-step figure.
    Attempted {
        figure: usize,
        attempt: Attempt,
    },
    Explain(Explained, Anchor),
    CloseCard,
    /// Scrolls to and focuses the lesson element with this id.
    Show(String),

    /// The student's name field changed.
    Student(String),
    /// The student number or e-mail field changed.
    StudentId(String),
    /// Saves the reader's work as a submission file.
    Save,
    /// The submission for the named lesson was built, or failed to build.
    Replayed(String, Box<Result<Replayed, String>>),
    /// Reruns every figure with the student's own seed.
    TakeSeed,

    /// Deletes this lesson's progress and restarts the lesson.
    BeginAnew,
    /// Shows or hides the confirmation for deleting progress in one lesson or all lessons.
    AskToForget(bool),
    ForgetAll,
}

/// The subject of an explanation popup.
#[derive(Clone, Debug, PartialEq)]
pub enum Explained {
    /// A glossary term.
    Term(String),
    /// The origin of a measured number in the text.
    Claim(Claim),
}

/// The current page within the Learn section.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LearnRoute {
    FrontPage,
    Glossary,
    Lesson(String),
}

/// The loading state of the requested lesson.
pub enum Reading {
    Nothing,
    Loading,
    Failed(String),
    /// The lesson file has errors, listed for its author.
    Wrong(Vec<Mistake>),
    Open(Box<Open>),
}

#[derive(Properties, PartialEq)]
pub struct Props {
    /// The URL path after `#/learn/`.
    pub path: AttrValue,
}

/// Ids of elements to act on after the next render. A timer could fire after the reader's next key press.
#[derive(Default)]
struct OnceDrawn {
    /// Id of the element to focus.
    focus: Option<String>,
    /// Id of the element to scroll into view afterwards.
    show: Option<String>,
}

pub struct Learn {
    pub send: Callback<Message>,
    pub entries: Option<Result<Vec<Entry>, String>>,
    pub labs: Vec<Entry>,
    pub glossary: Option<Result<Glossary, String>>,
    pub plan: Option<Rc<OpenPlan>>,
    pub place: LearnRoute,
    /// Id of the figure shown on its own, instead of its lesson.
    pub alone: Option<String>,
    /// The printable sheet shown instead of the lesson.
    pub sheet: Option<Sheet>,
    pub reading: Reading,
    pub card: Option<(Explained, Anchor)>,
    pub asks_to_forget: bool,
    once_drawn: OnceDrawn,
    /// Number of restarts of the lesson, used as a render key to recreate its figures.
    pub round: u32,
}

impl Component for Learn {
    type Message = Message;
    type Properties = Props;

    fn create(context: &Context<Self>) -> Self {
        let send = context.link().callback(|message| message);
        let sender = send.clone();
        yew::platform::spawn_local(async move { sender.emit(Message::Listed(read_entries().await)) });
        context.link().send_future(async { Message::PlanRead(plan::followed().await) });
        context
            .link()
            .send_future(async { Message::LabsListed(read_index(lab::FOLDER).await.unwrap_or_default()) });
        let mut page = Learn {
            send,
            entries: None,
            labs: Vec::new(),
            glossary: None,
            plan: None,
            place: LearnRoute::FrontPage,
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
            // A new page starts at the top, for both scrolling and focus.
            if let Some(window) = web_sys::window() {
                window.scroll_to_with_x_and_y(0.0, 0.0);
            }
            self.once_drawn.focus = Some(TITLE.to_string());
        }
        true
    }

    fn rendered(&mut self, _: &Context<Self>, _: bool) {
        if let Reading::Open(open) = &self.reading {
            super::framed::report_lesson(open);
        }
        // The heading exists only once the lesson has loaded.
        self.once_drawn.focus.take_if(|id| focus(id) || id != TITLE);
        if let Some(id) = self.once_drawn.show.take() {
            show(&id);
        }
    }

    fn update(&mut self, _: &Context<Self>, message: Message) -> bool {
        match message {
            Message::Listed(entries) => self.entries = Some(entries),
            Message::LabsListed(labs) => self.labs = labs,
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

/// Handles the messages that affect only the open lesson.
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
                // The pressed button has been removed, so move the focus.
                once_drawn.focus = Some(format!("{id}-outcome"));
                let asked = open.lesson.predictions().find(|asked| asked.id == id);
                once_drawn.show = asked.map(|asked| element_id(&asked.figure));
            }
        }
        Message::FigureOutcome { figure, outcome } => {
            open.record_run(figure, &outcome);
            open.replay_for_predictions(figure, send);
        }
        Message::UnchangedRun { lesson, figure, report } if lesson == open.name => {
            open.grade_predictions(&figure, &report);
            open.keep();
        }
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
            "" => LearnRoute::FrontPage,
            "glossary" => LearnRoute::Glossary,
            name => LearnRoute::Lesson(name.to_string()),
        };
        gallery::set_title(text!("header.learn"));
        if let LearnRoute::Lesson(name) = &self.place {
            self.reading = Reading::Loading;
            let (send, name) = (self.send.clone(), name.clone());
            yew::platform::spawn_local(async move {
                let text = read_lesson(&name).await;
                send.emit(Message::LessonRead { name, text });
            });
        }
        if self.place != LearnRoute::FrontPage && !matches!(self.glossary, Some(Ok(_))) {
            let send = self.send.clone();
            yew::platform::spawn_local(async move {
                let glossary = site::read(GLOSSARY).await.and_then(|text| Glossary::parse(&text));
                send.emit(Message::GlossaryRead(glossary));
            });
        }
    }

    fn lesson_read(&mut self, name: &str, text: Result<String, String>) {
        // The user may have navigated away meanwhile.
        if !matches!(&self.place, LearnRoute::Lesson(wanted) if wanted == name) {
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
            // A missing scenario is reported by its figure.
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

/// DOM id of the main heading in the Learn section.
pub const TITLE: &str = "learn-title";

/// Scrolls the element with this id into view, completely if it fits.
fn show(id: &str) {
    if let Some(figure) = web_sys::window().and_then(|window| window.document()?.get_element_by_id(id)) {
        let nearest = ScrollIntoViewOptions::new();
        nearest.set_block(ScrollLogicalPosition::Nearest);
        figure.scroll_into_view_with_scroll_into_view_options(&nearest);
    }
}

/// Focuses the element with this id. Returns `false` if there is no such element.
fn focus(id: &str) -> bool {
    let element = web_sys::window().and_then(|window| window.document()?.get_element_by_id(id));
    let element = element.as_ref().and_then(|element| element.dyn_ref::<HtmlElement>());
    element.is_some_and(|element| element.focus().is_ok())
}

pub async fn read_entries() -> Result<Vec<Entry>, String> {
    read_index(FOLDER).await
}

/// Loads a content folder's `index.json`.
pub async fn read_index(folder: &str) -> Result<Vec<Entry>, String> {
    let name = format!("{folder}/index.json");
    let tree =
        parse_tree(&site::read(&name).await?).map_err(|error| text!("learn.bad_index", name, error))?;
    read(&tree).map_err(|error| format!("{name}: {error}"))
}

/// Loads a lesson's text, in the reader's language if a translation exists.
pub async fn read_lesson(name: &str) -> Result<String, String> {
    if !gallery::is_name(name) {
        return Err(text!("learn.no_lesson", name));
    }
    let english = site::read(&format!("{FOLDER}/{name}.md")).await?;
    let translated = match lesson_file(name, &english) {
        Some(file) => site::read(&file).await.ok(),
        None => None,
    };
    TRANSLATED.with_borrow_mut(|names| {
        names.retain(|(other, _)| other != name);
        names.extend(translated.as_deref().map(|text| (name.to_string(), is_by_model(text))));
    });
    Ok(translated.unwrap_or(english))
}

thread_local! {
    /// The names of the lessons that were last read from a translation file, each with whether a model made it.
static TRANSLATED: std::cell::RefCell<Vec<(String, bool)>> = const { std::cell::RefCell::new(Vec::new()) };
}

/// Returns whether a model has made the translation that [`read_lesson`] last returned for this lesson, if it returned one.
pub(super) fn translated_by_model(name: &str) -> Option<bool> {
    TRANSLATED.with_borrow(|names| {
        names.iter().find(|(other, _)| other == name).map(|(_, is_by_model)| *is_by_model)
    })
}
