//! Turns the addresses of exercises, plans and labs into their pages.
//!
//! | address | page |
//! |---|---|
//! | `#/exercise` | all kinds |
//! | `#/exercise/repeat` | the kinds that were missed |
//! | `#/exercise/KIND`, `…/LEVEL`, `…/LEVEL/SEED` | one exercise after the other |
//! | `#/exercise/KIND/LEVEL/SEED/worksheet`, `…/answers` | a sheet to print |
//! | `#/plan` | the site's plans |
//! | `#/plan/new` | the editor |
//! | `#/plan/ID/…` | one plan, by its name or its link: see [`PlanPage`] |
//! | `#/lab/…` | see [`Labs`] |

use crate::exercise::{KindPage, KindsPage, RepeatPage};
use crate::lab::Labs;
use crate::later::later;
use crate::plan::{Editor, PlanPage, PlansPage};
use crate::playground::marked;
use crate::view::View;
use faultline_texts::text;
use web_sys::HtmlElement;
use yew::prelude::*;

/// Renders the exercise or plan page for `path`. `visit` counts navigations, since a page can change its own
/// URL while shown.
pub fn page(path: AttrValue, visit: u32) -> Html {
    later!(learn, WithLessonStyles { path, visit })
}

/// A wrapper that loads the lesson style sheet, which the study pages also use.
#[derive(PartialEq)]
struct WithLessonStyles {
    path: AttrValue,
    visit: u32,
}

impl View for WithLessonStyles {
    fn view(&self) -> Html {
        if self.path.starts_with("lab") {
            return later!(lab, Labs { path: self.path.clone(), visit: self.visit });
        }
        later!(study, StudyPage { path: self.path.clone(), visit: self.visit })
    }
}

#[derive(PartialEq)]
struct StudyPage {
    path: AttrValue,
    visit: u32,
}

impl View for StudyPage {
    fn view(&self) -> Html {
        let key = format!("{} {}", self.visit, self.path);
        let steps: Vec<&str> = self.path.split('/').collect();
        let page = match steps[..] {
            ["exercise"] => html! { <KindsPage {key} /> },
            ["exercise", "repeat"] => html! { <RepeatPage {key} /> },
            ["exercise", ..] => html! { <KindPage {key} path={steps[1..].join("/")} /> },
            [_, "new"] => html! { <Editor {key} /> },
            [_, id, ..] => html! { <PlanPage {key} id={id.to_string()} path={steps[2..].join("/")} /> },
            _ => html! { <PlansPage {key} /> },
        };
        html! { <>{ page }</> }
    }
}

/// A hook that starts a future on the first render, and returns its result once it is ready.
#[hook]
pub fn use_loaded<T, F, L>(load: L) -> Option<T>
where
    T: Clone + 'static,
    F: Future<Output = T> + 'static,
    L: FnOnce() -> F + 'static,
{
    let loaded = use_state(|| None);
    let setter = loaded.setter();
    use_effect_with((), move |()| yew::platform::spawn_local(async move { setter.set(Some(load().await)) }));
    (*loaded).clone()
}

#[derive(Properties, PartialEq)]
pub struct HeadProps {
    pub title: AttrValue,
    /// The label and URL of the Back link above the title.
    pub back: (AttrValue, AttrValue),
    #[prop_or_default]
    pub children: Html,
}

/// A page heading. On mount it sets the tab's title, takes the focus and scrolls to the top.
#[component]
pub fn Head(props: &HeadProps) -> Html {
    let heading = use_node_ref();
    let (element, title) = (heading.clone(), props.title.clone());
    use_effect_with((), move |()| {
        crate::gallery::set_title(&title);
        // An iframe must not steal the focus from the embedding page.
        if let Some((heading, window)) = element.cast::<HtmlElement>().zip(web_sys::window())
            && window.document().is_some_and(|document| document.has_focus() == Ok(true))
        {
            let _ = heading.focus();
            window.scroll_to_with_x_and_y(0.0, 0.0);
        }
    });
    html! {
        <div class="gallery-head">
            <p class="where"><a href={props.back.1.clone()}>{ props.back.0.clone() }</a></p>
            <h1 ref={heading} tabindex="-1">{ props.title.clone() }</h1>
            { props.children.clone() }
        </div>
    }
}

pub fn waiting() -> Html {
    html! { <main class="waiting"><p role="status">{ text!("page.loading") }</p></main> }
}

/// Renders an error page for a URL that cannot be opened.
pub fn failed(why: String, back: (AttrValue, AttrValue)) -> Html {
    html! { <main class="gallery learn"><Head title={text!("study.cannot")} {back}><p role="alert">{ marked(&why) }</p></Head></main> }
}

/// Returns a random seed from 1 to 999,999.
pub fn random_seed() -> u64 {
    1 + (js_sys::Math::random() * 999_999.0) as u64
}
