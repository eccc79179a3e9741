//! The language picker.

use crate::app::Message;
use crate::dialog::Dialog;
use crate::language::listed;
use crate::menu::list;
use crate::view::View;
use faultline_texts::{language, text};
use yew::prelude::*;

#[derive(PartialEq, Properties, Clone)]
pub struct Languages {
    pub send: Callback<Message>,
}

impl View for Languages {
    fn view(&self) -> Html {
        html! { <Choice ..self.clone() /> }
    }
}

/// The language picker's component. Holds each language's tag and name once they have loaded.
struct Choice(Vec<(String, String)>);

impl Component for Choice {
    type Message = Vec<(String, String)>;
    type Properties = Languages;

    fn create(context: &Context<Self>) -> Choice {
        context.link().send_future(listed());
        Choice(Vec::new())
    }

    fn update(&mut self, _: &Context<Self>, listed: Self::Message) -> bool {
        self.0 = listed;
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let send = &context.props().send;
        let entry = |(tag, title): &(String, String)| {
            let chosen = tag.clone();
            let onclick = send.reform(move |_| Message::ChooseLanguage(chosen.clone()));
            html! { <button lang={tag.clone()} aria-pressed={(tag == language()).to_string()} {onclick}>{ title.clone() }</button> }
        };
        html! {
            <Dialog title={text!("language.title")} class="menu" on_close={send.reform(|()| Message::ClosePopup)}>
                { list(self.0.iter().map(entry).collect()) }
                <p class="hint">{ text!("language.about") }</p>
            </Dialog>
        }
    }
}
