//! Renders the clients of the console: each one's statements with their answers, and its editor.

use super::{Act, Rows, RowsPanel, Use};
use crate::lab::editor::source_of;
use crate::playground::marked;
use crate::{markup, site};
use faultline_row_view::{ClientView, RowsView, ShownStatement, answer, client_name};
use faultline_texts::text;
use web_sys::HtmlSelectElement;
use yew::prelude::*;

pub fn statement(own: &ShownStatement) -> Html {
    html! { <key={own.number}>{ markup::render_with(answer::draw(own), &|text| marked(&text)) }</> }
}

impl Rows {
    pub(super) fn consoles(&self, props: &RowsPanel, view: &RowsView) -> Html {
        let clients = 0..1 + usize::from(self.has_second_client);
        html! {
            <div class="consoles">
                <>{ for clients.map(|client| self.console(props, view, client)) }</>
                <script type="module" src={site::address("lab-editor.js")}></script>
            </div>
        }
    }

    fn console(&self, props: &RowsPanel, view: &RowsView, client: usize) -> Html {
        let (nobody, name) = (ClientView::default(), client_name(client));
        let own = view.clients.get(client).unwrap_or(&nobody);
        let is_locked = matches!(props.used_by, Use::Figure { is_locked: true, .. });
        html! {
            <div key={client} class="console" role="group" aria-label={text!("console.of", client = name)}>
                <p class="console-name">
                    <b class={format!("k{client}")}>{ name }</b>
                    if own.is_in_transaction { <span class="console-open">{ if own.has_failed { text!("console.failed-transaction") } else { text!("console.in-transaction") } }</span> }
                    if !self.has_second_client && !is_locked {
                        <button class="plain" onclick={self.act.reform(|_| Act::AddClient)}>{ text!("console.add-client") }</button>
                    }
                </p>
                <div class="console-log" role="log" tabindex="0" aria-label={text!("console.answers", client = name)} ref={self.editors[client].log.clone()}>
                    if own.statements.is_empty() { <p class="hint">{ text!("console.about") }</p> }
                    <ol>{ for own.statements.iter().map(statement) }</ol>
                </div>
                if props.moment.is_finished {
                    <p class="console-over">
                        { text!("console.over") }
                        <button onclick={self.act.reform(|_| Act::GoBack)}>{ text!("console.go-back", time = crate::number::length(props.layout.end_ns / 2)) }</button>
                    </p>
                } else if !is_locked { { self.editor(props, view, (client, own)) } }
            </div>
        }
    }

    fn editor(&self, props: &RowsPanel, view: &RowsView, (client, own): (usize, &ClientView)) -> Html {
        let editor = &self.editors[client];
        let edit = self.act.reform(move |event: Event| Act::Edit(client, source_of(&event)));
        let (source, label) =
            (AttrValue::from(editor.text.clone()), text!("console.editor", client = client_name(client)));
        let schema = serde_json::Map::from_iter(
            view.tables.iter().map(|own| (own.name.clone(), own.columns.clone().into())),
        );
        let earlier = serde_json::Value::from_iter(own.statements.iter().map(|own| own.text.clone()));
        let problem = editor.problem.as_ref().map(|(from, to, message)| format!("{from}-{to} {message}"));
        let examples = match &props.used_by {
            Use::Figure { examples, .. } if !examples.is_empty() => &examples[..],
            _ => self.examples.as_ref().map_or(&[][..], |(_, all)| all),
        };
        let fill = self.act.reform(move |event: Event| {
            let list = event.target_unchecked_into::<HtmlSelectElement>();
            let text = list.value();
            list.set_value("");
            Act::Fill(client, text)
        });
        html! {
            <div class="console-input">
                <lab-editor lang="en" schema={serde_json::Value::from(schema).to_string()} earlier={earlier.to_string()} source={source.clone()}
                    revision={editor.revision.to_string()} label={label.clone()} hint={text!("console.hint")} {problem}
                    onchange={edit.clone()} onsubmit={self.act.reform(move |_| Act::Send(client))} onfocusin={self.act.reform(|_| Act::Focus)}>
                    <textarea rows="1" aria-label={label} placeholder={text!("console.hint")} spellcheck="false" autocapitalize="off" value={source} oninput={edit.reform(Event::from)} />
                </lab-editor>
                <select aria-label={text!("console.examples")} onchange={fill}>
                    <option value="" selected=true hidden=true>{ text!("console.examples") }</option>
                    { for examples.iter().map(|own| html! { <option lang="en" value={own.clone()}>{ own.replace('\n', " ") }</option> }) }
                </select>
                <button class="primary" onclick={self.act.reform(move |_| Act::Send(client))}>{ text!("console.send") }</button>
            </div>
        }
    }
}
