//! Walkthroughs on the page: their list (`#/walkthrough`), one [`step`] at a time (`#/walkthrough/chat/requirements`), and the [`summary`]
//! on paper (`#/walkthrough/chat/print`). The format is [`faultline_learn::walkthrough`].

mod results;
mod step;
mod summary;

use crate::dialog::{Anchor, Dialog};
use crate::gallery::{is_name, set_title};
use crate::later::later;
use crate::learn::{self, Entry, Explained, GLOSSARY, meaning, read_index};
use crate::storage::keys::WALKTHROUGH;
use crate::view::View;
use crate::{site, storage};
use faultline_learn::claim::Claim;
use faultline_learn::glossary::Glossary;
use faultline_learn::lesson::Lesson;
use faultline_learn::text::words;
use faultline_learn::walkthrough::{Step, steps};
use faultline_texts::text;
use std::rc::Rc;
use summary::Summary;
use web_sys::HtmlElement;
use yew::prelude::*;

const FOLDER: &str = "static/walkthroughs";
/// The URL segment, used in place of a step, for the printable summary.
const PRINT: &str = "print";

#[derive(Clone, PartialEq, Properties)]
pub struct WalkthroughPage {
    /// The URL path `question/step`. Both segments are optional.
    pub path: AttrValue,
}

impl WalkthroughPage {
    fn name_and_step(&self) -> (&str, &str) {
        self.path.split_once('/').unwrap_or((&self.path, ""))
    }
}

impl View for WalkthroughPage {
    fn view(&self) -> Html {
        html! { <Reader key={self.name_and_step().0.to_string()} ..self.clone() /> }
    }
}

/// Returns whether the reader has reached a walkthrough's last step.
pub fn is_read(name: &str) -> bool {
    storage::read_text(&format!("{WALKTHROUGH}{name}")).is_some()
}

/// Loads the index of walkthroughs. Empty if the site has none.
pub async fn listed() -> Vec<Entry> {
    read_index(FOLDER).await.unwrap_or_default()
}

enum Loaded {
    /// The list of walkthroughs, with an error if the requested one could not be opened.
    List(Vec<Entry>, Option<String>),
    Open(Rc<Lesson>),
}

enum Act {
    Loaded(Loaded),
    GlossaryRead(Option<Glossary>),
    /// Shows the run of the step's figure with this id.
    Choose(String),
    Explain(Option<(Explained, Anchor)>),
}

struct Reader {
    act: Callback<Act>,
    /// The callback for clicks on glossary terms and measured numbers in the text.
    explain: Callback<learn::Message>,
    loaded: Option<Loaded>,
    glossary: Option<Glossary>,
    chosen: Option<String>,
    card: Option<(Explained, Anchor)>,
    heading: NodeRef,
    has_moved: bool,
}

impl Component for Reader {
    type Message = Act;
    type Properties = WalkthroughPage;

    fn create(context: &Context<Self>) -> Reader {
        let link = context.link();
        let name = context.props().name_and_step().0.to_string();
        link.send_future(async move { Act::Loaded(load(&name).await) });
        link.send_future(async {
            Act::GlossaryRead(site::read(GLOSSARY).await.and_then(|text| Glossary::parse(&text)).ok())
        });
        let explain = link.batch_callback(|message| match message {
            learn::Message::Explain(explained, anchor) => Some(Act::Explain(Some((explained, anchor)))),
            _ => None,
        });
        let act = link.callback(|act| act);
        Reader {
            act,
            explain,
            loaded: None,
            glossary: None,
            chosen: None,
            card: None,
            heading: NodeRef::default(),
            has_moved: false,
        }
    }

    fn changed(&mut self, _: &Context<Self>, _: &WalkthroughPage) -> bool {
        (self.card, self.has_moved) = (None, true);
        true
    }

    fn update(&mut self, _: &Context<Self>, act: Act) -> bool {
        match act {
            Act::Loaded(loaded) => {
                set_title(if let Loaded::Open(lesson) = &loaded {
                    &lesson.title
                } else {
                    text!("walk.title")
                });
                self.loaded = Some(loaded);
            }
            Act::GlossaryRead(glossary) => self.glossary = glossary,
            Act::Choose(figure) => (self.chosen, self.card) = (Some(figure), None),
            Act::Explain(card) => self.card = card,
        }
        true
    }

