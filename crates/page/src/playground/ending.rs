//! The summary of a finished run.

use super::ChartData;
use super::ending_sheet::EndingSheet;
use crate::icon::icon;
use crate::later::later;
use crate::playground::marked;
use crate::view::View;
use faultline_page_state::shared::Shared;
use faultline_texts::text;
use faultline_words::ending::{DesignResult, Ending, columns, ending};
use faultline_words::explanation::Explanation;
use faultline_words::frame::{FaultFrame, Figures, Layout, Line};
use gloo::timers::callback::Timeout;
use std::collections::VecDeque;
use std::rc::Rc;
use web_sys::HtmlElement;
use yew::prelude::*;

#[derive(Clone, PartialEq, Properties)]
pub struct EndingPanel {
    pub layout: Shared<Layout>,
    pub figures: Vec<Rc<Figures>>,
    pub hues: Rc<Vec<u8>>,
    pub story: Rc<VecDeque<Line>>,
    pub explanations: Rc<Vec<Explanation>>,
    pub faults: Rc<Vec<FaultFrame>>,
    pub charts: Option<Shared<ChartData>>,
    pub trace_hash: u64,
}

impl View for EndingPanel {
    fn view(&self) -> Html {
        html! {
            <section class="ending" aria-label={text!("ending.title")}>
                <h3>{ text!("ending.title") }</h3>
                { self.verdict() }
                <PrintButton ..self.clone() />
            </section>
        }
    }
}

#[component]
fn PrintButton(ending: &EndingPanel) -> Html {
    let (is_open, button) = (use_state(|| false), use_node_ref());
    let (opens, closes, pressed) = (is_open.setter(), is_open.setter(), button.clone());
    let on_close = Callback::from(move |()| {
        closes.set(false);
        // The button can take the focus only once the page is visible again.
        let pressed = pressed.cast::<HtmlElement>();
        Timeout::new(0, move || drop(pressed.map(|button| button.focus()))).forget();
    });
    html! {
        <>
            <button ref={button} class="chip" onclick={move |_| opens.set(true)}>{ text!("print.result") }</button>
            if *is_open { { later!(print, EndingSheet { ending: ending.clone(), on_close }) } }
        </>
    }
}

impl EndingPanel {
    /// Renders a summary sentence and a row of metrics for each design, and a suggestion of what to try next.
    pub(super) fn verdict(&self) -> Html {
        let clusters = self.layout.clusters.iter().zip(&self.figures);
        let Ending { designs, next } =
            ending(clusters.map(|(cluster, figures)| {
                (faultline_texts::name(&cluster.name), &*cluster.kind, &**figures)
            }));
        let came = |(came, hue): (&DesignResult, &u8)| {
            html! {
                <li class={format!("k{hue}")}>
                    { icon(if came.is_good { "ok" } else { "warning" }) }
                    <p>if designs.len() > 1 { <b class="of-cluster">{ came.name.clone() }</b> }{ marked(&came.sentence) }</p>
                </li>
            }
        };
        let head = columns().map(|column| html! { <th scope="col">{ column }</th> });
        let row = |came: &DesignResult| {
            html! {
                <tr><th scope="row">{ came.name.clone() }</th>{ for came.cells.iter().map(|cell| html! { <td>{ cell.clone() }</td> }) }</tr>
            }
        };
        html! {
            <>
                <table>
                    <thead><tr><td></td>{ for head }</tr></thead>
                    <tbody>{ for designs.iter().map(row) }</tbody>
                </table>
                <ul>{ for designs.iter().zip(self.hues.iter()).map(came) }</ul>
                <p class="try-next"><b>{ text!("ending.next") }</b>{ " " }{ marked(&next) }</p>
            </>
        }
    }
}
