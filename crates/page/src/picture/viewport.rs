//! The window through which a picture is seen: it fits the whole picture in, and lets people pan and zoom.
//!
//! The picture and what lies above it are drawn on a sheet, in pixels of their own. The sheet is as large as the window, or as large
//! as the parts need, and one CSS transform scales and moves it.

use super::board_scene::room;
use super::scene::Arrangement;
use crate::shared::Shared;
use crate::size_watch::SizeWatch;
use faultline_board::layout::Pair;
use faultline_session::frame::Layout;
use gloo::events::{EventListener, EventListenerOptions};
use wasm_bindgen::JsCast;
use web_sys::{
    Element, Event, EventTarget, HtmlElement, KeyboardEvent, MouseEvent, PointerEvent, WheelEvent,
};
use yew::prelude::*;

/// The least and the most zoom, where 1 shows the whole sheet.
const ZOOM: Pair = (0.5, 5.0);
/// By how much one key zooms, and by how many pixels it pans.
const KEY_ZOOM: f32 = 1.25;
const KEY_PAN: f32 = 60.0;
/// So many pixels of the wheel zoom by a factor of e. One notch counts as at most the second figure.
const WHEEL_PIXELS: Pair = (120.0, 30.0);
/// Pixels of one line of a wheel that counts lines.
const LINE_PIXELS: f32 = 16.0;
const MIDDLE_BUTTON: i16 = 1;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub layout: Shared<Layout>,
    pub cluster: u8,
    #[prop_or_default]
    pub arrangement: Arrangement,
    /// Whenever this changes, the whole sheet is shown again. Without it the picture stands still, as in a text.
    #[prop_or_default]
    pub fits: Option<u32>,
    /// Whether a drag with the first button pans. Otherwise it selects or cuts.
    #[prop_or_default]
    pub is_dragged: bool,
    pub children: Html,
}

pub enum Act {
    Resized,
    Heard(Event),
}

pub struct Viewport {
    window: NodeRef,
    sheet: NodeRef,
    size: Pair,
    zoom: f32,
    /// From the window's upper left corner to the sheet's, in the window's pixels.
    pan: Pair,
    /// The pointers that pan or pinch, with their last places.
    pointers: Vec<(i32, Pair)>,
    listeners: Vec<EventListener>,
    size_watch: Option<SizeWatch>,
}

/// Where a pointer is in the pixels of an element, however that is scaled.
pub fn point_in(element: &Element, event: &MouseEvent) -> Pair {
    let seen = element.get_bounding_client_rect();
    let scale = f64::from(element.client_width()) / seen.width().max(1.0);
    (
        ((f64::from(event.client_x()) - seen.left()) * scale) as f32,
        ((f64::from(event.client_y()) - seen.top()) * scale) as f32,
    )
}

impl Component for Viewport {
    type Message = Act;
    type Properties = Props;

    fn create(_: &Context<Self>) -> Viewport {
        let (window, sheet) = Default::default();
        Viewport {
            window,
            sheet,
            size: (0.0, 0.0),
            zoom: 1.0,
            pan: (0.0, 0.0),
            pointers: Vec::new(),
            listeners: Vec::new(),
            size_watch: None,
        }
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        let Some(window) = self.window.cast::<Element>() else { return false };
        match act {
            Act::Resized => self.size = (window.client_width() as f32, window.client_height() as f32),
            Act::Heard(event) if self.hear(context.props(), &window, &event).is_some() => {}
            Act::Heard(_) => return false,
        }
        self.transform(context.props());
        false
    }

    fn changed(&mut self, context: &Context<Self>, old: &Props) -> bool {
        let props = context.props();
        if props.fits != old.fits {
            (self.zoom, self.pan) = (1.0, (0.0, 0.0));
        }
        if props.fits != old.fits || props.layout != old.layout || props.arrangement != old.arrangement {
            self.transform(props);
        }
        true
    }

    fn rendered(&mut self, context: &Context<Self>, is_first: bool) {
        let Some((element, page)) = self.window.cast::<Element>().zip(web_sys::window()).filter(|_| is_first)
        else {
            return;
        };
        let resized = context.link().callback(|()| Act::Resized);
        self.size_watch = SizeWatch::of(&element, resized);
        let listen = |target: &EventTarget, name: &'static str| {
            let heard = context.link().callback(Act::Heard);
            let options = EventListenerOptions::enable_prevent_default();
            EventListener::new_with_options(target, name, options, move |event| heard.emit(event.clone()))
        };
        if context.props().fits.is_some() {
            self.listeners.extend(["wheel", "pointerdown"].map(|name| listen(&element, name)));
            self.listeners.extend(
                ["keydown", "pointermove", "pointerup", "pointercancel"].map(|name| listen(&page, name)),
            );
        }
    }

    fn view(&self, context: &Context<Self>) -> Html {
        html! {
            <div class="viewport" ref={self.window.clone()}>
                <div class="view-sheet" ref={self.sheet.clone()}>{ context.props().children.clone() }</div>
            </div>
        }
    }
}

impl Viewport {
    /// None if the event is not about the view.
    fn hear(&mut self, props: &Props, window: &Element, event: &Event) -> Option<()> {
        if let Some(wheel) = event.dyn_ref::<WheelEvent>() {
            self.turn_wheel(window, wheel)
        } else if let Some(pointer) = event.dyn_ref::<PointerEvent>() {
            self.follow(props, window, pointer)
        } else {
            self.press_key(event.dyn_ref()?)
        }
    }

