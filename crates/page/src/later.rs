//! Lazy loading: views whose code is fetched when they are first shown.
//!
//! This keeps the initial download small. [`later!`] renders a [`View`] as [`draw`](crate::view::draw) does,
//! but with code from a separate part of the site's WebAssembly, which is loaded once. The build
//! (`xtask/src/parts.rs`) moves into that part all code that nothing else calls. The view value itself is
//! created at once, so its type should be cheap to create, compare and drop.
//!
//! **To load code later.** Replace `draw(BillPanel { … })` with `later!(panels, BillPanel { … })`. That moves
//! the view's code, and everything that only it needs, into the part `panels`. A new name creates a new part,
//! and code shared by two parts gets its own file. A part can have a style sheet (`STYLED` below). It queries
//! its worker through `crates/driver/src/question.rs`, whose messages the initial module forwards as bytes.
//! A stateful component can be wrapped in a view: see `crates/page/src/faults/form.rs`. For code that is not
//! a view, put the entry function in `in_later_part!` and await it: see `crates/page/src/sizing/mod.rs` in
//! the page and `worker/reports.rs` in the worker. Anything that the initial module references elsewhere
//! stays in it; `cargo xtask build` prints the size of every part.

use crate::icon::icon;
use crate::placeholder;
use crate::site;
use crate::view::{View, draw_shared};
use faultline_texts::text;
use js_sys::Promise;
use std::any::Any;
use std::pin::Pin;
use std::rc::Rc;
use wasm_bindgen_futures::JsFuture;
use wasm_split_helpers::SplitLoaderError;
use yew::prelude::*;

/// Makes a function `async` and moves it, with all code that only it needs, into the named lazily loaded
/// WebAssembly part.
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

/// Renders a view with code from the named lazily loaded part: `later!(panels, Shortcuts { send })`.
macro_rules! later {
    ($part:ident, $view:ident { $($field:tt)* }) => {{
        #[allow(non_snake_case)]
        fn load() -> $crate::later::Loading {
            // Code that only this function needs goes into the lazy part. The function's name is exported, so
            // it must be unique.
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

/// A function that renders a type-erased view.
pub type Draw = fn(Rc<dyn Any>) -> Html;
/// A future that resolves when a view's rendering code has loaded. A failed load can be retried.
pub type Loading = Pin<Box<dyn Future<Output = Result<Draw, SplitLoaderError>>>>;

/// Renders a view once `load` has fetched its code. Used by [`later!`].
pub fn draw_later(part: &'static str, name: &'static str, load: fn() -> Loading, view: impl Any) -> Html {
    // The key separates different view types at the same position.
    html! { <Later key={name} {part} {load} view={Rc::new(view) as Rc<dyn Any>} /> }
}

/// The lazily loaded WebAssembly modules that have their own style sheet, `static/<part>.css`.
const STYLED: &[&str] = &[
    "board",
    "breaking",
    "by_hand",
    "campaign",
    "finder",
    "guided",
    "interview",
    "lab",
    "learn",
    "on_call",
    "print",
    "program",
    "rows",
    "sharding",
    "study",
    "tables",
    "teach",
];

/// Starts loading the style sheet of a lazily loaded module, and returns a future that resolves on success or
/// failure. Returns `None` if there is no sheet or it was already requested.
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

/// Downcasts and renders a view. This is the function that [`later!`] loads lazily.
pub fn draw_as<V: View>(view: Rc<dyn Any>) -> Html {
    draw_shared(view.downcast::<V>().expect("a view is drawn as what it was made as"))
}

#[derive(Properties)]
struct Props {
    part: &'static str,
    load: fn() -> Loading,
    view: Rc<dyn Any>,
}

/// Compares by pointer, since only the lazily loaded code can compare the views themselves.
impl PartialEq for Props {
    fn eq(&self, other: &Props) -> bool {
        Rc::ptr_eq(&self.view, &other.view)
    }
}

enum Act {
    Load,
    Loaded(Result<Draw, SplitLoaderError>),
}

/// The component that shows a placeholder until a view's code has loaded, and then the view.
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
            None => placeholder::of(context.props().part).unwrap_or_else(
                || html! { <p class="notice loads" role="status">{ text!("page.loading") }</p> },
            ),
        }
    }
}
