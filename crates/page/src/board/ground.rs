//! Where on the page boards are drawn: each above the picture of its cluster, with its tools beside the cluster's name.

use super::state::{Act, Editor};
use crate::instance;
use faultline_board::layout::Pair;
use gloo::events::EventListener;
use wasm_bindgen::JsCast;
use wasm_bindgen::closure::Closure;
use web_sys::{Element, Event, PointerEvent, ResizeObserver};
use yew::Callback;

/// What can be pressed on a board, or beside it.
const SOMETHING: &str = ".grip, .node, .board-toast, button, input, textarea, select, a, [role=button]";

/// The place of one board.
pub struct Ground {
    /// Another one on the same cluster has another number: what is drawn into one place cannot be moved to the next, where it
    /// would hear nothing.
    pub number: u32,
    pub cluster: u8,
    /// Above the picture.
    pub layer: Element,
    /// Beside the name.
    pub head: Element,
    /// Of the picture, in CSS pixels.
    pub size: Pair,
    _on_press: Option<[EventListener; 2]>,
}

impl Ground {
    /// None if the cluster has no board, or is not drawn yet.
    fn find(cluster: u8, act: &Callback<Act>) -> Option<Ground> {
        let document = web_sys::window()?.document()?;
        let element = |name: &str| document.get_element_by_id(&format!("{name}-{cluster}"));
        let (layer, head) = (element("board")?, element("board-head")?);
        let touched = act.reform(move |()| Act::Touch(cluster));
        let left = act.reform(|()| Act::Select(None));
        // Nothing is there: who presses it is done with what was selected.
        let leave = move |event: &Event| {
            let pressed = event.target().and_then(|target| target.dyn_into::<Element>().ok());
            let is_something = pressed.and_then(|element| element.closest(SOMETHING).ok().flatten());
            if is_something.is_none() {
                left.emit(());
            }
        };
        let on_press = layer.parent_element().map(|board| {
            [
                EventListener::new(&board, "pointerdown", move |_| touched.emit(())),
                EventListener::new(&board, "click", leave),
            ]
        });
        Some(Ground { number: instance::next(), cluster, layer, head, size: (0.0, 0.0), _on_press: on_press })
    }

    /// Where a pointer is, from the left and from the top of the picture.
    fn point(&self, event: &PointerEvent) -> Pair {
        let frame = self.layer.get_bounding_client_rect();
        (event.client_x() as f32 - frame.left() as f32, event.client_y() as f32 - frame.top() as f32)
    }

    pub fn has(&self, (x, y): Pair) -> bool {
        (0.0..self.size.0).contains(&x) && (0.0..self.size.1).contains(&y)
    }
}

/// Says when a picture has another size.
pub struct Watch {
    observer: ResizeObserver,
    _closure: Closure<dyn FnMut()>,
}

impl Watch {
    pub fn begin(act: &Callback<Act>) -> Option<Watch> {
        let resized = act.reform(|()| Act::Resized);
        let closure = Closure::<dyn FnMut()>::new(move || resized.emit(()));
        let observer = ResizeObserver::new(closure.as_ref().unchecked_ref()).ok()?;
        Some(Watch { observer, _closure: closure })
    }
}

impl Drop for Watch {
    fn drop(&mut self) {
        self.observer.disconnect();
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
                self.watch.iter().for_each(|watch| watch.observer.observe(&ground.layer));
                self.grounds.push(ground);
            }
        }
    }

    pub(super) fn measure(&mut self) {
        for ground in &mut self.grounds {
            ground.size = (ground.layer.client_width() as f32, ground.layer.client_height() as f32);
        }
    }

    pub(super) fn ground(&self, cluster: u8) -> Option<&Ground> {
        self.grounds.iter().find(|ground| ground.cluster == cluster)
    }

    /// Of the picture of a cluster, in CSS pixels.
    pub(super) fn size(&self, cluster: u8) -> Pair {
        self.ground(cluster).map_or((0.0, 0.0), |ground| ground.size)
    }

    /// Where a pointer is on the board that was touched last.
    pub(super) fn point(&self, event: &PointerEvent) -> Pair {
        self.ground(self.touched).map_or((0.0, 0.0), |ground| ground.point(event))
    }

    /// The board below a pointer.
    pub(super) fn ground_below(&self, event: &PointerEvent) -> Option<u8> {
        self.grounds.iter().find(|ground| ground.has(ground.point(event))).map(|ground| ground.cluster)
    }
}
