//! The root component's view: header, current page, notice and popups.

use super::{App, Message};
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
use faultline_page_state::route::Route;
use faultline_texts::text;
use yew::prelude::*;

impl App {
    pub(super) fn page(&self) -> Html {
        let run = self.player.run.as_ref().filter(|_| self.location.is_playground());
        let class = classes!(
            "app",
            if self.location.is_playground() { "at-playground" } else { "at-gallery" },
            (self.stage.is_presented && run.is_some()).then_some("presented")
        );
        html! {
            // Unchanged views are not re-rendered, so the key forces a rebuild when the language changes.
            <div {class} key={faultline_texts::language()}>
                { draw(Header { section: self.location.section(), send: self.send.clone() }) }
                { match (self.location.shown(), run) {
                    (_, Some(run)) => self.playground(run),
                    _ if self.location.is_playground() => self.waiting(),
                    (Route::Practise, _) => later!(gallery, PractisePage {}),
                    (Route::Sizing, _) => self.sizing(),
                    (Route::OnCall(path), _) => later!(on_call, OnCallPage { path: path.clone().into(), send: self.send.clone() }),
                    (Route::Interview(path), _) => self.interview(path),
                    (Route::First, _) => draw(FirstPage {}),
                    (Route::Learn(path), _) => later!(learn, LearnPage { path: path.clone().into(), files: self.files.count }),
                    (Route::Study(path), _) => crate::study::page(path.clone().into(), self.location.visits),
                    (Route::Walkthrough(path), _) => later!(learn, WalkthroughPage { path: path.clone().into() }),
                    (Route::ByHand(link), _) => later!(by_hand, ByHandPage { link: link.clone().into(), visit: self.location.visits }),
                    (Route::Anomalies, _) => later!(by_hand, AnomaliesPage {}),
                    (Route::Campaign, _) => later!(gallery, CampaignMap {}),
                    (Route::Challenges, _) => later!(board, ChallengeList {}),
                    _ => later!(gallery, Gallery {}),
                } }
                { self.notice() }
                { self.overlays.panel.clone().unwrap_or_default() }
                { self.popup() }
            </div>
        }
    }

    pub(super) fn interview(&self, path: &str) -> Html {
        let board = self.location.has_board().then(|| self.edits.running.clone());
        later!(
            interview,
            InterviewPage {
                path: path.to_string().into(),
                files: self.files.count,
                board,
                send: self.send.clone()
            }
        )
    }

    fn waiting(&self) -> Html {
        let opening = self.arrival.opening.as_deref().unwrap_or(text!("app.opening-any")).to_string();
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
        let Some(notice) = &self.overlays.notice else { return Html::default() };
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