    fn rendered(&mut self, context: &Context<Self>, _: bool) {
        let (name, step) = context.props().name_and_step();
        if matches!(&self.loaded, Some(Loaded::Open(lesson)) if steps(lesson).last().is_some_and(|last| last.id == step))
        {
            storage::write_text(&format!("{WALKTHROUGH}{name}"), "read");
        }
        // A new step starts at the top, for both scrolling and focus.
        if std::mem::take(&mut self.has_moved)
            && let Some((heading, window)) = self.heading.cast::<HtmlElement>().zip(web_sys::window())
        {
            let _ = heading.focus();
            window.scroll_to_with_x_and_y(0.0, 0.0);
        }
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let (name, step) = context.props().name_and_step();
        match &self.loaded {
            None => html! { <main class="waiting"><p role="status">{ text!("learn.loading") }</p></main> },
            Some(Loaded::List(entries, failure)) => list(entries, failure.as_deref()),
            Some(Loaded::Open(lesson)) if step == PRINT => {
                later!(print, Summary { name: name.to_string(), lesson: lesson.clone() })
            }
            Some(Loaded::Open(lesson)) => {
                let steps = steps(lesson);
                let place = steps.iter().position(|one| one.id == step).unwrap_or(0);
                let walk = step::StepView { reader: self, name, lesson, steps: &steps, place };
                html! { <>{ walk.view() }{ self.card(name, &steps) }</> }
            }
        }
    }
}

impl Reader {
    /// Renders the open popup, which explains a term or the origin of a number.
    fn card(&self, name: &str, steps: &[Step]) -> Html {
        let Some((explained, anchor)) = &self.card else { return Html::default() };
        let (title, content) = match explained {
            Explained::Term(term) => match self.glossary.as_ref().and_then(|glossary| glossary.find(term)) {
                Some(entry) => (entry.term.clone(), meaning(entry)),
                None => (term.clone(), html! { <p>{ text!("learn.not_explained") }</p> }),
            },
            Explained::Claim(claim) => {
                (claim.text.clone(), self.origin(claim, name, steps).unwrap_or_default())
            }
        };
        html! { <Dialog {title} class={classes!("explains")} anchor={*anchor} on_close={self.act.reform(|()| Act::Explain(None))}>{ content }</Dialog> }
    }

    fn origin(&self, claim: &Claim, name: &str, steps: &[Step]) -> Option<Html> {
        let expression = html! { <p class="expression"><code>{ claim.expression.clone() }</code></p> };
        if !claim.expression.contains(char::is_alphabetic) {
            return Some(html! { <><p>{ text!("walk.calculated") }</p>{ expression }</> });
        }
        let mut figures = steps.iter().flat_map(|step| step.figures.iter().map(move |live| (step, live)));
        let (step, live) = figures.find(|(_, live)| live.id == claim.of)?;
        let id = live.id.clone();
        Some(html! {
            <>
                <p>{ text!("walk.measured", run = live.figure.caption, step = words(step.title)) }</p>
                { expression }
                <a class="button" href={address(name, &step.id)} onclick={self.act.reform(move |_| Act::Choose(id.clone()))}>{ text!("walk.show-run") }</a>
            </>
        })
    }
}

fn address(name: &str, step: &str) -> String {
    format!("#/walkthrough/{name}/{step}")
}

async fn load(name: &str) -> Loaded {
    if name.is_empty() {
        return Loaded::List(listed().await, None);
    }
    match read(name).await {
        Ok(lesson) => Loaded::Open(Rc::new(lesson)),
        Err(why) => Loaded::List(listed().await, Some(why)),
    }
}

async fn read(name: &str) -> Result<Lesson, String> {
    let file = format!("{FOLDER}/{name}.md");
    let text = if is_name(name) { site::read(&file).await } else { Err(text!("walk.no-such", name)) }?;
    let lesson = Lesson::parse(&text).map_err(|mistakes| {
        format!("{file}: {}", Vec::from_iter(mistakes.iter().map(ToString::to_string)).join("; "))
    })?;
    if steps(&lesson).is_empty() { Err(text!("walk.no-steps", file)) } else { Ok(lesson) }
}

fn list(entries: &[Entry], failure: Option<&str>) -> Html {
    let card = |entry: &Entry| {
        html! {
            <li class="card" lang="en">
                <h2><a href={format!("#/walkthrough/{}", entry.name())}>{ entry.title.clone() }</a></h2>
                <p class="question">{ entry.about.clone() }</p>
                <p class="card-foot" lang={faultline_texts::language()}>{ text!("learn.minutes", minutes = entry.minutes) }</p>
            </li>
        }
    };
    html! {
        <main class="gallery walk-list">
            if let Some(why) = failure { <p class="live-problem" role="alert">{ why }</p> }
            <div class="gallery-head"><h1>{ text!("walk.title") }</h1><p>{ text!("walk.intro") }</p>{ crate::language::english_note() }</div>
            <ul class="cards">{ for entries.iter().map(card) }</ul>
        </main>
    }
}
