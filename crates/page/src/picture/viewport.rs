//! The pannable, zoomable window onto a picture.
//!
//! The picture and its overlays are drawn on a sheet, which is as large as the window or as large as the
//! cards need. It opens at its natural size, so that text is readable. If the page scrolls anyway, the window
//! grows with the sheet (`--needed` in the style sheet). Otherwise the sheet pans, and *Fit* toggles between
//! the whole sheet and its natural size.

use crate::size_watch::SizeWatch;
use faultline_board::layout::Pair;
use faultline_page_state::shared::Shared;
use faultline_picture::Cards;
use faultline_words::frame::Layout;
use gloo::events::{EventListener, EventListenerOptions};
use wasm_bindgen::JsCast;
use web_sys::{
    Element, Event, EventTarget, HtmlElement, KeyboardEvent, MouseEvent, PointerEvent, WheelEvent,
};
use yew::prelude::*;

/// Minimum and maximum zoom, where 1 is the natural size.
const ZOOM: Pair = (0.2, 5.0);
/// The least zoom to which the view changes by itself.
const LEGIBLE_ZOOM: f32 = 0.75;
/// Zoom factor of one key press. The next constant is the pan distance of one key press, in pixels.
const KEY_ZOOM: f32 = 1.25;
const KEY_PAN: f32 = 60.0;
/// The wheel distance that zooms by a factor of e, and the cap for a single wheel event, in pixels.
const WHEEL_PIXELS: Pair = (120.0, 30.0);
/// Pixels per line, for wheel events that are measured in lines.
const LINE_PIXELS: f32 = 16.0;
const MIDDLE_BUTTON: i16 = 1;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub layout: Shared<Layout>,
    pub cluster: u8,
    #[prop_or_default]
    pub is_edited: bool,
    /// Number of times the zoom-to-fit button was pressed. `None` disables pan and zoom, as for a figure in a
    /// lesson.
    #[prop_or_default]
    pub fits: Option<u32>,
    /// Whether dragging with the primary button pans. Otherwise it selects parts or draws a partition.
    #[prop_or_default]
    pub is_dragged: bool,
    pub children: Html,
}

pub enum Act {
    Resized,
    Input(Event),
}

pub struct Viewport {
    window: NodeRef,
    sheet: NodeRef,
    size: Pair,
    sheet_size: Pair,
    zoom: f32,
    /// The diagram's offset from the viewport's top left corner, in viewport pixels.
    pan: Pair,
    /// The id and last position of each pointer that is panning or pinching.
    pointers: Vec<(i32, Pair)>,
    listeners: Vec<EventListener>,
    size_watch: Option<SizeWatch>,
}

/// Returns the pointer's position in an element's own pixels, undoing any scaling.
pub fn point_in(element: &Element, event: &MouseEvent) -> Pair {
    let seen = element.get_bounding_client_rect();
    let scale = f64::from(element.client_width()) / seen.width().max(1.0);
    (
        ((f64::from(event.client_x()) - seen.left()) * scale) as f32,
        ((f64::from(event.client_y()) - seen.top()) * scale) as f32,
    )
}

