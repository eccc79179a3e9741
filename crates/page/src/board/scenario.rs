//! The *Settings* panel shown while no part is selected: scenario-wide settings and a search over all
//! settings. Results that belong to a part link to that part's panel.

use super::BoardEditor;
use super::act::Act;
use super::inspector::load_field;
use super::requests::requests;
use super::state::Editor;
use crate::app::Message;
use crate::design::{self, Change, Design, SettingRows, Switch};
use crate::icon::icon;
use crate::view::{View, draw};
use faultline_page_state::route::Route;
use faultline_page_state::shared::Shared;
use faultline_texts::text;
use faultline_words::frame::Layout;
use web_sys::{HtmlInputElement, MouseEvent};
use yew::prelude::*;

const HEADING: &str = "scenario-settings";
const READS: &str = "workload.reads";

#[derive(PartialEq)]
struct ScenarioSettings {
    /// Index of the design whose board is open.
    cluster: u8,
    layout: Shared<Layout>,
    design: Shared<Design>,
    is_as_opened: bool,
    /// Whether this is the user's own board, built from scratch.
    is_own: bool,
    act: Callback<Act>,
    change: Callback<Change>,
}

impl Editor {
    pub(super) fn scenario(&self, props: &BoardEditor) -> Html {
        let settings = ScenarioSettings {
            cluster: props.cluster,
            layout: props.layout.clone(),
            design: self.design.clone(),
            is_as_opened: self.is_as_opened,
            is_own: self.home == Route::Build,
            act: self.act.clone(),
            change: self.change.clone(),
        };
        // Challenges and interviews have their own traffic.
        let is_given = matches!(self.home, Route::Task(..) | Route::Interview(_));
        html! {
            <section class="board-part" aria-label={text!("board.scenario")}>
                <div class="section-head">
                    <h3 id={HEADING} tabindex="-1">{ text!("board.scenario") }</h3>
                    <button class="plain close" aria-label={text!("page.close")} onclick={props.send.reform(|_| Message::SwitchSettings)}>{ icon("close") }</button>
                </div>
                <p class="hint">{ if is_given { text!("board.scenario-given") } else { text!("board.scenario-about") } }</p>
                if !is_given { { draw(settings) } }
            </section>
        }
    }
}

/// Focuses the settings search field.
pub fn focus_search(design: &Design) {
    // On a touch screen, focusing the field would raise the keyboard. Focusing the heading also scrolls the
    // settings into view.
    let query = web_sys::window().and_then(|window| window.match_media("(pointer: coarse)").ok().flatten());
    if query.is_some_and(|query| query.matches()) {
        design::focus(HEADING.to_string());
    } else {
        design::focus(search_id(design));
    }
}

fn search_id(design: &Design) -> String {
    format!("search-{}", design.number)
}

impl View for ScenarioSettings {
    fn view(&self) -> Html {
        let design = &self.design;
        let search = self.change.reform(|event: InputEvent| {
            Change::Search(event.target_unchecked_into::<HtmlInputElement>().value())
        });
        let settings = match &design.switches {
            Some(Err(why)) => html! { <p role="alert">{ why.clone() }</p> },
            Some(Ok(_)) if !design.scopes.is_empty() && design.search.is_empty() => self.common(),
            Some(Ok(_)) if !design.scopes.is_empty() => self.found(),
            _ => html! { <p role="status">{ text!("design.loading") }</p> },
        };
        html! {
            <>
                <div class="design board-settings">
                    <input type="search" id={search_id(design)} aria-label={text!("design.search")} placeholder={text!("design.search")}
                        autocomplete="off" value={design.search.clone()} oninput={search} />
                    { settings }
                </div>
                { self.foot() }
            </>
        }
    }
}

impl ScenarioSettings {
    fn rows(&self) -> SettingRows {
        SettingRows { design: self.design.clone(), send: self.change.clone() }
    }

    /// Returns the settings that match the search, split into shared settings and settings of parts.
    fn switches(&self) -> (Vec<Switch<'_>>, Vec<Switch<'_>>) {
        let all = (0..self.design.scopes.len()).flat_map(|scope| self.design.found(scope));
        all.partition(|switch| {
            let scope = switch.scope;
            scope.kind.is_empty() || scope.part.is_none() && scope.number == usize::from(self.cluster)
        })
    }

    /// Renders the shared settings, with the most important first.
    fn common(&self) -> Html {
        let few = ["workload.rate_per_s", READS, "network.cross_zone.lognormal.median_ms", "prices"];
        let (all, _) = self.switches();
        // The read ratio has no effect when requests are defined explicitly.
        let counts =
            |switch: &Switch| switch.path() != READS || self.design.draft["workload"]["requests"].is_null();
        let (first, others): (Vec<_>, Vec<_>) =
            all.into_iter().filter(counts).partition(|switch| few.contains(&switch.path()));
        let rows = self.rows();
        html! {
            <>
                { load_field(&self.design.draft, &self.act) }
                <>{ for first.iter().map(|switch| rows.row(switch)) }</>
                { requests(&self.design.draft, false, &self.act) }
                <div>{ rows.rows(&others) }</div>
            </>
        }
    }

    fn found(&self) -> Html {
        let (shared, of_parts) = self.switches();
        if shared.is_empty() && of_parts.is_empty() {
            return html! { <p role="status">{ text!("design.not-found") }</p> };
        }
        html! {
            <>
                if !of_parts.is_empty() {
                    <ul class="board-found">{ for of_parts.iter().map(|switch| self.link_to_setting(switch)) }</ul>
                }
                { self.rows().rows(&shared) }
            </>
        }
    }

    /// Renders a search result that links to a setting in a part's panel.
    fn link_to_setting(&self, switch: &Switch) -> Html {
        let place = switch.place;
        let lead = self.act.reform(move |_: MouseEvent| Act::LeadTo(place));
        let cluster = self
            .layout
            .clusters
            .get(switch.scope.number)
            .map_or("", |cluster| faultline_texts::name(&cluster.name));
        let mut stands_in = vec![cluster, switch.scope.name.as_str(), switch.text("part")];
        stands_in.dedup();
        html! {
            <li>
                <button class="plain" onclick={lead}><b>{ switch.text("label").to_string() }</b><span>{ stands_in.join(" · ") }</span></button>
            </li>
        }
    }

    /// Renders the count of changed settings, with the reset and save buttons.
    fn foot(&self) -> Html {
        let Design { pending, changed, .. } = *self.design;
        let status = match (pending, changed) {
            (0, 0) if self.is_as_opened => text!("design.as-opened").to_string(),
            (0, 0) => text!("design.other-parts").to_string(),
            (0, count) => text!("design.differs", count),
            (count, _) => text!("design.pending", count),
        };
        let start_over = self.act.reform(|_: MouseEvent| Act::StartOver);
        let save = self.act.reform(|_: MouseEvent| Act::SaveScenario);
        // A board built from scratch has no original scenario to reset to.
        if self.is_own {
            return html! { <div class="board-ways"><button onclick={save}>{ text!("design.save") }</button></div> };
        }
        html! {
            <>
                <p class="hint" role="status">{ status }</p>
                <div class="board-ways">
                    <button disabled={self.is_as_opened} onclick={start_over}>{ text!("design.reset-all") }</button>
                    <button onclick={save}>{ text!("design.save") }</button>
                </div>
            </>
        }
    }
}
