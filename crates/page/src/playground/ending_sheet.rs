//! The printable report of a finished run: the verdict, then the designs, faults, charts and events behind
//! it.

use super::{ChartData, Charts, EndingPanel, FigureRow, Story};
use crate::number;
use crate::paper::Paper;
use crate::view::{View, draw};
use faultline_page_state::run;
use faultline_page_state::shared::Shared;
use faultline_texts::text;
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct EndingSheet {
    pub ending: EndingPanel,
    pub on_close: Callback<()>,
}

impl View for EndingSheet {
    fn view(&self) -> Html {
        let EndingPanel { layout, figures, hues, story, explanations, faults, charts, trace_hash } =
            &self.ending;
        let toolbar =
            html! { <button onclick={self.on_close.reform(|_| ())}>{ text!("print.to_run") }</button> };
        let designs = (0..).zip(&layout.clusters).zip(figures).map(|((cluster, design), figures)| {
            html! {
                <div class="paper-design">
                    <p><b>{ faultline_texts::name(&design.name).to_string() }</b>{ " · " }{ design.summary.clone() }</p>
                    { draw(FigureRow { cluster, figures: figures.clone(), only: Rc::default(), question: None, send: Callback::noop() }) }
                </div>
            }
        });
        let listed = faults.iter().map(|one| {
            let (fault, begin) = (&one.label, number::seconds(one.begin_ns));
            let words = match one.end_ns {
                Some(end_ns) => text!("print.fault_until", fault, begin, end = number::seconds(end_ns)),
                None => text!("print.fault", fault, begin),
            };
            html! { <li>{ words }</li> }
        });
        html! {
            <Paper {toolbar}>
                <h1>{ layout.title.clone() }</h1>
                <p>{ layout.question.clone() }</p>
                <p class="hint">
                    { text!("print.run", length = number::length(layout.end_ns), seed = layout.seed, hash = number::short_hash(*trace_hash)) }
                    { " " }{ text!("figure.prices", sheet = layout.price_sheet) }
                </p>
                <h2>{ text!("ending.title") }</h2>
                <div class="ending">{ self.ending.verdict() }</div>
                if !faults.is_empty() { <h2>{ text!("print.faults") }</h2><ul>{ for listed }</ul> }
                <h2>{ text!("print.measured") }</h2>
                { for designs }
                if let Some(data) = charts { { draw(PaperCharts(data.clone())) } }
                if !story.is_empty() {
                    <h2>{ text!("print.story") }</h2>
                    <Story is_whole=true story={story.clone()} explanations={explanations.clone()} hues={hues.clone()} names={Rc::new(run::names(layout))} />
                }
            </Paper>
        }
    }
}

/// The charts of the printed report. They are a separate view so that colours are read after the switch to
/// the light theme.
#[derive(PartialEq)]
struct PaperCharts(Shared<ChartData>);

impl View for PaperCharts {
    fn view(&self) -> Html {
        html! { <Charts data={Shared::new(self.0.recoloured())} /> }
    }
}
