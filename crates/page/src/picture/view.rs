//! One cluster's picture: the SVG layer, and the canvas for the animation layer.

use super::card_mark::{CardButton, CardMark};
use super::curve::{Curve, Point};
use super::cut::Cut;
use super::layers::{Content, Layer};
use super::stroke::Stroke;
use super::viewport::point_in;
use super::wire_marks::WireMarks;
use crate::app::{Message, Popup};
use crate::instance;
use crate::markup::render;
use crate::motion::FastLayer;
use crate::size_watch::SizeWatch;
use crate::view::{draw, draw_keyed};
use faultline_page_state::run::ClusterNow;
use faultline_page_state::shared::Shared;
use faultline_page_state::stage::NodeAddress;
use faultline_picture::{Card, Cards, Form, marks, run_state};
use faultline_scenario::fault::Selector;
use faultline_texts::text;
use faultline_words::frame::{ClusterLayout, Layout};
use std::rc::Rc;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlCanvasElement, KeyboardEvent, PointerEvent, SvgElement};
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub cluster: u8,
    pub layout: Shared<Layout>,
    pub now: ClusterNow,
    /// The node that is inspected.
    #[prop_or_default]
    pub selected: Option<u16>,
    /// The nodes that the inspected node believes are dead.
    #[prop_or_default]
    pub doubted: Rc<Vec<u16>>,
    /// Whether a touch draws a partition line instead of scrolling the page.
    #[prop_or_default]
    pub is_drawing: bool,
    /// Whether clicking a node opens its menu.
    #[prop_or(true)]
    pub opens_nodes: bool,
    #[prop_or(true)]
    pub draws_cuts: bool,
    /// Whether the cluster is shown as editable parts, whatever its kind.
    #[prop_or_default]
    pub is_edited: bool,
    pub fast: FastLayer,
    pub send: Callback<Message>,
}

pub enum PictureMessage {
    Resized,
    Down(PointerEvent),
    Move(PointerEvent),
    Up(PointerEvent),
    LetGo,
    Open { mark: u16 },
    Key { mark: u16, event: KeyboardEvent },
}

/// The picture of one cluster.
pub struct Picture {
    /// A unique number for element ids, since several pictures on a page can show the same cluster.
    number: u32,
    frame: NodeRef,
    canvas: NodeRef,
    /// The last size reported by the resize observer, in CSS pixels. Measuring during a re-render can give
    /// transient sizes.
    size: (i32, i32),
    cards: Option<Shared<Cards>>,
    cuts: Rc<Vec<Cut>>,
    stroke: Option<Stroke>,
    /// Index of the node box that the Tab key focuses.
    tab_stop: u16,
    size_watch: Option<SizeWatch>,
}

impl Component for Picture {
    type Message = PictureMessage;
    type Properties = Props;

    fn create(_: &Context<Self>) -> Self {
        Picture {
            number: instance::next(),
            frame: NodeRef::default(),
            canvas: NodeRef::default(),
            size: (0, 0),
            cards: None,
            cuts: Rc::default(),
            stroke: None,
            tab_stop: 0,
            size_watch: None,
        }
    }

    fn update(&mut self, context: &Context<Self>, message: PictureMessage) -> bool {
        match message {
            PictureMessage::Resized => {
                self.measure();
                self.place(context)
            }
            PictureMessage::Down(event) => self.begin_stroke(context.props(), &event),
            PictureMessage::Move(event) => self.extend_stroke(&event),
            PictureMessage::Up(event) => self.end_stroke(context.props(), &event),
            PictureMessage::LetGo => self.stroke.take().is_some(),
            PictureMessage::Open { mark } => {
                self.open(context.props(), mark);
                false
            }
            PictureMessage::Key { mark, event } => self.handle_key(context.props(), mark, &event),
        }
    }

    fn changed(&mut self, context: &Context<Self>, old: &Props) -> bool {
        let props = context.props();
        let has_other_focus = self.cards.as_ref().is_some_and(|cards| cards.has_ticks())
            && focus(&props.now) != focus(&old.now);
        if props.layout != old.layout || props.is_edited != old.is_edited || has_other_focus {
            self.place(context);
        } else if props.now.cuts != old.now.cuts {
            self.cut(props);
        }
        true
    }

