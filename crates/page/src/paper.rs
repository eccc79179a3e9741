//! A printable sheet, shown instead of the page, in the light theme and at paper width.
//!
//! Pictures and charts are drawn for one size and theme, and printing leaves no time to redraw them. So the
//! sheet looks on screen as it will on paper. Its styles are in `static/print.css`, which loads with the part
//! `print`.
//!
//! **To print something.** Put a view inside `Paper`, render it with `later!(print, …)`, and add its styles
//! to `static/print.css`. Test: `tests/browser/print.test.mjs`.

use crate::theme::Theme;
use faultline_texts::text;
use web_sys::HtmlElement;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    /// Navigation links or buttons for the bar above the sheet.
    pub toolbar: Html,
    /// A status message while the sheet is not ready to print, or `None` when it is ready.
    #[prop_or_default]
    pub waits: Option<String>,
    pub children: Html,
}

pub struct Paper {
    /// The theme to restore when the sheet closes.
    theme: Theme,
    element: NodeRef,
}

impl Component for Paper {
    type Message = ();
    type Properties = Props;

    fn create(_: &Context<Self>) -> Paper {
        let theme = Theme::current();
        Theme::Light.apply();
        Paper { theme, element: NodeRef::default() }
    }

    fn rendered(&mut self, _: &Context<Self>, first: bool) {
        if let Some(element) = self.element.cast::<HtmlElement>().filter(|_| first) {
            let _ = element.focus();
        }
    }

    fn destroy(&mut self, _: &Context<Self>) {
        self.theme.apply();
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let Props { toolbar, waits, children } = context.props();
        let Some(body) = web_sys::window().and_then(|window| window.document()?.body()) else {
            return Html::default();
        };
        // Fails only if the browser cannot print.
        let print = |_| drop(web_sys::window().map(|window| window.print()));
        // The hidden page's shortcuts must not change the sheet.
        let onkeydown = |event: KeyboardEvent| event.stop_propagation();
        let paper = html! {
            <main class="paper" {onkeydown}>
                <div class="paper-bar" ref={self.element.clone()} tabindex="-1">
                    <button class="primary" disabled={waits.is_some()} onclick={print}>{ text!("print.now") }</button>
                    { toolbar.clone() }
                    <p role="status">{ waits.clone().unwrap_or_default() }</p>
                </div>
                <div class="paper-sheet">{ children.clone() }</div>
            </main>
        };
        create_portal(paper, body.into())
    }
}
