//! The slow layer of one cluster's picture, and the canvas of the fast one.

use super::card_mark::CardMark;
use super::curve::Point;
use super::cut::Cut;
use super::cut_mark::cut_mark;
use super::lane_marks::LaneMarks;
use super::node_mark::{NodeMark, NodeView};
use super::part_mark::PartMark;
use super::partition_strip::partition_strip;
use super::region_marks::region_marks;
use super::ring_track::ring_track;
use super::scene::{Arrangement, Mark, Scene, Shape};
use super::stroke::Stroke;
use super::viewport::point_in;
use super::wire_marks::WireMarks;
use crate::app::{Message, NodeAddress, Popup};
use crate::instance;
use crate::motion::FastLayer;
use crate::run::ClusterNow;
use crate::shared::Shared;
use crate::size_watch::SizeWatch;
use crate::view::{draw, draw_keyed};
use faultline_session::frame::{ClusterLayout, Layout, LinkUse};
use faultline_texts::text;
use std::rc::Rc;
use wasm_bindgen::JsCast;
use web_sys::{Element, HtmlCanvasElement, KeyboardEvent, PointerEvent, SvgElement};
use yew::prelude::*;

/// A cut that acts now.
#[derive(Clone, PartialEq, Debug)]
pub struct CutView {
    /// The group of each node.
    pub groups: Vec<u8>,
    pub one_way: bool,
    pub label: String,
}