    fn rendered(&mut self, context: &Context<Self>, first: bool) {
        if !first {
            return;
        }
        let Some(frame) = self.frame.cast::<Element>() else { return };
        let resized = context.link().callback(|()| PictureMessage::Resized);
        self.size_watch = SizeWatch::of(&frame, resized);
    }

    fn destroy(&mut self, context: &Context<Self>) {
        context.props().fast.remove(context.props().cluster);
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let props = context.props();
        let link = context.link();
        html! {
            <div ref={self.frame.clone()} class={classes!(
                "picture",
                props.is_drawing.then_some("drawing"),
                (!props.opens_nodes).then_some("still"),
                (!props.draws_cuts).then_some("uncut"),
            )}
                onpointerdown={link.callback(PictureMessage::Down)}
                onpointermove={link.batch_callback({
                    let is_drawn = self.stroke.is_some();
                    move |event| is_drawn.then_some(PictureMessage::Move(event))
                })}
                onpointerup={link.callback(PictureMessage::Up)}
                onpointercancel={link.callback(|_| PictureMessage::LetGo)}>
                if let (Some(cards), Some(cluster)) = (&self.cards, self.cluster(props)) {
                    { self.slow_layer(context, cards, cluster) }
                }
                <canvas ref={self.canvas.clone()} aria-hidden="true"></canvas>
            </div>
        }
    }
}

