//! Where on the page boards are drawn: each above the picture of its cluster.

use super::act::Act;
use super::hand::Held;
use super::state::Editor;
use crate::instance;
use crate::keys::is_within;
use crate::picture::point_in;
use faultline_board::layout::Pair;
use faultline_picture::Cards;
use faultline_session::frame::Layout;
use gloo::events::EventListener;
use wasm_bindgen::JsCast;
use web_sys::{Element, Event, MouseEvent};
use yew::Callback;

/// Whatever makes a press no press on the bare board. The tool that cuts the network takes every press.
const SOMETHING: &str =
    ".grip, .node, .board-note, .board-wire-hold, .board-toast, .cutting, button, input, select, a";

/// The place of one board.
pub struct Ground {
    /// Another one on the same cluster has another number: what is drawn into one place cannot be moved to the next, where it
    /// would hear nothing.
    pub number: u32,
    pub cluster: u8,
    /// Above the picture. It is zoomed with it.
    pub layer: Element,
    /// Above both, and never zoomed.
    pub words: Element,
    /// Of the picture, in its own pixels.
    pub size: Pair,
    pub plan: Cards,
    _on_press: [EventListener; 2],
}

impl Ground {
    /// None if the cluster has no board, or is not drawn yet.
    fn find(cluster: u8, act: &Callback<Act>) -> Option<Ground> {
        let document = web_sys::window()?.document()?;
        let element = |name: &str| document.get_element_by_id(&format!("{name}-{cluster}"));
        let (layer, words, board) = (element("board")?, element("board-words")?, element("picture")?);
        let (pressed, twice) = (act.clone(), act.clone());
        let press = move |event: &Event| {
            pressed.emit(Act::Touch(cluster));
            if !is_within(event, SOMETHING) {
                pressed.emit(Act::Press(Held::Area, event.clone().unchecked_into()));
            }
        };
        let press_twice = move |event: &Event| {
            if !is_within(event, SOMETHING) {
                twice.emit(Act::AddNoteAt(event.clone().unchecked_into()));
            }
        };
        let on_press = [
            EventListener::new(&board, "pointerdown", press),
            EventListener::new(&board, "dblclick", press_twice),
        ];
        Some(Ground {
            number: instance::next(),
            cluster,
            layer,
            words,
            size: (0.0, 0.0),
            plan: Cards::default(),
            _on_press: on_press,
        })
    }

    pub fn has(&self, (x, y): Pair) -> bool {
        (0.0..self.size.0).contains(&x) && (0.0..self.size.1).contains(&y)
    }
}

impl Editor {
    /// Finds the grounds of clusters that were drawn since it last looked. Each is measured as soon as it is watched.
    pub(super) fn find_grounds(&mut self, clusters: usize) {
        self.grounds.retain(|ground| ground.layer.is_connected());
        for cluster in 0..clusters as u8 {
            if self.ground(cluster).is_none()
                && let Some(ground) = Ground::find(cluster, &self.act)
            {
                self.watch.iter().for_each(|watch| watch.add(&ground.layer));
                self.grounds.push(ground);
            }
        }
    }

    /// Finds out where the picture below has its parts and wires.
    pub(super) fn measure(&mut self, layout: &Layout) {
        for ground in &mut self.grounds {
            ground.size = (ground.layer.client_width() as f32, ground.layer.client_height() as f32);
            let cluster = layout
                .clusters
                .get(usize::from(ground.cluster))
                .filter(|_| ground.size.0.min(ground.size.1) > 0.0);
            ground.plan = cluster.map(|cluster| Cards::of_board(cluster, ground.size)).unwrap_or_default();
        }
    }

    pub(super) fn ground(&self, cluster: u8) -> Option<&Ground> {
        self.grounds.iter().find(|ground| ground.cluster == cluster)
    }

    /// Of the picture of a cluster, in its own pixels.
    pub(super) fn size(&self, cluster: u8) -> Pair {
        self.ground(cluster).map_or((0.0, 0.0), |ground| ground.size)
    }

    /// Where a pointer is on the board that was touched last.
    pub(super) fn point(&self, event: &MouseEvent) -> Pair {
        self.ground(self.touched).map_or((0.0, 0.0), |ground| point_in(&ground.layer, event))
    }

    /// The board below a pointer.
    pub(super) fn ground_below(&self, event: &MouseEvent) -> Option<u8> {
        self.grounds
            .iter()
            .find(|ground| ground.has(point_in(&ground.layer, event)))
            .map(|ground| ground.cluster)
    }
}
