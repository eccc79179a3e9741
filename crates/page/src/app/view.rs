//! The root component's view: header, current page, notice and popups.

use super::{App, Message, Page};
use crate::by_hand::{AnomaliesPage, ByHandPage};
use crate::campaign::CampaignMap;
use crate::challenge::ChallengeList;
use crate::first::FirstPage;
use crate::gallery::Gallery;
use crate::icon::icon;
use crate::interview::InterviewPage;
use crate::later::later;
use crate::learn::LearnPage;
use crate::on_call::OnCallPage;
use crate::playground::{Header, marked};
use crate::practise::PractisePage;
use crate::view::draw;
use crate::walkthrough::WalkthroughPage;
use faultline_texts::text;
use yew::prelude::*;

impl App {
    pub(super) fn page(&self) -> Html {
        let run = self.player.run.as_ref().filter(|_| self.page == Page::Playground);
        let class = classes!(
            "app",
            if self.page == Page::Playground { "at-playground" } else { "at-gallery" },
            (self.is_presented && run.is_some()).then_some("presented")
        );
        html! {
            // Unchanged views are not re-rendered, so the key forces a rebuild when the language changes.
            <div {class} key={faultline_texts::language()}>
                { draw(Header { section: self.section, send: self.send.clone() }) }
                { match (self.page, run) {
                    (Page::Gallery, _) => later!(gallery, Gallery {}),
                    (Page::Practise, _) => later!(gallery, PractisePage {}),
                    (Page::Sizing, _) => self.sizing(),
                    (Page::OnCall, _) => later!(on_call, OnCallPage { path: self.on_call.clone(), send: self.send.clone() }),
                    (Page::Interview, _) => self.interview(),
                    (Page::First, _) => draw(FirstPage {}),
                    (Page::Learn, _) => later!(learn, LearnPage { path: self.learn.clone(), files: self.files }),
                    (Page::Study, _) => crate::study::page(self.study.0.clone(), self.study.1),
                    (Page::Walkthrough, _) => later!(learn, WalkthroughPage { path: self.walkthrough.clone() }),
                    (Page::ByHand, _) => later!(by_hand, ByHandPage { link: self.by_hand.0.clone(), visit: self.by_hand.1 }),
                    (Page::Anomalies, _) => later!(by_hand, AnomaliesPage {}),
                    (Page::Campaign, _) => later!(gallery, CampaignMap {}),
                    (Page::Challenges, _) => later!(board, ChallengeList {}),
                    (Page::Playground, Some(run)) => self.playground(run),
                    (Page::Playground, None) => self.waiting(),
                } }
                { self.notice() }
                { self.panel.clone().unwrap_or_default() }
                { self.popup() }
            </div>
        }
    }

    pub(super) fn interview(&self) -> Html {
        let board = self.is_interviewed.then(|| self.running.clone());
        later!(
            interview,
            InterviewPage { path: self.interview.clone(), files: self.files, board, send: self.send.clone() }
        )
    }

    fn waiting(&self) -> Html {
        let opening = self.opening.as_deref().unwrap_or(text!("app.opening-any")).to_string();
        html! {
            <main class="waiting"><p role="status">{ opening }</p><p><a href="#/">{ text!("app.all-scenarios") }</a></p></main>
        }
    }

    fn sizing(&self) -> Html {
        match &self.sizing {
            Some(sizing) => sizing.view(),
            None => html! {
                <main class="waiting">
                    <p>{ text!("sizing.no-run") }</p>
                    <p><a href="#/">{ text!("app.all-scenarios") }</a></p>
                </main>
            },
        }
    }

    fn notice(&self) -> Html {
        let Some(notice) = &self.notice else { return Html::default() };
        let role = if notice.is_refusal { "alert" } else { "status" };
        html! {
            <div class={classes!("notice", notice.is_refusal.then_some("refusal"))} {role}>
                { icon(if notice.is_refusal { "warning" } else { "ok" }) }
                <p>{ marked(&notice.text) }</p>
                if notice.offers_embedding {
                    <button onclick={self.send.reform(|_| Message::CopyEmbedCode)}>{ text!("app.copy-embed-code") }</button>
                }
                <button class="plain" aria-label={text!("app.dismiss")} onclick={self.send.reform(|_| Message::DismissNotice)}>{ icon("close") }</button>
            </div>
        }
    }
}
