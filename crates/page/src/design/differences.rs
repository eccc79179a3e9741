//! A table of the parts and settings in which two drawn designs differ.

use super::{Scope, Switch, read_switches};
use crate::view::View;
use faultline_texts::text;
use serde_json::Value;
use std::rc::Rc;
use yew::prelude::*;

/// Properties of the comparison table: two scenarios with one drawn design each, and their column headings.
#[derive(Clone, PartialEq, Properties)]
pub struct Differences {
    pub scenarios: [(&'static str, Rc<Value>); 2],
}

impl View for Differences {
    fn view(&self) -> Html {
        html! { <Table scenarios={self.scenarios.clone()} /> }
    }
}

/// The comparison table component. Holds the list of settings once it has loaded.
struct Table(Option<Result<Rc<Vec<Value>>, String>>);

impl Component for Table {
    type Message = Result<Rc<Vec<Value>>, String>;
    type Properties = Differences;

    fn create(context: &Context<Self>) -> Table {
        context.link().send_future(read_switches());
        Table(None)
    }

    fn update(&mut self, _: &Context<Self>, switches: Self::Message) -> bool {
        self.0 = Some(switches);
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let [(first_title, first), (second_title, second)] = &context.props().scenarios;
        let rows = match &self.0 {
            None => return Html::default(),
            Some(Err(why)) => return html! { <p role="alert">{ why.clone() }</p> },
            Some(Ok(switches)) => rows(switches, first, second),
        };
        if rows.is_empty() {
            return html! { <p>{ text!("design.differences.none") }</p> };
        }
        let row = |[what, first, second]: [String; 3]| html! { <tr><th scope="row">{ what }</th><td>{ first }</td><td>{ second }</td></tr> };
        html! {
            <div class="box differences">
                <table>
                    <thead><tr><th scope="col">{ text!("design.differences") }</th><th scope="col">{ *first_title }</th><th scope="col">{ *second_title }</th></tr></thead>
                    <tbody>{ for rows.into_iter().map(row) }</tbody>
                </table>
            </div>
        }
    }
}

/// Returns a row for each difference: its label and both values. Parts of one kind are paired by name, then
/// in order.
fn rows(switches: &[Value], first: &Value, second: &Value) -> Vec<[String; 3]> {
    let parts = |scenario| Vec::from_iter(Scope::all(scenario).into_iter().filter(|one| one.part.is_some()));
    let (mut left, mut right, mut rows) = (parts(first), parts(second), Vec::new());
    for by_name in [true, false] {
        left.retain(|own| {
            let is_like = |other: &Scope| own.is_of_kind(other) && (!by_name || own.name == other.name);
            let Some(other) = right.iter().position(is_like).map(|at| right.remove(at)) else { return true };
            rows.extend(switches.iter().filter_map(|entry| setting(entry, [(own, first), (&other, second)])));
            false
        });
    }
    let (present, absent) = (text!("design.differences.present"), text!("design.differences.absent"));
    rows.extend(left.into_iter().map(|part| [part.name, present.into(), absent.into()]));
    rows.extend(right.into_iter().map(|part| [part.name, absent.into(), present.into()]));
    rows
}

/// Returns the table row for a setting, if it applies to both parts and the values differ.
fn setting(entry: &Value, parts: [(&Scope, &Value); 2]) -> Option<[String; 3]> {
    let [first, second] = parts.map(|(scope, scenario)| {
        let switch = Switch { entry, scope, place: (0, 0) };
        let applies = switch.text("cluster") == scope.kind && scope.path_of(switch.text("path")).is_some();
        (applies && switch.is_shown(scenario)).then(|| switch.words(switch.value(scenario)))
    });
    let (first, second) = first.zip(second).filter(|(first, second)| first != second)?;
    Some([format!("{}: {}", parts[0].0.name, entry["label"].as_str()?), first, second])
}
