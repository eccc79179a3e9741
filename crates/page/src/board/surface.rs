//! The DOM elements in which boards are drawn, each overlaying its cluster's picture.

use super::act::Act;
use super::drag::DragItem;
use super::state::Editor;
use crate::instance;
use crate::keys::is_within;
use crate::picture::point_in;
use faultline_board::layout::Pair;
use faultline_picture::Cards;
use faultline_words::frame::Layout;
use gloo::events::EventListener;
use wasm_bindgen::JsCast;
use web_sys::{Element, Event, MouseEvent};
use yew::Callback;

/// CSS selector for elements on which a click does not count as a click on the empty drawing area. The tool
/// for drawing network partitions takes every click.
const SOMETHING: &str =
    ".grip, .node, .board-note, .board-wire-hold, .board-toast, .cutting, button, input, select, a";

/// The DOM elements and measured geometry of one board.
pub struct Surface {
    /// A unique render key. Content moved to a new portal host would lose its event handlers, so a new host
    /// gets a new key.
    pub number: u32,
    pub cluster: u8,
    /// The overlay element above the picture, zoomed with the picture.
    pub layer: Element,
    /// The topmost element, for messages. It is never zoomed.
    pub words: Element,
    /// The picture's size, in unzoomed pixels.
    pub size: Pair,
    pub plan: Cards,
    _on_press: [EventListener; 2],
}

impl Surface {
    /// Looks up a board's DOM elements. Returns `None` if the cluster has no board or is not rendered yet.
    fn find(cluster: u8, act: &Callback<Act>) -> Option<Surface> {
        let document = web_sys::window()?.document()?;
        let element = |name: &str| document.get_element_by_id(&format!("{name}-{cluster}"));
        let (layer, words, board) = (element("board")?, element("board-words")?, element("picture")?);
        let (pressed, twice) = (act.clone(), act.clone());
        let press = move |event: &Event| {
            pressed.emit(Act::Touch(cluster));
            if !is_within(event, SOMETHING) {
                pressed.emit(Act::Press(DragItem::Area, event.clone().unchecked_into()));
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
        Some(Surface {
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
    /// Looks up the DOM elements of the drawing areas rendered since the last call. The resize observer
    /// measures each new area at once.
    pub(super) fn find_surfaces(&mut self, clusters: usize) {
        self.surfaces.retain(|surface| surface.layer.is_connected());
        for cluster in 0..clusters as u8 {
            if self.surface(cluster).is_none()
                && let Some(surface) = Surface::find(cluster, &self.act)
            {
                self.watch.iter().for_each(|watch| watch.add(&surface.layer));
                self.surfaces.push(surface);
            }
        }
    }

    /// Measures each board and computes the positions of its parts and wires.
    pub(super) fn measure(&mut self, layout: &Layout) {
        for surface in &mut self.surfaces {
            surface.size = (surface.layer.client_width() as f32, surface.layer.client_height() as f32);
            let cluster = layout
                .clusters
                .get(usize::from(surface.cluster))
                .filter(|_| surface.size.0.min(surface.size.1) > 0.0);
            surface.plan = cluster.map(|cluster| Cards::of_board(cluster, surface.size)).unwrap_or_default();
        }
    }

    pub(super) fn surface(&self, cluster: u8) -> Option<&Surface> {
        self.surfaces.iter().find(|surface| surface.cluster == cluster)
    }

    /// Returns the size of a cluster's picture, in unzoomed pixels.
    pub(super) fn size(&self, cluster: u8) -> Pair {
        self.surface(cluster).map_or((0.0, 0.0), |surface| surface.size)
    }

    /// Returns the pointer's position on the active board.
    pub(super) fn point(&self, event: &MouseEvent) -> Pair {
        self.surface(self.touched).map_or((0.0, 0.0), |surface| point_in(&surface.layer, event))
    }

    /// Returns the index of the design whose board is under the pointer.
    pub(super) fn surface_below(&self, event: &MouseEvent) -> Option<u8> {
        self.surfaces
            .iter()
            .find(|surface| surface.has(point_in(&surface.layer, event)))
            .map(|surface| surface.cluster)
    }
}
