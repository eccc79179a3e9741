//! The table of the proposed designs, what can be done with them, and the details of the chosen one.

use super::{Act, Sharding, ShardingPanel};
use crate::markup::{render, render_around};
use crate::name_field::{NameField, name_field};
use faultline_markup::Node;
use faultline_sharding::markup::{comparison, section};
use faultline_sharding::summary::Row;
use faultline_sharding::{Advice, Choice};
use faultline_texts::text;
use yew::prelude::*;

impl Sharding {
    pub(super) fn advice_section(&self, props: &ShardingPanel) -> Html {
        let (label, text) = (text!("tables.shards").to_string(), self.shards.to_string());
        let shards = NameField { class: "", label, hint: "", text, done: self.act.reform(Act::SetShards) };
        let (is_outdated, is_running) = (self.is_outdated(props), self.worker.is_under_way());
        let status = match self.advice.as_deref() {
            _ if !is_outdated && let Some((words, false)) = &self.notice => words.clone(),
            None if is_running => text!("shard.page.planning").to_string(),
            None => text!("shard.page.about").to_string(),
            Some(_) if is_outdated => text!("shard.page.outdated").to_string(),
            Some(advice) => advice.next_run().filter(|_| is_running).map_or_else(String::new, |next| {
                let all = advice.choices();
                text!(
                    "shard.page.running",
                    number = all.iter().take_while(|own| **own != next).count() + 1,
                    count = all.len()
                )
            }),
        };
        html! {
            <section class="sharding-advice" aria-labelledby="sharding-title">
                <div class="tables-line">
                    <h3 id="sharding-title">{ text!("shard.page.title") }</h3>
                    <p class="hint" role="status">{ status }</p>
                    <label>{ name_field("sharding-shards".to_string(), shards) }{ text!("tables.shards") }</label>
                    <button class={is_outdated.then_some("primary")} onclick={self.act.reform(|_| Act::Advise)}>{ text!("shard.page.advise") }</button>
                </div>
                if let Some((words, true)) = self.notice.clone() { <p class="tables-notice refused" role="alert">{ words }</p> }
                if let Some(advice) = &self.advice { { self.designs(advice, props, is_outdated, is_running) } }
            </section>
        }
    }

    fn designs(&self, advice: &Advice, props: &ShardingPanel, is_outdated: bool, is_running: bool) -> Html {
        let title = |&Row { choice, ref title, .. }: &Row| {
            let is_chosen = (choice == self.choice).to_string();
            Node::Slot(
                html! { <button aria-pressed={is_chosen} onclick={self.act.reform(move |_| Act::Choose(choice))}>{ title.clone() }</button> },
            )
        };
        let opens_scenario = self.opens_scenario(props);
        let usage = match self.choice {
            Choice::Ring => text!("shard.page.use-ring").to_string(),
            choice if opens_scenario => text!("shard.page.use-alone", title = advice.title(choice)),
            choice => text!("shard.page.use", title = advice.title(choice)),
        };
        let sections = advice.sections(self.choice).into_iter().chain(advice.input_sections());
        html! {
            <>
                <div class={classes!("sharding-designs", is_outdated.then_some("outdated"))}>{ render_around(comparison(advice, title)) }</div>
                <div class="tables-line">
                    <button class={(!is_outdated).then_some("primary")} disabled={is_outdated} onclick={self.act.reform(|_| Act::Use)}>{ usage }</button>
                    <button disabled={is_outdated} onclick={self.act.reform(|_| Act::Compare)}>{ text!("shard.page.compare") }</button>
                    <button disabled={is_running} onclick={self.act.reform(|_| Act::SaveReport)}>{ text!("shard.page.report") }</button>
                    if opens_scenario { <p class="hint">{ text!("shard.page.leaves") }</p> }
                    if let Some(why) = advice.why_no_ring() { <p class="hint">{ why }</p> }
                </div>
                <div class="sharding-sections">{ for sections.map(|own| render(section(own))) }</div>
                <p class="hint">{ advice.legend() }</p>
            </>
        }
    }
}
