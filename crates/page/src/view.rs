//! Views: plain values that render to HTML, and re-render only when they change.
//!
//! Yew compiles its lifecycle code once per component type, at 7 kB each. So a stateless piece of UI is a
//! value that implements [`View`], and a single component, [`Drawn`], renders them all.
//!
//! **To focus something that is about to be rendered.** Do it in the component's `rendered`, as
//! `crates/page/src/learn/state.rs` does. Do not use a timer: on a slow device it fires after the next key
//! press. The build removes Yew's own timer for the same reason (`xtask/src/scheduler.rs`). Test:
//! `tests/browser/order.test.mjs`.

use std::any::Any;
use std::rc::Rc;
use yew::prelude::*;
use yew::virtual_dom::Key;

/// A stateless piece of UI.
pub trait View: PartialEq + 'static {
    fn view(&self) -> Html;
}

/// Renders a view, and re-renders it only when it changes.
pub fn draw(view: impl View) -> Html {
    draw_shared(Rc::new(view))
}

/// Renders a view that is held in an `Rc`.
pub fn draw_shared(view: Rc<impl View>) -> Html {
    html! { <Drawn view={AnyView(view)} /> }
}

/// Renders a view as a keyed list item.
pub fn draw_keyed(key: impl Into<Key>, view: impl View) -> Html {
    html! { <Drawn key={key.into()} view={AnyView(Rc::new(view))} /> }
}

/// A type-erased view.
#[derive(Clone)]
struct AnyView(Rc<dyn ErasedView>);

trait ErasedView {
    fn view(&self) -> Html;
    fn is_same(&self, other: &dyn Any) -> bool;
    fn as_any(&self) -> &dyn Any;
}

impl<V: View> ErasedView for V {
    fn view(&self) -> Html {
        View::view(self)
    }

    fn is_same(&self, other: &dyn Any) -> bool {
        other.downcast_ref::<V>().is_some_and(|other| self == other)
    }

    fn as_any(&self) -> &dyn Any {
        self
    }
}

impl PartialEq for AnyView {
    fn eq(&self, other: &AnyView) -> bool {
        self.0.is_same(other.0.as_any())
    }
}

#[derive(Properties, PartialEq)]
struct DrawnProps {
    view: AnyView,
}

#[component]
fn Drawn(props: &DrawnProps) -> Html {
    props.view.0.view()
}
