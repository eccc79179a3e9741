//! The panel of one design in the playground: its name, picture and menu button.

use crate::app::{Message, Popup};
use crate::dialog;
use crate::icon::icon;
use crate::motion::FastLayer;
use crate::picture::{Picture, Viewport};
use crate::view::View;
use faultline_page_state::boards::Boards;
use faultline_page_state::run::ClusterNow;
use faultline_page_state::shared::Shared;
use faultline_picture::shows_nodes;
use faultline_picture::store_names;
use faultline_texts::{separator, text};
use faultline_words::frame::Layout;
use std::rc::Rc;
use yew::prelude::*;

#[derive(PartialEq)]
pub struct ClusterPanel {
    pub cluster: u8,
    pub layout: Shared<Layout>,
    pub hue: u8,
    pub now: ClusterNow,
    pub selected: Option<u16>,
    pub doubted: Rc<Vec<u16>>,
    /// Whether the tool for drawing a network partition is active.
    pub is_drawing: bool,
    /// Whether this is the design shown on a phone.
    pub is_shown: bool,
    /// Whether this is the second design where only two fit.
    pub is_beside_shown: bool,
    /// Number of times the zoom-to-fit button was pressed.
    pub fits: u32,
    pub fast: FastLayer,
    pub boards: Boards,
    pub send: Callback<Message>,
}

impl View for ClusterPanel {
    fn view(&self) -> Html {
        let Some(layout) = self.layout.clusters.get(usize::from(self.cluster)) else {
            return Html::default();
        };
        let cluster = self.cluster;
        let is_open = self.boards.has(cluster);
        // Collapse this panel while another design is being edited.
        let has_stepped_back = self.boards.open.is_some() && !is_open;
        let class = classes!(
            "cluster",
            format!("k{}", self.hue),
            is_open.then_some("of-board"),
            has_stepped_back.then_some("back"),
            self.is_shown.then_some("shown"),
            self.is_beside_shown.then_some("beside"),
        );
        let menu = self.send.reform(move |event: MouseEvent| {
            Message::OpenPopup(Popup::Design(cluster), dialog::below(&event))
        });
        let mut clauses = store_names(&self.layout, layout);
        let is_hidden = is_open || layout.kind == "design" && clauses.is_empty();
        if is_hidden || layout.kind != "design" {
            clauses.extend(layout.summary.split(separator()).map(String::from));
        }
        let send = self.send.clone();
        let oncontextmenu = move |event: MouseEvent| {
            // Parts and nodes have menus of their own, and fields have the browser's.
            if !event.default_prevented() && !crate::keys::is_within(&event, "input") {
                event.prevent_default();
                let at = (f64::from(event.client_x()), f64::from(event.client_y()));
                send.emit(Message::OpenPopup(Popup::Design(cluster), Some(at)));
            }
        };
        html! {
            <section {class} aria-label={faultline_texts::name(&layout.name).to_string()} {oncontextmenu}>
                <div class="cluster-head">
                    <h2>{ faultline_texts::name(&layout.name).to_string() }</h2>
                    <p class={classes!(is_hidden.then_some("hidden"))} title={layout.summary.clone()}>
                        { for clauses.into_iter().enumerate().map(|(index, clause)| html! { <span>{ if index > 0 { separator() } else { "" } }{ clause }</span> }) }
                    </p>
                    { self.view_buttons(is_open, has_stepped_back) }
                    <button class="plain to-design" aria-haspopup="dialog" aria-label={text!("cluster.menu", design = faultline_texts::name(&layout.name))}
                        title={text!("cluster.menu", design = faultline_texts::name(&layout.name))} onclick={menu}>{ icon("more") }</button>
                </div>
                if !has_stepped_back {
                    <div class="board" id={format!("picture-{cluster}")}>
                        <Viewport layout={self.layout.clone()} {cluster} is_edited={is_open} fits={self.fits} is_dragged={!is_open && !self.is_drawing}>
                            <Picture {cluster} layout={self.layout.clone()} now={self.now.clone()} selected={self.selected} doubted={self.doubted.clone()}
                                is_drawing={self.is_drawing} draws_cuts={self.is_drawing} is_edited={is_open} fast={self.fast.clone()} send={self.send.clone()} />
                            if is_open { <div id={format!("board-{cluster}")} class="board-ground"></div> }
                        </Viewport>
                        if is_open { <div id={format!("board-words-{cluster}")} class="board-words"></div> }
                    </div>
                }
            </section>
        }
    }
}

impl ClusterPanel {
    /// Renders the buttons that switch between editing one design and viewing all designs.
    fn view_buttons(&self, is_open: bool, has_stepped_back: bool) -> Html {
        let show =
            |boards: Boards| self.send.reform(move |_: MouseEvent| Message::ShowBoards(boards.clone()));
        let clusters = &self.layout.clusters;
        let name = faultline_texts::name(&clusters[usize::from(self.cluster)].name);
        // Prebuilt clusters are too large to edit side by side.
        let beside = Boards::open(&self.layout, self.cluster, None);
        let all = if beside.are_beside { beside } else { Boards::one(None, None) };
        html! {
            <>
                if is_open && !self.boards.are_beside && (clusters.len() > 1 || clusters[0].kind != "design") {
                    <button onclick={show(all)}>{ if clusters.len() > 1 { text!("cluster.side-by-side") } else { text!("cluster.all-nodes") } }</button>
                }
                if is_open && self.boards.are_beside && shows_nodes(&self.layout, &clusters[usize::from(self.cluster)]) {
                    <button onclick={show(Boards::one(None, None))}>{ text!("cluster.show-zones") }</button>
                }
                if has_stepped_back {
                    <button aria-label={text!("cluster.change-it", cluster = name)} onclick={show(Boards::one(Some(self.cluster), None))}>{ text!("cluster.change") }</button>
                }
            </>
        }
    }
}