impl Picture {
    fn cluster<'a>(&self, props: &'a Props) -> Option<&'a ClusterLayout> {
        props.layout.clusters.get(usize::from(props.cluster))
    }

    fn measure(&mut self) {
        if let Some(frame) = self.frame.cast::<Element>() {
            self.size = (frame.client_width(), frame.client_height());
        }
    }

    /// Recomputes the layout for the picture's current size.
    fn place(&mut self, context: &Context<Self>) -> bool {
        let props = context.props();
        let (Some(canvas), Some(cluster)) = (self.canvas.cast::<HtmlCanvasElement>(), self.cluster(props))
        else {
            return false;
        };
        let (width, height) = self.size;
        if width < 40 || height < 40 {
            self.cards = None;
            return false;
        }
        let size = (width as f32, height as f32);
        let picture = Cards::with_focus(&props.layout, cluster, props.is_edited, size, &focus(&props.now));
        if !picture.cards.get(usize::from(self.tab_stop)).is_some_and(is_button) {
            self.tab_stop = picture.cards.iter().position(is_button).unwrap_or(0) as u16;
        }
        self.cards = Some(Shared::new(picture));
        props.fast.set_canvas(props.cluster, canvas, width, height);
        self.cut(props);
        true
    }

    fn cut(&mut self, props: &Props) {
        let Some(picture) = &self.cards else { return };
        self.cuts =
            Rc::new(props.now.cuts.iter().map(|cut| Cut::new(picture, &cut.groups, cut.one_way)).collect());
        props.fast.set_picture(props.cluster, picture.clone(), self.cuts.clone());
    }

    fn slow_layer(&self, context: &Context<Self>, picture: &Shared<Cards>, cluster: &ClusterLayout) -> Html {
        let (props, link) = (context.props(), context.link());
        let cut_off: Vec<u16> = self.cuts.iter().flat_map(|cut| cut.marks.cut_off.clone()).collect();
        let card = |(index, card): (u16, &Card)| {
            let mut mark = CardMark::new(card, cluster, &props.layout.zones, &props.now, &cut_off);
            if matches!(card.form, Form::Nodes | Form::Disc { .. }) {
                mark.is_selected = props.selected.is_some_and(|node| card.nodes.contains(&node));
                mark.is_doubted = card.nodes.iter().any(|node| props.doubted.contains(node));
                mark.opening = props.opens_nodes.then(|| CardButton {
                    id: mark_id(self.number, index).into(),
                    is_tab_stop: index == self.tab_stop,
                    on_open: link.callback(move |()| PictureMessage::Open { mark: index }),
                    on_key: link.callback(move |event| PictureMessage::Key { mark: index, event }),
                });
            }
            draw_keyed(index, mark)
        };
        let cards = |are_frames: bool| {
            (0..)
                .zip(&picture.cards)
                .filter(move |(_, card)| (card.form == Form::OpenPart) == are_frames)
                .map(&card)
        };
        let belief = |path: Vec<(f32, f32)>| Curve::through(path).path();
        let label = if props.opens_nodes {
            text!("picture.title-keys", cluster = faultline_texts::name(&cluster.name))
        } else {
            text!("picture.title", cluster = faultline_texts::name(&cluster.name))
        };
        let layer =
            |content: Content| draw(Layer { cards: picture.clone(), cluster: props.cluster, content });
        let is_board = picture.cards.first().is_some_and(|card| card.part.is_some());
        html! {
            <svg role="group" aria-label={label} width={picture.size.0.to_string()} height={picture.size.1.to_string()}>
                { layer(Content::Places) }
                <g>{ for cards(true) }</g>
                { layer(Content::Stores(self.cuts.clone(), props.selected)) }
                { draw(WireMarks {
                    layout: props.layout.clone(), cluster: props.cluster, picture: picture.clone(), cuts: self.cuts.clone(),
                    wires: if is_board { props.now.wires.clone() } else { Rc::default() },
                }) }
                <path class="beliefs" d={picture.beliefs(&props.now.nodes).into_iter().map(belief).collect::<String>()} />
                { layer(Content::KeyPlaces(props.layout.clone(), props.now.key.clone(), self.cuts.clone())) }
                <g>{ for cards(false) }</g>
                { layer(Content::KeyWords(props.layout.clone(), props.now.key.clone())) }
                { weak_spots(picture, &props.now.weak_spots) }
                { render(marks::numbers(picture, &props.now.numbers)) }
                if let Some(stroke) = &self.stroke { <path class="stroke" d={stroke.path()} /> }
            </svg>
        }
    }

    /// Starts the freehand line that draws a network partition. A mouse or pen can always draw; a touch draws
    /// only in drawing mode, since it otherwise scrolls.
    fn begin_stroke(&mut self, props: &Props, event: &PointerEvent) -> bool {
        let is_on_node = event
            .target()
            .and_then(|target| target.dyn_into::<Element>().ok())
            .and_then(|element| element.closest(".node").ok().flatten())
            .is_some();
        let may_draw = props.is_drawing || event.pointer_type() != "touch";
        if !props.draws_cuts || is_on_node && !props.is_drawing || !may_draw || event.button() != 0 {
            return false;
        }
        event.prevent_default();
        if let Some(frame) = self.frame.cast::<Element>() {
            let _ = frame.set_pointer_capture(event.pointer_id());
        }
        self.stroke = self.point(event).map(Stroke::begin);
        true
    }

    fn extend_stroke(&mut self, event: &PointerEvent) -> bool {
        let Some(point) = self.point(event) else { return false };
        match &mut self.stroke {
            Some(stroke) => {
                stroke.extend(point);
                true
            }
            None => false,
        }
    }

    fn end_stroke(&mut self, props: &Props, event: &PointerEvent) -> bool {
        self.extend_stroke(event);
        let (Some(stroke), Some(picture), Some(cluster)) =
            (self.stroke.take(), &self.cards, self.cluster(props))
        else {
            return false;
        };
        if let Some(ends) = stroke.crossed_wire(picture) {
            let side = |part: usize| Selector {
                parts: vec![cluster.parts[part].key.clone()],
                ..Selector::default()
            };
            props.send.emit(Message::CutBetween(<[usize; 2]>::from(ends).map(side)));
        } else if let Some(sides) = stroke.sides(picture, cluster.nodes.len() as u16) {
            props.send.emit(Message::CutBetween(faultline_picture::drawn_sides(
                &props.layout,
                cluster,
                sides,
            )));
        }
        true
    }

    fn point(&self, event: &PointerEvent) -> Option<Point> {
        Some(point_in(&self.frame.cast::<Element>()?, event).into())
    }

    fn open(&mut self, props: &Props, mark: u16) {
        if self.cards.as_ref().and_then(|picture| picture.cards.get(usize::from(mark))).is_some_and(is_button)
        {
            self.tab_stop = mark;
        }
        let Some(nodes) =
            self.cards.as_ref().and_then(|picture| Some(picture.cards.get(usize::from(mark))?.nodes.clone()))
        else {
            return;
        };
        let place = element(self.number, mark).map(|element| element.get_bounding_client_rect());
        let at = place.map_or((0.0, 0.0), |place| (place.right() - 10.0, place.top()));
        let address = NodeAddress { cluster: props.cluster, nodes };
        props.send.emit(Message::OpenPopup(Popup::Node(address, None), Some(at)));
    }

    fn handle_key(&mut self, props: &Props, mark: u16, event: &KeyboardEvent) -> bool {
        let way = match event.key().as_str() {
            "Enter" | " " => {
                event.prevent_default();
                event.stop_propagation();
                self.open(props, mark);
                return true;
            }
            "ArrowLeft" => (-1.0, 0.0),
            "ArrowRight" => (1.0, 0.0),
            "ArrowUp" => (0.0, -1.0),
            "ArrowDown" => (0.0, 1.0),
            _ => return false,
        };
        event.prevent_default();
        event.stop_propagation();
        let Some(next) = self.cards.as_ref().and_then(|picture| neighbour(picture, mark, way)) else {
            return false;
        };
        self.tab_stop = next;
        if let Some(element) = element(self.number, next) {
            let _ = element.unchecked_into::<SvgElement>().focus();
        }
        true
    }
}

