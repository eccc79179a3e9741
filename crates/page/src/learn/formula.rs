//! Renders a formula as MathML. The converter is large, so it is loaded only by lessons with formulas.

use crate::view::View;
use faultline_learn::formula::Formula;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlElement};
use yew::prelude::*;

#[derive(PartialEq)]
pub struct ShownFormula {
    pub formula: Formula,
}

impl View for ShownFormula {
    fn view(&self) -> Html {
        match self.formula.mathml().map(|mathml| element(&mathml)) {
            Ok(Some(element)) => Html::VRef(element.into()),
            failed => html! { <span title={failed.err()}>{ self.formula.written() }</span> },
        }
    }
}

/// Builds a DOM element from MathML. The content security policy forbids inline styles, so they are renamed
/// in the markup and then set by script.
fn element(mathml: &str) -> Option<Element> {
    let holder = web_sys::window()?.document()?.create_element("span").ok()?;
    holder.set_inner_html(&mathml.replace(" style=\"", " data-style=\""));
    let styled = holder.query_selector_all("[data-style]").ok()?;
    for place in 0..styled.length() {
        let element: HtmlElement = styled.item(place)?.unchecked_into();
        element.style().set_css_text(&element.get_attribute("data-style")?);
    }
    Some(holder)
}
