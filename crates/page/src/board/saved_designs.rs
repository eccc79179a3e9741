//! The dialog of designs saved in the browser, each with its name and a thumbnail.

use super::persistence::Saved;
use super::state::designs;
use super::{BoardCommand, persistence, start};
use crate::app::Message;
use crate::dialog::Dialog;
use crate::name_field::{NameField, name_field};
use crate::storage::{self, keys};
use crate::view::View;
use faultline_board::Drawing;
use faultline_board::layout::{BoxRequest, Pair, arrange, seen};
use faultline_page_state::route::Route;
use faultline_page_state::running::Running;
use faultline_page_state::shared::Shared;
use faultline_scenario::document::parse_tree;
use faultline_scenario::draft::as_on_board;
use faultline_texts::text;
use yew::prelude::*;

/// Size of a design's thumbnail. The next constant is the size of a component within it.
const PICTURE: Pair = (400.0, 200.0);
const PART: Pair = (52.0, 42.0);

#[derive(Properties, PartialEq, Clone)]
pub struct Designs {
    /// The scenario of the run that is shown.
    pub running: Option<Shared<Running>>,
    pub send: Callback<Message>,
}

impl View for Designs {
    fn view(&self) -> Html {
        html! { <SavedDesigns ..self.clone() /> }
    }
}

/// The most recent action in the saved-designs dialog.
#[derive(Clone, PartialEq, Default)]
enum LastAction {
    #[default]
    Nothing,
    /// The storage key of a design whose deletion awaits confirmation.
    ConfirmingDelete(String),
    Status(String),
    Refused(String),
}

#[component]
fn SavedDesigns(props: &Designs) -> Html {
    let last = use_state(LastAction::default);
    let is_on_board = crate::route::current() == Route::Build && props.running.is_some();
    let running =
        props.running.as_ref().map(|running| running.kept.to_string()).filter(|kept| !kept.is_empty());
    let open = if is_on_board { running.clone() } else { persistence::kept(&Route::Build) };
    let saved = persistence::saved();
    let names: Vec<String> = open
        .iter()
        .chain(saved.iter().map(|saved| &saved.scenario))
        .map(|text| name(&drawings(text)))
        .collect();
    let free =
        (1..)
            .map(|number| {
                if number == 1 { text!("board.mine").to_string() } else { text!("designs.numbered", number) }
            })
            .find(|name| !names.contains(name));
    let go_to = |scenario: Option<String>| {
        let (send, last) = (props.send.clone(), last.clone());
        move |_: MouseEvent| match scenario
            .as_ref()
            .map_or(Ok(()), |scenario| persistence::replace_board(scenario))
        {
            Ok(()) => {
                [Message::ClosePopup, Message::OpenBoard].into_iter().for_each(|message| send.emit(message))
            }
            Err(why) => last.set(LastAction::Refused(why)),
        }
    };
    let keep =
        running.filter(|text| keys::has_parts(&parse_tree(text).unwrap_or_default())).map(|scenario| {
            let last = last.clone();
            move |_: MouseEvent| {
                last.set(persistence::save_design(&scenario).map_or_else(LastAction::Refused, |is_new| {
                    LastAction::Status(
                        if is_new { text!("designs.kept") } else { text!("designs.kept-already") }
                            .to_string(),
                    )
                }))
            }
        });
    let on_board = open.map(|text| {
        let drawings = drawings(&text);
        let field = drawings.first().filter(|_| is_on_board).map(|first| {
            let (label, done) = (text!("board.design-name").to_string(), props.send.reform(|name| Message::BoardCommand(0, BoardCommand::RenameDesign(name))));
            name_field("shelf".to_string(), NameField { class: "board-title", label, hint: "", text: name(std::slice::from_ref(first)), done })
        });
        html! { <li class="current">{ card(&drawings, field.is_none(), go_to(None).into()) }{ for field }<span>{ text!("designs.on-board") }</span></li> }
    });
    let other = |saved: &Saved| {
        let Saved { key: entry, scenario: text } = saved;
        let (drawings, is_doubted) = (drawings(text), *last == LastAction::ConfirmingDelete(entry.clone()));
        let (last, doomed, name) = (last.clone(), entry.clone(), name(&drawings));
        let label =
            if is_doubted { text!("designs.delete-surely", name) } else { text!("designs.delete-it", name) };
        let onclick = move |_: MouseEvent| {
            if is_doubted {
                storage::remove(&doomed);
            }
            last.set(if is_doubted {
                LastAction::Status(text!("designs.deleted", name))
            } else {
                LastAction::ConfirmingDelete(doomed.clone())
            });
        };
        html! {
            <li key={entry.clone()}>
                { card(&drawings, true, go_to(Some(text.clone())).into()) }
                if let Some(ms) = saved.saved_ms() { <small>{ date(ms) }</small> }
                <button class={classes!("plain", is_doubted.then_some("doubted"))} aria-label={label.clone()} {onclick}>
                    { if is_doubted { label } else { text!("designs.delete").to_string() } }
                </button>
            </li>
        }
    };
    html! {
        <Dialog title={text!("designs.title")} class="shelf" on_close={props.send.reform(|()| Message::ClosePopup)}>
            <div class="board-ways">
                <button class="primary" onclick={go_to(Some(start::empty(&free.unwrap_or_default())))}>{ text!("designs.new") }</button>
                if let Some(onclick) = keep { <button {onclick}>{ if is_on_board { text!("designs.keep-copy") } else { text!("designs.keep") } }</button> }
            </div>
            { match &*last {
                LastAction::Status(words) => html! { <p role="status">{ words.clone() }</p> },
                LastAction::Refused(why) => html! { <p role="alert" class="refusal">{ why.clone() }</p> },
                _ => html! { <p class="hint">{ text!("designs.about") }</p> },
            } }
            <ul>{ for on_board }<>{ for saved.iter().map(other) }</></ul>
        </Dialog>
    }
}

