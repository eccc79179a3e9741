//! A modal dialog for forms, menus and lists. Escape or a click outside closes it.

use faultline_texts::text;
use wasm_bindgen::JsCast;
use web_sys::{HtmlDialogElement, HtmlElement, MouseEvent};
use yew::prelude::*;

/// A dialog's position in the window, in CSS pixels. `None` centres the dialog.
pub type Anchor = Option<(f64, f64)>;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub title: AttrValue,
    #[prop_or_default]
    pub class: Classes,
    #[prop_or_default]
    pub anchor: Anchor,
    pub on_close: Callback<()>,
    pub children: Html,
}

/// A modal dialog. The browser traps the focus inside, and restores it on close.
#[component]
pub fn Dialog(props: &Props) -> Html {
    let element = use_node_ref();
    {
        let element = element.clone();
        let anchor = props.anchor;
        use_effect_with((), move |_| {
            let dialog = element.cast::<HtmlDialogElement>();
            if let Some(dialog) = &dialog {
                place(dialog, anchor);
                // Fails only if the dialog is already open.
                let _ = dialog.show_modal();
                if dialog.matches(".menu:not(:has([autofocus]))").unwrap_or(false) {
                    crate::focus::go_to("dialog[open] .menu-list button");
                }
            }
            move || {
                if let Some(dialog) = dialog {
                    dialog.close();
                }
            }
        });
    }
    let oncancel = {
        let on_close = props.on_close.clone();
        Callback::from(move |event: Event| {
            event.prevent_default();
            on_close.emit(());
        })
    };
    let onclick = {
        let (on_close, element) = (props.on_close.clone(), element.clone());
        Callback::from(move |event: MouseEvent| {
            let is_beside =
                event.target() == element.cast::<HtmlElement>().map(|element| element.unchecked_into());
            if is_beside {
                on_close.emit(());
            }
        })
    };
    let close = props.on_close.reform(|_: MouseEvent| ());
    html! {
        <dialog ref={element} class={classes!("dialog", props.anchor.map(|_| "anchored"), props.class.clone())}
            aria-label={props.title.clone()} {oncancel} {onclick}>
            <div class="dialog-body">
                <div class="dialog-head">
                    <h2>{ props.title.clone() }</h2>
                    <button class="plain close" aria-label={text!("page.close")} onclick={close}>{ crate::icon::icon("close") }</button>
                </div>
                { props.children.clone() }
            </div>
        </dialog>
    }
}

/// Returns a dialog position near the clicked element: to its left at the window's right edge, and otherwise
/// below it.
pub fn beside(event: &MouseEvent) -> Anchor {
    let pressed = event.target()?.dyn_into::<web_sys::Element>().ok()?;
    let place = pressed.closest("button").ok().flatten().unwrap_or(pressed).get_bounding_client_rect();
    let width = web_sys::window()?.inner_width().ok()?.as_f64()?;
    if place.left() > width * 0.7 && width > 1_000.0 {
        Some((place.left() - 340.0, place.top() - 20.0))
    } else {
        Some((place.left(), place.bottom() + 6.0))
    }
}

/// Returns a dialog position below the clicked element.
pub fn below(event: &MouseEvent) -> Anchor {
    let pressed = event.target()?.dyn_into::<web_sys::Element>().ok()?;
    let place = pressed.closest("button").ok().flatten().unwrap_or(pressed).get_bounding_client_rect();
    Some((place.left(), place.bottom() + 6.0))
}

/// Positions an anchored dialog. The style sheet keeps the dialog inside the window.
fn place(dialog: &HtmlDialogElement, anchor: Anchor) {
    if let Some((x, y)) = anchor {
        let style = dialog.unchecked_ref::<HtmlElement>().style();
        let _ = style.set_property("--x", &format!("{x:.0}px"));
        let _ = style.set_property("--y", &format!("{y:.0}px"));
    }
}
