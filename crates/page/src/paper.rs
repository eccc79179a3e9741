//! A sheet to be printed. It is shown in place of the page, as light and as wide as paper.
//!
//! Pictures and charts are drawn for one size and one set of colours, and printing gives them no time to be drawn again. So the sheet
//! looks on the screen as it will on paper. Its styles are `static/print.css`, which comes with the part `print`.
//!
//! **To print something.** A view inside `Paper` (this file), drawn by `later!(print, …)`, with its styles in
//! `static/print.css`. Test: `tests/browser/print.test.mjs`.

use super::theme::Theme;
use faultline_texts::text;
use web_sys::HtmlElement;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    /// The links or buttons that lead away from the sheet.
    pub ways: Html,
    /// What has to be done before it can be printed, in words.
    #[prop_or_default]
    pub waits: Option<String>,
    pub children: Html,
}

pub struct Paper {
    /// The theme to go back to.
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
        let Props { ways, waits, children } = context.props();
        let Some(body) = web_sys::window().and_then(|window| window.document()?.body()) else {
            return Html::default();
        };
        // Printing fails only where there is nothing to print with.
        let print = |_| drop(web_sys::window().map(|window| window.print()));
        // The keys of the hidden page must not change what is being printed.
        let onkeydown = |event: KeyboardEvent| event.stop_propagation();
        let paper = html! {
            <main class="paper" {onkeydown}>
                <div class="paper-bar" ref={self.element.clone()} tabindex="-1">
                    <button class="primary" disabled={waits.is_some()} onclick={print}>{ text!("print.now") }</button>
                    { ways.clone() }
                    <p role="status">{ waits.clone().unwrap_or_default() }</p>
                </div>
                <div class="paper-sheet">{ children.clone() }</div>
            </main>
        };
        create_portal(paper, body.into())
    }
}
