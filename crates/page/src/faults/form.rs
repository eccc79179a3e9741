//! The form that asks for a fault's parameters before injecting it.

use super::draft::{DURATIONS_MS, Draft, Granularity};
use super::kind::{DefaultDuration, Kind, TargetKind};
use super::target::{self, TargetList};
use crate::app::Message;
use crate::dialog::{Anchor, Dialog};
use crate::number;
use crate::view::{View, draw};
use faultline_page_state::shared::Shared;
use faultline_texts::{separator, text};
use faultline_words::frame::Layout;
use web_sys::{HtmlInputElement, SubmitEvent};
use yew::prelude::*;

#[derive(Properties, PartialEq, Clone)]
pub struct FaultForm {
    pub kind: Kind,
    pub layout: Shared<Layout>,
    pub anchor: Anchor,
    /// Names of the current primary databases.
    pub primaries: Vec<String>,
    /// The most recently chosen fault duration, in ms.
    pub for_ms: Option<f64>,
    pub send: Callback<Message>,
}

impl View for FaultForm {
    fn view(&self) -> Html {
        html! { <Form ..self.clone() /> }
    }
}

/// The fault form component, which holds the draft in its state.
#[component]
fn Form(props: &FaultForm) -> Html {
    let layout = use_memo((), |()| {
        Shared::new(target::affected_by(props.kind, target::at_present(&props.layout, &props.primaries)))
    });
    let draft = use_state(|| Draft {
        line: if layout.regions.len() > 1 { Granularity::Regions } else { Granularity::Zones },
        ..Draft::new(props.kind, &layout, props.for_ms)
    });
    // Returns a callback that changes one field of the draft.
    let change = |apply: fn(&mut Draft, String)| {
        let draft = draft.clone();
        Callback::from(move |value: String| {
            let mut new = (*draft).clone();
            apply(&mut new, value);
            draft.set(new);
        })
    };
    let questions = props.kind.questions();
    let fault = draft.fault(&layout);
    let onsubmit = {
        let (send, fault, for_ms) = (props.send.clone(), fault.clone(), draft.for_ms);
        Callback::from(move |event: SubmitEvent| {
            event.prevent_default();
            if let Ok(fault) = &fault {
                send.emit(Message::Begin(fault.clone(), for_ms));
            }
        })
    };
    // A question without choices of its own asks for a shard.
    let or_shards = |own: Vec<(String, String)>| {
        let shards = target::shards(&layout, draft.database.as_deref())
            .into_iter()
            .map(|shard| (shard.clone(), shard));
        if own.is_empty() { Vec::from_iter(shards) } else { own }.into_iter()
    };
    let target_list = |label: &'static str, with_everything, value: &str, on_choose| {
        html! {
                   { draw(TargetList {
        label: label.into(), layout: (*layout).clone(), with_everything, value: value.to_string().into(), on_choose,
        }) }
               }
    };
    html! {
        <Dialog title={props.kind.appearance().title} anchor={props.anchor} on_close={props.send.reform(|()| Message::ClosePopup)}>
            <form class="fault-form" {onsubmit}>
                <p>{ questions.meaning }</p>
                if questions.target_kind == TargetKind::Sides { { sides(props, &draft, &change) } }
                if matches!(questions.target_kind, TargetKind::Nodes | TargetKind::Spare | TargetKind::RingNode | TargetKind::RingNodeAndSpare) {
                    { target_list(text!("faults.which"), false, &draft.target, change(|draft, value| draft.target = value)) }
                }
                if questions.target_kind == TargetKind::RingNodeAndSpare {
                    { target_list(text!("faults.by-which"), false, &draft.from, change(|draft, value| draft.from = value)) }
                }
                if matches!(questions.target_kind, TargetKind::Link | TargetKind::LinkFromZone) {
                    { target_list(text!("faults.sent-by"), true, &draft.from, change(|draft, value| draft.from = value)) }
                    { target_list(text!("faults.meant-for"), true, &draft.to, change(|draft, value| draft.to = value)) }
                }
                if props.kind == Kind::Sql {
                    <label class="field">
                        <span>{ text!("faults.which-statement") }</span>
                        <textarea rows="3" spellcheck="false" autocapitalize="off" autofocus=true value={draft.statement.clone()}
                            oninput={change(|draft, value| draft.statement = value).reform(|event: InputEvent| event.target_unchecked_into::<HtmlInputElement>().value())} />
                    </label>
                }
                if let Some(database) = fault.as_ref().ok().and_then(|fault| fault.database()) {
                    { choices(
                        "database",
                        text!("faults.which-database"),
                        target::databases(&layout).into_iter(),
                        database,
                        change(|draft, key| (draft.database, draft.amount) = (Some(key), 1.0)),
                    ) }
                }
                if let Some(amounts) = questions.amounts {
                    { choices(
                        "amount",
                        amounts.question,
                        or_shards(amounts.choices.iter().map(|amount| (amount.to_string(), amounts.describe(*amount))).collect()),
                        &draft.amount.to_string(),
                        change(|draft, value| draft.amount = finite(&value).unwrap_or(draft.amount)),
                    ) }
                }
                if let Some(place) = questions.place {
                    { choices(
                        "place",
                        place.question,
                        or_shards(place.choices.iter().map(|place| (place.to_string(), place_words(place).to_string())).collect()),
                        &draft.from,
                        change(|draft, value| draft.from = value),
                    ) }
                }
                if props.kind == Kind::Deploy {
                    { for super::deploy::questions(&draft, &layout).into_iter().map(|own| choices(own.name, own.words, own.choices.into_iter(), &own.chosen, change(own.choose))) }
                }
                if props.kind == Kind::Crash {
                    { check(text!("faults.disk-lost"), draft.disk_lost, change(|draft, _| draft.disk_lost = !draft.disk_lost)) }
                }
                if questions.default_duration != DefaultDuration::NotAtAll {
                    { choices(
                        "duration",
                        text!("faults.how-long"),
                        DURATIONS_MS.iter().map(|duration| (duration_value(*duration), duration_words(*duration))),
                        &duration_value(draft.for_ms),
                        change(|draft, value| draft.for_ms = finite(&value)),
                    ) }
                }
                if let Err(missing) = &fault { <p class="hint" role="status">{ *missing }</p> }
                <div class="form-foot">
                    <button type="submit" class="primary" disabled={fault.is_err()} autofocus=true>{ text!("faults.begin") }</button>
                    if questions.target_kind == TargetKind::Sides {
                        <button type="button" onclick={props.send.reform(|_| Message::StartDrawing)}>{ text!("faults.draw") }</button>
                    }
                </div>
            </form>
        </Dialog>
    }
}