fn is_button(card: &Card) -> bool {
    matches!(card.form, Form::Nodes | Form::Disc { is_twin: false })
}

/// Renders a tag on the lower edge of each card that is a single point of failure.
fn weak_spots(picture: &Cards, nodes: &[u16]) -> Html {
    let tag = |node: &u16| {
        let Card { rect, .. } = picture.cards.iter().find(|card| card.nodes.contains(node))?;
        let label = text!("harden.mark");
        let width =
            12.0 + label.chars().map(|letter| if letter.is_ascii() { 6.8 } else { 12.0 }).sum::<f32>();
        Some(html! {
            <g class="weak-spot" transform={format!("translate({:.1} {:.1})", rect.x + rect.width / 2.0, rect.y + rect.height)}>
                <title>{ text!("harden.mark.about") }</title>
                <rect x={(-width / 2.0).to_string()} y="-6" width={width.to_string()} height="17" rx="8" />
                <text y="7">{ label }</text>
            </g>
        })
    };
    html! { { for nodes.iter().filter_map(tag) } }
}

/// Returns the nodes that keep a card when a large store draws its other nodes as small marks.
fn focus(now: &ClusterNow) -> Vec<u16> {
    run_state::focus(&now.key, &now.numbers, &now.struck)
}

/// Returns the nearest node in an arrow key's direction, counting sideways distance double.
fn neighbour(picture: &Cards, from: u16, (dx, dy): (f32, f32)) -> Option<u16> {
    let start = Point::from(picture.cards.get(usize::from(from))?.rect.centre());
    let effort = |at: Point| {
        let (x, y) = (at.x - start.x, at.y - start.y);
        let ahead = x * dx + y * dy;
        let aside = (x * dy - y * dx).abs();
        (ahead > 1.0 && ahead > aside * 0.3).then_some(ahead + aside * 2.0)
    };
    let nodes = picture.cards.iter().enumerate().filter(|(_, card)| is_button(card));
    let efforts = nodes.filter_map(|(index, card)| Some((index, effort(card.rect.centre().into())?)));
    efforts.min_by(|one, other| one.1.total_cmp(&other.1)).map(|(index, _)| index as u16)
}

fn mark_id(picture: u32, mark: u16) -> String {
    format!("node-{picture}-{mark}")
}

fn element(picture: u32, mark: u16) -> Option<Element> {
    web_sys::window()?.document()?.get_element_by_id(&mark_id(picture, mark))
}
