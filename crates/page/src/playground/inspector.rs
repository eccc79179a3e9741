//! The node inspector, which shows one node's state and beliefs.

use super::explained::glossary;
use super::term::term;
use crate::app::Message;
use crate::icon::icon;
use crate::site;
use crate::view::View;
use faultline_learn::glossary::Glossary;
use faultline_page_state::shared::Shared;
use faultline_page_state::stage::NodeAddress;
use faultline_scenario::meaning::Meaning;
use faultline_texts::text;
use faultline_words::frame::{Inspector, Layout};
use std::collections::BTreeSet;
use std::rc::Rc;
use web_sys::Element;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct InspectorPanel {
    pub address: NodeAddress,
    pub layout: Shared<Layout>,
    pub inspector: Option<Rc<Inspector>>,
    pub send: Callback<Message>,
}

impl View for InspectorPanel {
    fn view(&self) -> Html {
        let Some(cluster) = self.layout.clusters.get(usize::from(self.address.cluster)) else {
            return Html::default();
        };
        let Some(index) = self.address.nodes.first().copied() else { return Html::default() };
        let Some(node) = cluster.nodes.get(usize::from(index)) else { return Html::default() };
        let zone = self.layout.zones.get(usize::from(node.zone)).cloned().unwrap_or_default();
        let is_of_it =
            |inspector: &&Rc<Inspector>| inspector.cluster == self.address.cluster && inspector.node == index;
        let facts = self.inspector.as_ref().filter(is_of_it);
        let facts =
            facts.map(|inspector| html! { <Facts of={inspector.clone()} send={self.send.clone()} /> });
        let price = if node.usd_per_hour > 0.0 {
            let usd = format!("{:.3}", node.usd_per_hour);
            text!("node.price", machine = node.machine_type, usd, sheet = self.layout.price_sheet)
        } else {
            text!("node.free").to_string()
        };
        // Workers that count views have a different model card from plain consumers.
        let is_alone = node.role == "worker" && !node.adds_up;
        let is_own = |part: u8| {
            cluster.parts[usize::from(part)]
                .nodes
                .iter()
                .any(|other| cluster.nodes[usize::from(*other)].name == node.name)
        };
        let keeps_rows = |(wire, does): (&(u8, u8), &Option<Meaning>)| {
            is_own(wire.1) && matches!(does, Some(Meaning::Stores | Meaning::Writes | Meaning::Derives))
        };
        let is_store =
            node.role == "cache" && cluster.wires.iter().zip(&cluster.wire_meanings).any(keeps_rows);
        let card = if is_alone {
            "consumer"
        } else if is_store {
            "memory-store"
        } else if node.has_raft {
            "raft"
        } else {
            &node.role
        };
        html! {
            <section class="inspector" aria-label={text!("node.inspector", node = node.title)}>
                <div class="section-head">
                    <h3><b>{ node.title.clone() }</b>{ text!("node.role", name = node.name, zone) }</h3>
                    <button class="plain close" aria-label={text!("node.close")} onclick={self.send.reform(|_| Message::Inspect(None))}>{ icon("close") }</button>
                </div>
                { facts }
                <details key={node.role.clone()} ontoggle={load_model_card(card)}>
                    <summary>{ text!("node.model") }</summary>
                    <p lang="en"></p>
                    { crate::language::english_note() }
                    <p>{ price }</p>
                </details>
            </section>
        }
    }
}

#[derive(Properties, PartialEq)]
struct FactsProps {
    of: Rc<Inspector>,
    send: Callback<Message>,
}

/// The details shown for an inspected node, with the first occurrence of each glossary term linked to its
/// explanation.
struct Facts(Option<Glossary>);

impl Component for Facts {
    type Message = Option<Glossary>;
    type Properties = FactsProps;

    fn create(context: &Context<Self>) -> Self {
        context.link().send_future(glossary());
        Facts(None)
    }

    fn update(&mut self, _: &Context<Self>, glossary: Self::Message) -> bool {
        self.0 = glossary;
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let FactsProps { of, send } = context.props();
        let mut known = BTreeSet::new();
        let mut words = |text: &str| match &self.0 {
            None => html! { text.to_string() },
            Some(glossary) => glossary
                .pieces(text, &mut known)
                .into_iter()
                .map(|piece| match piece.entry {
                    Some(entry) => term(piece.text.to_string(), "", entry.term.clone(), send),
                    None => html! { piece.text.to_string() },
                })
                .collect(),
        };
        let fact = |(name, description): &(String, String)| {
            let (name, description) = (words(name), words(description));
            html! { <><dt>{ name }</dt><dd>{ description }</dd></> }
        };
        html! { <dl>{ for of.facts.iter().map(fact) }</dl> }
    }
}

/// Returns a toggle handler that loads the description of how a node role is modelled into the empty
/// paragraph of a `<details>` element.
pub fn load_model_card(role: &str) -> Callback<Event> {
    let file = format!("static/model-cards/{role}.txt");
    Callback::from(move |event: Event| {
        let (file, details) = (file.clone(), event.target_unchecked_into::<Element>());
        yew::platform::spawn_local(async move {
            let paragraph = details.query_selector("p").ok().flatten();
            if let Some(paragraph) = paragraph.filter(|paragraph| paragraph.child_nodes().length() == 0) {
                let card = site::read(&file).await.unwrap_or_else(|why| why);
                paragraph.set_text_content(Some(&card));
            }
        });
    })
}
