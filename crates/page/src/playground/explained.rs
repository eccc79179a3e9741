//! The popup that explains a term, both for this run and in general.

use crate::app::Message;
use crate::dialog::{Anchor, Dialog};
use crate::learn::meaning;
use crate::site;
use crate::view::View;
use faultline_learn::glossary::Glossary;
use faultline_texts::text;
use yew::prelude::*;

#[derive(PartialEq, Clone, Properties)]
pub struct Explained {
    pub title: AttrValue,
    /// The term's meaning in the current context.
    pub here: AttrValue,
    /// The term to look up in the glossary, which may have no entry for it.
    pub term: AttrValue,
    pub anchor: Anchor,
    pub send: Callback<Message>,
}

impl View for Explained {
    fn view(&self) -> Html {
        html! { <Explanation ..self.clone() /> }
    }
}

/// Loads the glossary. Returns `None` if it cannot be fetched or parsed.
pub async fn glossary() -> Option<Glossary> {
    Glossary::parse(&site::read("static/glossary.json").await.ok()?).ok()
}

/// The explanation popup's component. Holds the glossary once it has loaded.
struct Explanation(Option<Glossary>);

impl Component for Explanation {
    type Message = Option<Glossary>;
    type Properties = Explained;

    fn create(context: &Context<Self>) -> Self {
        context.link().send_future(glossary());
        Explanation(None)
    }

    fn update(&mut self, _: &Context<Self>, glossary: Self::Message) -> bool {
        self.0 = glossary;
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let Explained { title, here, term, anchor, send } = context.props();
        let entry = self.0.as_ref().and_then(|glossary| glossary.find(term));
        html! {
            <Dialog title={title.clone()} class="explains" anchor={*anchor} on_close={send.reform(|()| Message::ClosePopup)}>
                if !here.is_empty() { <p>{ here.clone() }</p> }
                if let Some(entry) = entry {
                    if !title.eq_ignore_ascii_case(&entry.term) { <h3>{ entry.term.clone() }</h3> }
                    { meaning(entry) }
                }
                <p><a href="#/learn/glossary">{ text!("cluster.all-words") }</a></p>
            </Dialog>
        }
    }
}
