//! The side panel of the selected wire: its meaning, the data it carries and its caching strategy.

use super::act::Act;
use super::state::Editor;
use super::{BoardCommand, BoardEditor};
use crate::name_field::{NameField, name_field};
use faultline_board::{Drawing, Kind};
use faultline_scenario::meaning::{Meaning, Operations, meanings};
use faultline_texts::text;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

impl Editor {
    pub(super) fn wire_panel(
        &self,
        props: &BoardEditor,
        (from, to): (&str, &str),
        drawing: &Drawing,
    ) -> Html {
        let title = text!(
            "board.wire-title",
            from = faultline_texts::name(&drawing.name(from)),
            to = faultline_texts::name(&drawing.name(to))
        );
        let running = self.cluster(props).and_then(|cluster| {
            let key = |part: u8| cluster.parts[usize::from(part)].key.as_str();
            cluster.wire_meanings
                [cluster.wires.iter().position(|wire| (key(wire.0), key(wire.1)) == (from, to))?]
        });
        // A wire whose stated meaning is impossible is not in the run.
        let stated = drawing
            .said_on((from, to), "as")
            .and_then(|name| meanings_of((from, to), drawing).iter().find(|meaning| name == meaning.name()));
        let meaning = stated.copied().or(running);
        // Offer the scope fields even for an idle wire, since narrowing it may let it run.
        let scoped = meaning.or(meanings_of((from, to), drawing).first().copied());
        let ends = (from.to_string(), to.to_string());
        let cut = self.act.reform(move |_: MouseEvent| Act::Cut(ends.0.clone(), ends.1.clone()));
        html! {
            <section key={format!("{from} {to}")} class="board-part" aria-label={title.clone()}>
                <div class="section-head"><h3>{ title }</h3>{ self.closes() }</div>
                { self.choices((from, to), drawing) }
                if meaning == Some(Meaning::Derives) { { self.fan_out((from, to), drawing) } }
                if drawing.kind(to) == Some(Kind::Cache) && meaning.is_none_or(|meaning| meaning == Meaning::Caches) {
                    { self.caching((from, to), drawing) }
                }
                { for scoped.zip(drawing.kind(from)).map(|(meaning, kind)| self.scope((from, to), meaning, kind, drawing)) }
                if meaning == Some(Meaning::Derives) { { self.derived_kind((from, to), drawing) } }
                { self.data_of_wire(props, (from, to), drawing) }
                <div class="board-ways">
                    if running.is_some() || drawing.counts_views() { <button onclick={cut}>{ text!("board.cut-wire") }</button> }
                    { self.order(text!("board.remove-wire"), BoardCommand::Remove) }
                    { self.order(text!("board.settings-of", part = faultline_texts::name(&drawing.name(from))), BoardCommand::Settings(from.to_string())) }
                </div>
            </section>
        }
    }

    /// Renders the inputs for which operations use a connection, and for the share of them that do.
    fn scope(&self, wire: (&str, &str), meaning: Meaning, kind: Kind, drawing: &Drawing) -> Html {
        let usual = if meaning == Meaning::Notifies || meaning == Meaning::Instead {
            Operations::Writes
        } else {
            Operations::Both
        };
        let stated = drawing.said_on(wire, "on");
        let chosen = Operations::ALL
            .into_iter()
            .find(|on| stated.is_some_and(|stated| stated == on.name()))
            .unwrap_or(usual);
        let (from, to) = (wire.0.to_string(), wire.1.to_string());
        let onchange = self.act.reform(move |event: Event| {
            let name = event.target_unchecked_into::<HtmlSelectElement>().value();
            Act::SetOperations(
                from.clone(),
                to.clone(),
                Operations::ALL.into_iter().find(|on| on.name() == name && *on != usual),
            )
        });
        let option = |on: Operations| html! { <option value={on.name()} selected={on == chosen}>{ on.words() }</option> };
        let (from, to) = (wire.0.to_string(), wire.1.to_string());
        let share = drawing.said_on(wire, "share").and_then(|share| share.as_f64());
        let field = NameField {
            class: "",
            label: text!("board.share").to_string(),
            hint: if meaning == Meaning::Requeues {
                text!("board.share-half")
            } else {
                text!("board.share-all")
            },
            text: share.map(|share| format!("{} %", (share * 1e4).round() / 1e2)).unwrap_or_default(),
            done: self.act.reform(move |typed| Act::SetShare(from.clone(), to.clone(), typed)),
        };
        html! {
            <>
                if meaning.takes_operations(kind) {
                    <label class="board-field"><span>{ text!("board.operations") }</span><select {onchange}>{ for Operations::ALL.map(option) }</select></label>
                }
                if meaning.takes_share(kind) {
                    <label class="board-field"><span>{ text!("board.share") }</span>{ name_field(format!("share-{}-{}", wire.0, wire.1), field) }</label>
                }
            </>
        }
    }

    fn fan_out(&self, wire: (&str, &str), drawing: &Drawing) -> Html {
        let (from, to) = (wire.0.to_string(), wire.1.to_string());
        let field = NameField {
            class: "",
            label: text!("board.fan-out").to_string(),
            hint: "",
            text: drawing.said_on(wire, "fan_out").and_then(|rows| rows.as_u64()).unwrap_or(1).to_string(),
            done: self.act.reform(move |typed| Act::SetFanOut(from.clone(), to.clone(), typed)),
        };
        html! { <label class="board-field"><span>{ text!("board.fan-out") }</span>{ name_field(format!("fan-out-{}-{}", wire.0, wire.1), field) }</label> }
    }

    fn derived_kind(&self, wire: (&str, &str), drawing: &Drawing) -> Html {
        let (from, to) = (wire.0.to_string(), wire.1.to_string());
        let field = NameField {
            class: "",
            label: text!("board.into").to_string(),
            hint: text!("board.into-none"),
            text: drawing
                .said_on(wire, "into")
                .and_then(|kind| kind.as_str())
                .unwrap_or_default()
                .to_string(),
            done: self.act.reform(move |typed| Act::NameDerived(from.clone(), to.clone(), typed)),
        };
        html! { <label class="board-field"><span>{ text!("board.into") }</span>{ name_field(format!("into-{}-{}", wire.0, wire.1), field) }</label> }
    }

    fn caching(&self, wire: (&str, &str), drawing: &Drawing) -> Html {
        let ways = [
            ("aside", text!("board.caching.aside")),
            ("write_through", text!("board.caching.write-through")),
            ("write_behind", text!("board.caching.write-behind")),
            ("expire", text!("board.caching.expire")),
        ];
        // A cache that calls a store defaults to write-behind.
        let chosen = drawing.caching(wire).unwrap_or(if drawing.called(wire.1).is_empty() {
            "aside"
        } else {
            "write_behind"
        });
        let (from, to) = (wire.0.to_string(), wire.1.to_string());
        let onchange = self.act.reform(move |event: Event| {
            Act::SetCaching(
                from.clone(),
                to.clone(),
                event.target_unchecked_into::<HtmlSelectElement>().value(),
            )
        });
        html! {
            <label class="board-field">
                <span>{ text!("board.caching") }</span>
                <select {onchange}>{ for ways.map(|(value, words)| html! { <option {value} selected={value == chosen}>{ words }</option> }) }</select>
            </label>
        }
    }
}

fn meanings_of((from, to): (&str, &str), drawing: &Drawing) -> &'static [Meaning] {
    drawing.kind(from).zip(drawing.kind(to)).map_or(&[], |(from, to)| meanings(from, to))
}