/// Formats a time of saving, which tells apart copies of one name.
fn date(ms: f64) -> String {
    let style = js_sys::JSON::parse(r#"{"dateStyle":"medium","timeStyle":"short"}"#).unwrap_or_default();
    js_sys::Date::new(&ms.into()).to_locale_string(faultline_texts::language(), &style).into()
}

/// Returns a scenario's designs as they appear in the editor.
fn drawings(scenario: &str) -> Vec<Drawing> {
    let drawn =
        as_on_board(&parse_tree(&start::written_out(scenario).unwrap_or_default()).unwrap_or_default());
    designs(&drawn).iter().map(|cluster| Drawing::new(cluster["design"].clone())).collect()
}

fn name(drawings: &[Drawing]) -> String {
    let names: Vec<&str> = drawings.iter().filter_map(|drawing| drawing.design()["name"].as_str()).collect();
    if names.is_empty() { text!("designs.unreadable").to_string() } else { names.join(" · ") }
}

fn card(drawings: &[Drawing], shows_name: bool, onclick: Callback<MouseEvent>) -> Html {
    html! {
        <button class="shelved" aria-label={text!("designs.open", name = name(drawings))} disabled={drawings.is_empty()} {onclick}>
            { small_picture(&drawings.first().cloned().unwrap_or_default()) }
            if shows_name { <b>{ name(drawings) }</b> }
        </button>
    }
}

fn small_picture(drawing: &Drawing) -> Html {
    let parts = drawing.parts();
    let number = |key: &str| parts.iter().position(|part| part.key == key).map(|number| number as u8);
    let wires: Vec<(u8, u8)> =
        drawing.wires().into_iter().filter_map(|(from, to)| number(from).zip(number(to))).collect();
    let wanted: Vec<BoxRequest> = parts
        .iter()
        .map(|part| BoxRequest { size: PART, at: drawing.place(part.key).map(|place| seen(place, PICTURE)) })
        .collect();
    let boxes = arrange(&wanted, &wires, PICTURE);
    let wire = |(from, to): &(u8, u8)| {
        let (from, to) = (boxes[usize::from(*from)].at, boxes[usize::from(*to)].at);
        html! { <path d={format!("M{:.0} {:.0}L{:.0} {:.0}", from.0, from.1, to.0, to.1)} /> }
    };
    html! {
        <svg viewBox={format!("0 0 {} {}", PICTURE.0, PICTURE.1)} aria-hidden="true">
            { for wires.iter().map(wire) }
            { for parts.iter().zip(&boxes).map(|(part, place)| html! {
                <g transform={format!("translate({:.0},{:.0})scale({:.2})", place.at.0, place.at.1, place.size.0 / PART.0)}>
                    <rect x={(-PART.0 / 2.0).to_string()} y={(-PART.1 / 2.0).to_string()} width={PART.0.to_string()} height={PART.1.to_string()} rx="9" />
                    <path transform="translate(-15,-12)" d={part.kind.spec().icon} />
                </g>
            }) }
        </svg>
    }
}
