//! Views whose code is loaded when they are first shown.
//!
//! The first page is a small download because what is opened by a press is not in it. [`later!`] draws a
//! [`View`] as [`draw`](super::view::draw) does, by code of a later part of the site's WebAssembly, which is loaded
//! once. What goes there is found out when the site is built (`xtask/src/parts.rs`): all that nothing else calls.
//! The view itself, a plain value, is made at once; so its type should not be costly to make, to compare or to drop.
//!
//! **To load code later.** What is seen after a press is drawn by `later!(panels, BillPanel { … })` in place of
//! `draw(BillPanel { … })`: that one line puts its code, and all that only it needs, into the part `panels`, which is loaded
//! when it is first drawn. A new name makes a new part; what two parts share is a file of its own. A part can have a style
//! sheet (`STYLED` below), and asks its worker by `crates/session/src/question.rs`, which the first page carries as bytes. A
//! component with a state of its own is a view too: `crates/page/src/faults/form.rs`. What is no view begins with a function
//! inside `in_later_part!`, which its callers await: `crates/page/src/sizing/mod.rs` in the page, `worker/reports.rs` in
//! the worker. What the first page mentions anywhere else stays in it: `cargo xtask build` prints the size of every part.

use super::first_words;
use super::icon::icon;
use super::site;
use super::view::{View, draw_shared};
use faultline_texts::text;
use js_sys::Promise;
use std::any::Any;
use std::pin::Pin;
use std::rc::Rc;
use wasm_bindgen_futures::JsFuture;
use wasm_split_helpers::SplitLoaderError;
use yew::prelude::*;

/// Makes a function `async`, and puts it into the named part of the site's WebAssembly, with all that only it needs.
#[cfg(feature = "split")]
#[macro_export]
macro_rules! in_later_part {
    ($part:ident, $(#[$doc:meta])* $visibility:vis fn $($rest:tt)*) => {
        $(#[$doc])*
        #[wasm_split_helpers::wasm_split($part, fallible)]
        $visibility fn $($rest)*
    };
}

/// Makes a function `async`. Without the feature `split` the page is one module, and nothing has to be loaded.
#[cfg(not(feature = "split"))]
#[macro_export]
macro_rules! in_later_part {
    ($part:ident, $(#[$doc:meta])* $visibility:vis fn $($rest:tt)*) => {
        $(#[$doc])*
        $visibility async fn $($rest)*
    };
}

/// Draws a view by code of the part that is named first: `later!(panels, Shortcuts { send })`.
macro_rules! later {
    ($part:ident, $view:ident { $($field:tt)* }) => {{
        #[allow(non_snake_case)]
        fn load() -> $crate::later::Loading {
            // What only this function needs is in the later part. Its name stands in the module, and must be its own.
            $crate::in_later_part! {
                $part,
                fn $view() -> Result<$crate::later::Draw, wasm_split_helpers::SplitLoaderError> {
                    Ok($crate::later::draw_as::<$view>)
                }
            }
            Box::pin($view())
        }
        $crate::later::draw_later(stringify!($part), stringify!($view), load, $view { $($field)* })
    }};
}
pub(crate) use later;

/// Draws a view of one type.
pub type Draw = fn(Rc<dyn Any>) -> Html;
/// Ends when what draws a view is there. It can be asked for again where it failed.
pub type Loading = Pin<Box<dyn Future<Output = Result<Draw, SplitLoaderError>>>>;

/// For [`later!`].
pub fn draw_later(part: &'static str, name: &'static str, load: fn() -> Loading, view: impl Any) -> Html {
    // By the key, one kind of view is told from another in its place.
    html! { <Later key={name} {part} {load} view={Rc::new(view) as Rc<dyn Any>} /> }
}

/// Parts with a style sheet of their own, `static/<part>.css`.
const STYLED: &[&str] = &[
    "board",
    "breaking",
    "by_hand",
    "finder",
    "first",
    "guided",
    "interview",
    "learn",
    "on_call",
    "print",
    "study",
    "teach",
];

/// Asks for the style sheet of a part, if it has one that was not asked for yet. What it returns ends when that is there, or could
/// not be loaded.
pub fn begin_to_load_styles(part: &str) -> Option<JsFuture> {
    let name = format!("{part}.css");
    let document = web_sys::window()?.document()?;
    if !STYLED.contains(&part) || document.get_element_by_id(&name).is_some() {
        return None;
    }
    let link = document.create_element("link").ok()?;
    link.set_id(&name);
    let _ = link.set_attribute("rel", "stylesheet");
    let _ = link.set_attribute("href", &site::address(&name));
    let loaded = Promise::new(&mut |resolve, _| {
        for event in ["load", "error"] {
            let _ = link.add_event_listener_with_callback(event, &resolve);
        }
    });
    document.head()?.append_child(&link).ok()?;
    Some(JsFuture::from(loaded))
}

/// For [`later!`]: what is loaded.
pub fn draw_as<V: View>(view: Rc<dyn Any>) -> Html {
    draw_shared(view.downcast::<V>().expect("a view is drawn as what it was made as"))
}

#[derive(Properties)]
struct Props {
    part: &'static str,
    load: fn() -> Loading,
    view: Rc<dyn Any>,
}

/// Whether two views are the same is known to the code that draws them.
impl PartialEq for Props {
    fn eq(&self, other: &Props) -> bool {
        Rc::ptr_eq(&self.view, &other.view)
    }
}

enum Act {
    Load,
    Loaded(Result<Draw, SplitLoaderError>),
}

/// Nothing while it is loaded, which takes a moment at most where the connection is good.
struct Later {
    draw: Option<Result<Draw, SplitLoaderError>>,
}

impl Component for Later {
    type Message = Act;
    type Properties = Props;

    fn create(context: &Context<Self>) -> Later {
        context.link().send_message(Act::Load);
        Later { draw: None }
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        match act {
            Act::Load => {
                self.draw = None;
                let (part, loading, link) =
                    (context.props().part, (context.props().load)(), context.link().clone());
                yew::platform::spawn_local(async move {
                    let styles = begin_to_load_styles(part);
                    let draw = loading.await;
                    if let Some(styles) = styles {
                        let _ = styles.await;
                    }
                    link.send_message(Act::Loaded(draw));
                });
            }
            Act::Loaded(draw) => self.draw = Some(draw),
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        match &self.draw {
            Some(Ok(draw)) => draw(context.props().view.clone()),
            Some(Err(_)) => html! {
                <div class="notice refusal" role="alert">
                    { icon("warning") }
                    <p>{ text!("page.part-failed") }</p>
                    <button onclick={context.link().callback(|_| Act::Load)}>{ text!("page.try-again") }</button>
                </div>
            },
            None => first_words::of(context.props().part).unwrap_or_else(
                || html! { <p class="notice loads" role="status">{ text!("page.loading") }</p> },
            ),
        }
    }
}