    /// The wheel pans. With Ctrl it zooms, and so does a pinch on a touchpad, which browsers report in the same way.
    fn turn_wheel(&mut self, window: &Element, event: &WheelEvent) -> Option<()> {
        let pixels = if event.delta_mode() == WheelEvent::DOM_DELTA_PIXEL { 1.0 } else { LINE_PIXELS };
        let (across, down) = (event.delta_x() as f32 * pixels, event.delta_y() as f32 * pixels);
        if event.ctrl_key() || event.meta_key() {
            self.zoom_by(
                libm::expf(-down.clamp(-WHEEL_PIXELS.1, WHEEL_PIXELS.1) / WHEEL_PIXELS.0),
                point_in(window, event),
            );
        } else {
            // A page that is higher than its window has to be scrolled, wherever the pointer is.
            let page = window.owner_document()?.document_element()?;
            if self.zoom <= 1.0 && page.scroll_height() > page.client_height() {
                return None;
            }
            self.pan = (self.pan.0 - across, self.pan.1 - down);
        }
        event.prevent_default();
        Some(())
    }

    /// One finger belongs to the page and to the parts. Two fingers pinch and pan.
    fn follow(&mut self, props: &Props, window: &Element, event: &PointerEvent) -> Option<()> {
        let (id, is_touch) = (event.pointer_id(), event.pointer_type() == "touch");
        match event.type_().as_str() {
            "pointerdown"
                if is_touch || event.button() == MIDDLE_BUTTON || event.button() == 0 && props.is_dragged =>
            {
                self.pointers.push((id, point_in(window, event)));
            }
            "pointermove" => {
                let own = self.pointers.iter().position(|(other, _)| *other == id)?;
                let at = point_in(window, event);
                let before = std::mem::replace(&mut self.pointers[own].1, at);
                let other = self.pointers.iter().find(|(other, _)| *other != id).map(|(_, at)| *at);
                if let Some(other) = other {
                    let apart = |(x, y): Pair| (x - other.0).hypot(y - other.1).max(1.0);
                    self.zoom_by(
                        apart(at) / apart(before),
                        ((before.0 + other.0) / 2.0, (before.1 + other.1) / 2.0),
                    );
                }
                let share = if other.is_some() { 0.5 } else { f32::from(!is_touch) };
                self.pan = (self.pan.0 + (at.0 - before.0) * share, self.pan.1 + (at.1 - before.1) * share);
                return Some(());
            }
            _ => self.pointers.retain(|(other, _)| *other != id),
        }
        None
    }

    /// `+`, `-` and `0` zoom, and the arrows with Shift pan.
    fn press_key(&mut self, event: &KeyboardEvent) -> Option<()> {
        let is_elsewhere =
            crate::keys::is_taken(event) || event.ctrl_key() || event.meta_key() || event.alt_key();
        let middle = (self.size.0 / 2.0, self.size.1 / 2.0);
        match (event.key().as_str(), event.shift_key()) {
            _ if is_elsewhere => return None,
            ("+" | "=", _) => self.zoom_by(KEY_ZOOM, middle),
            ("-", _) => self.zoom_by(1.0 / KEY_ZOOM, middle),
            ("0", _) => (self.zoom, self.pan) = (1.0, (0.0, 0.0)),
            ("ArrowLeft", true) => self.pan.0 += KEY_PAN,
            ("ArrowRight", true) => self.pan.0 -= KEY_PAN,
            ("ArrowUp", true) => self.pan.1 += KEY_PAN,
            ("ArrowDown", true) => self.pan.1 -= KEY_PAN,
            _ => return None,
        }
        Some(())
    }

    /// Zooms so that what is at a point of the window stays there.
    fn zoom_by(&mut self, factor: f32, (x, y): Pair) {
        let zoom = (self.zoom * factor).clamp(ZOOM.0, ZOOM.1);
        let factor = zoom / std::mem::replace(&mut self.zoom, zoom);
        self.pan = (x - (x - self.pan.0) * factor, y - (y - self.pan.1) * factor);
    }

    /// Sizes, scales and moves the sheet. The middle of the window always shows some of it.
    fn transform(&mut self, props: &Props) {
        let (Some(sheet), (width, height)) = (self.sheet.cast::<HtmlElement>(), self.size) else { return };
        if width < 1.0 || height < 1.0 {
            return;
        }
        let cluster = props
            .layout
            .clusters
            .get(usize::from(props.cluster))
            .filter(|cluster| props.arrangement.has_boxes(&props.layout, cluster));
        let needed = cluster.map_or((0.0, 0.0), |cluster| room(cluster, self.size));
        let larger = (needed.0 / width).max(needed.1 / height).max(1.0);
        let within = |pan: f32, length: f32| pan.clamp(length * (0.5 - self.zoom), length * 0.5);
        self.pan = (within(self.pan.0, width), within(self.pan.1, height));
        let transform =
            format!("translate({:.1}px,{:.1}px) scale({:.4})", self.pan.0, self.pan.1, self.zoom / larger);
        let pixels = |length: f32| format!("{:.0}px", length * larger);
        for (name, value) in [("width", pixels(width)), ("height", pixels(height)), ("transform", transform)]
        {
            let _ = sheet.style().set_property(name, &value);
        }
    }
}
