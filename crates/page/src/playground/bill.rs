//! A cluster's bill: its cost, the capacity it would need, the operational work, and editable prices.

use crate::app::Message;
use crate::dialog::Dialog;
use crate::number_field::NumberField;
use crate::playground::marked;
use crate::share_bar::share_bar;
use crate::view::View;
use faultline_quantity::typed::{Field, Typed};
use faultline_texts::text;
use faultline_words::frame::{Bill, BillTable, CostBar, PriceLine};
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct BillPanel {
    pub name: String,
    /// The colour index of each of the run's clusters.
    pub hues: Rc<Vec<u8>>,
    /// The cluster's bill, or `None` until the worker has sent it.
    pub bill: Option<Rc<Bill>>,
    pub send: Callback<Message>,
}

impl View for BillPanel {
    fn view(&self) -> Html {
        let close = self.send.reform(|()| Message::ClosePopup);
        html! {
            <Dialog title={text!("prices.bill", cluster = self.name)} class="bill" on_close={close}>
                if let Some(bill) = &self.bill {
                    <p class="lead">{ marked(&bill.sentence) }</p>
                    <ul class="cost-bars" aria-label={text!("bill.usd_a_month")}>{ for bill.bars.iter().enumerate().map(|one| bar(one, &self.hues)) }</ul>
                    { for bill.tables.iter().map(table) }
                    <details>
                        <summary>{ text!("prices.title") }</summary>
                        <div class="scroll"><table class="words">{ for bill.prices.iter().map(|line| self.price(line)) }</table></div>
                        <p class="hint">{ text!("prices.about") }</p>
                    </details>
                }
            </Dialog>
        }
    }
}

impl BillPanel {
    fn price(&self, line: &PriceLine) -> Html {
        let (item, send) = (line.item.clone(), self.send.clone());
        // An empty field restores the price sheet's value. Invalid input changes nothing.
        let on_typed = Callback::from(move |typed: Typed| {
            if !matches!(typed, Typed::Unclear(_)) {
                send.emit(Message::SetPrice(item.clone(), typed.number()));
            }
        });
        let usd = Some(js_sys::parse_float(&line.usd)).filter(|usd| usd.is_finite());
        html! {
            <tr key={line.item.clone()}>
                <th scope="row">{ line.item.clone() }</th>
                <td><NumberField id={format!("price-{}", line.item.replace(' ', "-"))} label={text!("prices.usd", item = line.item)} field={Field::called("USD").within(0.0, f64::INFINITY)}
                    value={Typed::from(usd)} {on_typed} step={1.0} /></td>
                <td>{ text!("prices.per", unit = line.unit) }</td>
                <td>{ line.origin.clone() }</td>
            </tr>
        }
    }
}

/// Renders a design's cost as a bar divided among its parts.
fn bar((number, bar): (usize, &CostBar), hues: &[u8]) -> Html {
    let parts = bar.parts.iter().map(|(part, share)| (part.as_str(), f64::from(*share)));
    html! {
        <li key={number} class={hues.get(number).map(|hue| format!("k{hue}"))}>
            <b>{ faultline_texts::name(&bar.name).to_string() }</b><span class="usd">{ format!("${}", bar.usd) }</span>
            { share_bar(parts) }
        </li>
    }
}

fn table(table: &BillTable) -> Html {
    let row = |cells: &Vec<String>| {
        html! {
            <tr>
                <th scope="row">{ cells.first().cloned() }</th>
                { for cells.iter().skip(1).map(|cell| html! { <td>{ cell.clone() }</td> }) }
            </tr>
        }
    };
    let class = table.head.is_empty().then_some("words");
    html! {
        <details>
            <summary>{ table.title.clone() }</summary>
            <div class="scroll">
                <table {class}>
                    <thead><tr>{ for table.head.iter().map(|cell| html! { <th scope="col">{ cell.clone() }</th> }) }</tr></thead>
                    <tbody>{ for table.rows.iter().map(row) }</tbody>
                </table>
            </div>
            <p>{ table.note.clone() }</p>
            <p class="hint">{ table.assumes.clone() }</p>
        </details>
    }
}