/// Returns the number of open parts, if the picture can be zoomed.
fn open_parts(props: &Props) -> Option<usize> {
    let cluster = props.layout.clusters.get(usize::from(props.cluster)).filter(|_| props.fits.is_some())?;
    Some(cluster.parts.iter().filter(|part| part.is_open).count())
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
            sheet_size: (0.0, 0.0),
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
            Act::Resized => self.measure(context.props()).unwrap_or_default(),
            Act::Input(event) if self.handle_event(context.props(), &window, &event).is_some() => {}
            Act::Input(_) => return false,
        }
        self.transform();
        false
    }

    fn changed(&mut self, context: &Context<Self>, old: &Props) -> bool {
        let props = context.props();
        if props.layout != old.layout || props.is_edited != old.is_edited {
            self.measure(props);
        }
        if props.layout.scenario_name == old.layout.scenario_name && open_parts(props) != open_parts(old) {
            self.show_whole_if_legible();
        }
        if props.fits != old.fits {
            self.fit();
        }
        self.transform();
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
            let heard = context.link().callback(Act::Input);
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
    /// Handles a wheel, pointer or key event. Returns `None` if it does not change the view.
    fn handle_event(&mut self, props: &Props, window: &Element, event: &Event) -> Option<()> {
        if let Some(wheel) = event.dyn_ref::<WheelEvent>() {
            self.turn_wheel(window, wheel)
        } else if let Some(pointer) = event.dyn_ref::<PointerEvent>() {
            self.follow(props, window, pointer)
        } else {
            self.press_key(event.dyn_ref()?)
        }
    }

    /// Pans on a wheel event, or zooms with Ctrl. Browsers report a touchpad pinch as Ctrl with the wheel.
    fn turn_wheel(&mut self, window: &Element, event: &WheelEvent) -> Option<()> {
        let pixels = if event.delta_mode() == WheelEvent::DOM_DELTA_PIXEL { 1.0 } else { LINE_PIXELS };
        let (across, down) = (event.delta_x() as f32 * pixels, event.delta_y() as f32 * pixels);
        if event.ctrl_key() || event.meta_key() {
            self.zoom_by(
                libm::expf(-down.clamp(-WHEEL_PIXELS.1, WHEEL_PIXELS.1) / WHEEL_PIXELS.0),
                point_in(window, event),
            );
        } else {
            // If the whole sheet is visible, let the wheel scroll a tall page.
            let page = window.owner_document()?.document_element()?;
            let is_all_seen = self.sheet_size.1 * self.zoom <= self.size.1 + 1.0;
            if is_all_seen && page.scroll_height() > page.client_height() {
                return None;
            }
            self.pan = (self.pan.0 - across, self.pan.1 - down);
        }
        event.prevent_default();
        Some(())
    }

    /// Pans and zooms from pointer events. Two fingers pinch and pan; one finger is left for scrolling the
    /// page and dragging components.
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

    /// Handles the view's keys: `+`, `-` and `0` zoom, and Shift with an arrow pans.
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

    /// Zooms by `factor`, keeping a point of the window fixed.
    fn zoom_by(&mut self, factor: f32, (x, y): Pair) {
        let zoom = (self.zoom * factor).clamp(ZOOM.0, ZOOM.1);
        let factor = zoom / std::mem::replace(&mut self.zoom, zoom);
        self.pan = (x - (x - self.pan.0) * factor, y - (y - self.pan.1) * factor);
    }

    /// Toggles between fitting the whole diagram into the viewport and showing it at its natural size.
    fn fit(&mut self) {
        let whole = self.zoom_of_whole();
        self.centre_at(if self.zoom == whole { 1.0 } else { whole });
    }

    /// Keeps all parts in view after one was opened or closed, unless their text would get too small.
    fn show_whole_if_legible(&mut self) {
        let whole = self.zoom_of_whole();
        self.centre_at(if whole >= LEGIBLE_ZOOM { whole } else { 1.0 });
    }

    fn zoom_of_whole(&self) -> f32 {
        (self.size.0 / self.sheet_size.0).min(self.size.1 / self.sheet_size.1).min(1.0)
    }

    fn centre_at(&mut self, zoom: f32) {
        self.zoom = zoom;
        self.pan = ((self.size.0 - self.sheet_size.0 * self.zoom).max(0.0) / 2.0, 0.0);
    }

    /// Computes the diagram's size, and lets the viewport grow to that height.
    fn measure(&mut self, props: &Props) -> Option<()> {
        let window = self.window.cast::<HtmlElement>()?;
        let cluster = props.layout.clusters.get(usize::from(props.cluster))?;
        let size_now = || (window.client_width() as f32, window.client_height() as f32);
        window.style().remove_property("--needed").ok()?;
        let own = Some(size_now()).filter(|(width, height)| width.min(*height) >= 1.0)?;
        self.sheet_size = Cards::of(&props.layout, cluster, props.is_edited, own).size;
        if self.sheet_size.1 > own.1 {
            window.style().set_property("--needed", &format!("{:.0}px", self.sheet_size.1)).ok()?;
        }
        self.size = size_now();
        Some(())
    }

    /// Applies the diagram's size, zoom and pan, clamped so that the diagram cannot leave the viewport's
    /// centre.
    fn transform(&mut self) {
        let (Some(sheet), true) = (self.sheet.cast::<HtmlElement>(), self.size.0 >= 1.0) else { return };
        let within = |pan: f32, window: f32, sheet: f32| {
            pan.clamp((window * 0.5 - sheet * self.zoom).min(0.0), window * 0.5)
        };
        self.pan = (
            within(self.pan.0, self.size.0, self.sheet_size.0),
            within(self.pan.1, self.size.1, self.sheet_size.1),
        );
        let transform = format!("translate({:.1}px,{:.1}px) scale({:.4})", self.pan.0, self.pan.1, self.zoom);
        let pixels = |length: f32| format!("{length:.0}px");
        for (name, value) in [
            ("width", pixels(self.sheet_size.0)),
            ("height", pixels(self.sheet_size.1)),
            ("transform", transform),
        ] {
            let _ = sheet.style().set_property(name, &value);
        }
        let has_more = self.pan.1 + self.sheet_size.1 * self.zoom > self.size.1 + 1.0;
        let is_wider = self.sheet_size.0 > self.size.0 + 1.0;
        let has_moved = self.zoom != 1.0 || self.pan != (0.0, 0.0);
        for (name, is_set) in [("data-more", has_more), ("data-wider", is_wider), ("data-moved", has_moved)] {
            let _ =
                self.window.cast::<Element>().map(|window| window.toggle_attribute_with_force(name, is_set));
        }
    }
}