#[derive(Properties, PartialEq)]
pub struct Props {
    pub cluster: u8,
    pub layout: Shared<Layout>,
    pub now: ClusterNow,
    /// The node that is inspected.
    #[prop_or_default]
    pub selected: Option<u16>,
    /// Whom that node believes dead.
    #[prop_or_default]
    pub doubted: Rc<Vec<u16>>,
    /// A touch draws a cut instead of scrolling the page.
    #[prop_or_default]
    pub is_drawing: bool,
    /// Whether nodes can be opened, and cuts drawn; else it is there to be looked at.
    #[prop_or(true)]
    pub opens_nodes: bool,
    #[prop_or(true)]
    pub draws_cuts: bool,
    #[prop_or_default]
    pub arrangement: Arrangement,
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
    /// Several pictures on a page have the same clusters: this tells their marks apart.
    number: u32,
    frame: NodeRef,
    canvas: NodeRef,
    /// In CSS pixels, as the browser reported it last: while a page is being changed, elements have other sizes for a moment.
    size: (i32, i32),
    scene: Option<Shared<Scene>>,
    cuts: Rc<Vec<Cut>>,
    stroke: Option<Stroke>,
    /// The mark that the tab key reaches.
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
            scene: None,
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
            PictureMessage::Key { mark, event } => self.hear_key(context.props(), mark, &event),
        }
    }

    fn changed(&mut self, context: &Context<Self>, old: &Props) -> bool {
        let props = context.props();
        if props.layout != old.layout || props.arrangement != old.arrangement {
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
                if let (Some(scene), Some(cluster)) = (&self.scene, self.cluster(props)) {
                    { self.slow_layer(context, scene, cluster) }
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

    /// Places everything anew, for the size that the picture has.
    fn place(&mut self, context: &Context<Self>) -> bool {
        let props = context.props();
        let Some(canvas) = self.canvas.cast::<HtmlCanvasElement>().filter(|_| self.cluster(props).is_some())
        else {
            return false;
        };
        let (width, height) = self.size;
        if width < 40 || height < 40 {
            return false;
        }
        let scene =
            Scene::new(&props.layout, props.cluster.into(), props.arrangement, (width as f32, height as f32));
        if !scene.marks.get(usize::from(self.tab_stop)).is_some_and(is_node) {
            self.tab_stop = scene.marks.iter().position(is_node).unwrap_or(0) as u16;
        }
        self.scene = Some(Shared::new(scene));
        props.fast.set_canvas(props.cluster, canvas, width, height);
        self.cut(props);
        true
    }

    fn cut(&mut self, props: &Props) {
        let Some(scene) = &self.scene else { return };
        let cuts = props.now.cuts.iter().filter_map(|cut| Cut::new(scene, &cut.groups, cut.one_way));
        self.cuts = Rc::new(cuts.collect());
        props.fast.set_scene(props.cluster, scene.clone(), self.cuts.clone());
    }

    fn slow_layer(&self, context: &Context<Self>, scene: &Shared<Scene>, cluster: &ClusterLayout) -> Html {
        let props = context.props();
        let link = context.link();
        let heading = |heading: &super::scene::Heading| {
            html! { <text class="heading" x={heading.at.x.to_string()} y={heading.at.y.to_string()}>{ heading.text }</text> }
        };
        let cut_off: Vec<u16> =
            self.cuts.iter().flat_map(|cut| &cut.marks).flat_map(|marks| marks.cut_off.clone()).collect();
        let node = |(index, mark): (usize, &super::scene::Mark)| {
            let index = index as u16;
            let zone = props.layout.zones.get(usize::from(mark.zone)).map_or("", String::as_str);
            let mut view = NodeView::new(mark, &cluster.nodes, &props.now.nodes, zone);
            view.is_selected = props.selected.is_some_and(|node| mark.nodes.contains(&node));
            view.is_doubted = mark.nodes.iter().any(|node| props.doubted.contains(node));
            let card = scene.cards.as_ref().map(|picture| {
                let card = &picture.cards[usize::from(index)];
                CardMark::new(card, cluster, &props.now, &cut_off)
            });
            card.iter().for_each(|card| card.describe(&mut view));
            let node = NodeMark {
                card,
                id: mark_id(self.number, index).into(),
                mark: mark.clone(),
                zone: short_zone(zone).into(),
                view,
                is_tab_stop: index == self.tab_stop,
                opens: props.opens_nodes,
                on_open: link.callback(move |()| PictureMessage::Open { mark: index }),
                on_key: link.callback(move |event| PictureMessage::Key { mark: index, event }),
            };
            // By its node: one that is promoted is seen to move.
            draw_keyed(mark.nodes.first().copied().unwrap_or(index), node)
        };
        let label = if props.opens_nodes {
            text!("picture.title-keys", cluster = cluster.name)
        } else {
            text!("picture.title", cluster = cluster.name)
        };
        html! {
            <svg role="group" aria-label={label} width={scene.width.to_string()} height={scene.height.to_string()}>
                { draw(LaneMarks { scene: scene.clone(), cuts: self.cuts.clone() }) }
                { for scene.headings.iter().map(heading) }
                if scene.cards.is_none() { { region_marks(cluster, &scene.plan.boxes) } }
                { draw(WireMarks {
                    layout: props.layout.clone(), cluster: props.cluster, scene: scene.clone(), wires: props.now.wires.clone(), parts: props.now.parts.clone(),
                }) }
                <g>{ for cluster.parts.iter().zip(&scene.plan.boxes).map(|(part, place)| {
                    draw_keyed(part.key.clone(), PartMark::new(cluster, part, *place, &props.now.parts))
                }) }</g>
                { ring_track(scene, cluster, props.selected) }
                <g class="links">{ for scene.lines.iter().map(|line| html! { <path class={link_class(line.use_for)} d={line.curve.path()} /> }) }</g>
                { for self.cuts.iter().zip(props.now.cuts.iter()).map(|(cut, view)| cut_mark(cut, &view.label, scene.width)) }
                <g>{ for scene.marks.iter().enumerate().filter(|(_, mark)| is_node(mark)).map(node) }</g>
                if scene.cards.is_none() { { partition_strip(scene, cluster, &props.now.partitions) } }
                { numbers(scene, &props.now.numbers) }
                if let Some(stroke) = &self.stroke { <path class="stroke" d={stroke.path()} /> }
            </svg>
        }
    }

    /// A mouse or pen draws at once; a finger only where it was asked for, as it also scrolls.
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
        let (Some(stroke), Some(scene), Some(cluster)) =
            (self.stroke.take(), &self.scene, self.cluster(props))
        else {
            return false;
        };
        if let Some(sides) = stroke.sides(scene) {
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
        self.tab_stop = mark;
        let Some(nodes) =
            self.scene.as_ref().and_then(|scene| Some(scene.marks.get(usize::from(mark))?.nodes.clone()))
        else {
            return;
        };
        let place = element(self.number, mark).map(|element| element.get_bounding_client_rect());
        let at = place.map_or((0.0, 0.0), |place| (place.right() - 10.0, place.top()));
        let address = NodeAddress { cluster: props.cluster, nodes };
        props.send.emit(Message::OpenPopup(Popup::Node(address, None), Some(at)));
    }

    fn hear_key(&mut self, props: &Props, mark: u16, event: &KeyboardEvent) -> bool {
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
        let Some(next) = self.scene.as_ref().and_then(|scene| neighbour(scene, mark, way)) else {
            return false;
        };
        self.tab_stop = next;
        if let Some(element) = element(self.number, next) {
            let _ = element.unchecked_into::<SvgElement>().focus();
        }
        true
    }
}

fn is_node(mark: &Mark) -> bool {
    !matches!(mark.shape, Shape::Part { .. })
}

/// The numbers of sentences, each at the upper left of the mark that it is about. Those of a part stand in a row.
/// Beside a node there is room for the last one only.
fn numbers(scene: &Scene, numbers: &[(u16, u16)]) -> Html {
    const RADIUS: f32 = 10.0;
    let number = |(place, (node, number)): (usize, &(u16, u16))| {
        let own = scene.mark_of(*node)?;
        let before =
            numbers[..place].iter().filter(|(other, _)| scene.mark_of(*other) == Some(own)).count() as f32;
        let mark = scene.marks.get(usize::from(own))?;
        let at = match mark.shape {
            Shape::Part { half_width } => {
                mark.at.plus(2.0 - half_width + before * (2.0 * RADIUS + 1.0), -mark.radius)
            }
            _ if numbers[place + 1..].iter().any(|(other, _)| scene.mark_of(*other) == Some(own)) => {
                return None;
            }
            _ if scene.cards.is_some() => mark.at.plus(-mark.half_width(), 3.0 - mark.radius),
            _ => mark.at.plus(-mark.half_width() - RADIUS + 1.0, mark.radius * 0.5),
        };
        let x = at.x.max(RADIUS);
        Some(html! {
            <g class="number" transform={format!("translate({x:.1} {:.1})", at.y.max(RADIUS))}>
                <circle r={RADIUS.to_string()} /><text y="4">{ number }</text>
            </g>
        })
    };
    html! { <g aria-hidden="true">{ for numbers.iter().enumerate().filter_map(number) }</g> }
}

/// The nearest mark in a direction; what lies off to the side counts as farther.
fn neighbour(scene: &Scene, from: u16, (dx, dy): (f32, f32)) -> Option<u16> {
    let start = scene.marks.get(usize::from(from))?.at;
    let effort = |at: Point| {
        let (x, y) = (at.x - start.x, at.y - start.y);
        let ahead = x * dx + y * dy;
        let aside = (x * dy - y * dx).abs();
        (ahead > 1.0 && ahead > aside * 0.3).then_some(ahead + aside * 2.0)
    };
    let nodes = scene.marks.iter().enumerate().filter(|(_, mark)| is_node(mark));
    let efforts = nodes.filter_map(|(index, mark)| Some((index, effort(mark.at)?)));
    efforts.min_by(|one, other| one.1.total_cmp(&other.1)).map(|(index, _)| index as u16)
}

fn mark_id(picture: u32, mark: u16) -> String {
    format!("node-{picture}-{mark}")
}

fn element(picture: u32, mark: u16) -> Option<Element> {
    web_sys::window()?.document()?.get_element_by_id(&mark_id(picture, mark))
}

/// Two letters of a zone's name fit beside a node: `e1` for `east-1`.
fn short_zone(zone: &str) -> String {
    match zone.split_once('-') {
        Some((name, number)) => name.chars().take(1).chain(number.chars().take(1)).collect(),
        None => zone.chars().take(2).collect(),
    }
}

fn link_class(use_for: LinkUse) -> &'static str {
    match use_for {
        LinkUse::Query => "link query",
        LinkUse::Replication => "link replication",
        LinkUse::HealthCheck => "link health-check",
        LinkUse::Gossip => "link gossip",
    }
}