fn place_words(place: &'static str) -> &'static str {
    if place == "newest" { text!("faults.newest") } else { place }
}

fn duration_value(duration: Option<f64>) -> String {
    duration.map_or("lifted".to_string(), |ms| ms.to_string())
}

fn duration_words(duration: Option<f64>) -> String {
    duration.map_or(text!("faults.until-lifted").to_string(), |ms| {
        format!("{} s", number::seconds((ms * 1e6) as u64))
    })
}

/// Renders a row of radio buttons.
fn choices(
    name: &'static str,
    question: &'static str,
    choices: impl Iterator<Item = (String, String)>,
    chosen: &str,
    on_choose: Callback<String>,
) -> Html {
    let choice = |(value, words): (String, String)| {
        let checked = value == chosen;
        let onchange = on_choose.reform({
            let value = value.clone();
            move |_: Event| value.clone()
        });
        html! {
            <label class="chip-choice"><input type="radio" {name} {value} {checked} {onchange} /><span>{ words }</span></label>
        }
    };
    html! {
        <fieldset class="field"><legend>{ question }</legend><div class="chips">{ for choices.map(choice) }</div></fieldset>
    }
}

fn check(words: &str, checked: bool, on_change: Callback<String>) -> Html {
    let onchange = on_change.reform(|_: Event| String::new());
    html! { <label class="check"><input type="checkbox" {checked} {onchange} /><span>{ words.to_string() }</span></label> }
}

/// Renders the controls that assign regions, zones or nodes to the sides of a partition.
fn sides(
    props: &FaultForm,
    draft: &Draft,
    change: &impl Fn(fn(&mut Draft, String)) -> Callback<String>,
) -> Html {
    let toggle_zone = change(|draft, zone| toggle(&mut draft.zones, zone));
    let toggle_node = change(|draft, node| toggle(&mut draft.cut_nodes, node));
    let toggle_region = change(|draft, region| toggle(&mut draft.regions, region));
    let lane = |(name, title): (&String, String),
                zones: &[u8],
                (chosen, toggle): (&[String], &Callback<String>)| {
        let (checked, name) = (chosen.contains(name), name.clone());
        html! {
            <label class={classes!("zone-lane", checked.then_some("is-cut"))}>
                <input type="checkbox" {checked} onchange={toggle.reform(move |_: Event| name.clone())} aria-label={title.clone()} />
                <b>{ title }</b>
                <span>{ target::in_zones(&props.layout, zones) }</span>
            </label>
        }
    };
    let zone = |(index, zone): (u8, &String)| {
        lane((zone, text!("picture.zone", zone)), &[index], (&draft.zones, &toggle_zone))
    };
    let region = |(region, zones): &(String, Vec<u8>)| {
        lane(
            (region, text!("faults.region", region = faultline_texts::name(region))),
            zones,
            (&draft.regions, &toggle_region),
        )
    };
    let lines = [
        ("region", text!("faults.between-regions")),
        ("zone", text!("faults.between-zones")),
        ("node", text!("faults.by-node")),
    ];
    let lines = lines.into_iter().skip(usize::from(props.layout.regions.len() < 2));
    let titles = faultline_words::titles::Titles::of(&props.layout, None);
    let node = |name: &String| {
        let onchange = toggle_node.reform({
            let name = name.clone();
            move |_: Event| name.clone()
        });
        let checked = draft.cut_nodes.contains(name);
        html! { <label class="chip-choice"><input type="checkbox" {checked} {onchange} /><span>{ titles.put_into(name) }</span></label> }
    };
    let cluster = |(clusters, names): (Vec<&str>, Vec<String>)| {
        html! { <><h3>{ Vec::from_iter(clusters.into_iter().map(faultline_texts::name)).join(separator()) }</h3><div class="chips">{ for names.iter().map(node) }</div></> }
    };
    html! {
        <>
            { choices(
                "sides",
                text!("faults.which-line"),
                lines.map(|(value, words)| (value.to_string(), words.to_string())),
                match draft.line { Granularity::Regions => "region", Granularity::Zones => "zone", Granularity::Nodes => "node" },
                change(|draft, value| draft.line = match value.as_str() { "region" => Granularity::Regions, "zone" => Granularity::Zones, _ => Granularity::Nodes }),
            ) }
            <fieldset class="field">
                <legend>{ text!("faults.cut-off") }</legend>
                if draft.line == Granularity::Nodes {
                    <div class="node-sides">{ for target::by_clusters(&props.layout).into_iter().map(cluster) }</div>
                } else if draft.line == Granularity::Regions {
                    <div class="zone-lanes">{ for props.layout.regions.iter().map(region) }</div>
                } else {
                    <div class="zone-lanes">{ for (0..).zip(&props.layout.zones).map(zone) }</div>
                }
            </fieldset>
        </>
    }
}

fn toggle(list: &mut Vec<String>, entry: String) {
    let count = list.len();
    list.retain(|other| *other != entry);
    if list.len() == count {
        list.push(entry);
    }
}

/// Parses a finite number with the browser's `parseFloat`.
fn finite(text: &str) -> Option<f64> {
    Some(js_sys::parse_float(text)).filter(|number| number.is_finite())
}
