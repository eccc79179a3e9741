//! The interactive overlay above a picture: handles for parts and wires, and drag feedback.

use super::act::Act;
use super::drag::{Drag, DragItem, touches};
use super::in_place::{InPlace, Typing};
use super::selection::Selected;
use super::state::Editor;
use super::surface::Surface;
use super::{BoardCommand, BoardEditor};
use crate::picture::Curve;
use faultline_board::layout::{Pair, Placed};
use faultline_board::{Drawing, NAME_CHARS_MAX};
use faultline_picture::{CARD_HEIGHT, Label, Wire, describe_part};
use faultline_texts::{separator, text};
use faultline_words::frame::{ClusterLayout, PartLayout};
use yew::prelude::*;

/// Size of the placeholder box shown while a part is dragged from the palette.
const NEW: Pair = (124.0, 59.0);

pub fn grip_id(cluster: u8, key: &str) -> String {
    format!("part-{cluster}-{key}")
}

/// The interactive overlay of one design's picture.
pub struct Layer<'l> {
    editor: &'l Editor,
    pub props: &'l BoardEditor,
    pub surface: &'l Surface,
    drawing: Drawing,
    /// A callback that makes this design the active one and then forwards the action to the editor.
    pub act: Callback<Act>,
    is_touched: bool,
}

impl<'l> Layer<'l> {
    pub fn new(editor: &'l Editor, props: &'l BoardEditor, surface: &'l Surface) -> Layer<'l> {
        let is_touched = props.cluster == editor.touched;
        Layer {
            editor,
            props,
            surface,
            drawing: editor.drawing(props),
            act: editor.on(props.cluster),
            is_touched,
        }
    }

    pub fn view(&self) -> Html {
        let Some(cluster) = self.editor.cluster(self.props) else { return Html::default() };
        let (plan, boxes) = (&self.surface.plan, self.surface.plan.boxes());
        // Sort the handles by key and keep transient elements in other groups. An element that is recreated
        // or moved loses focus and pointer capture, and the run orders parts differently from the drawing.
        let mut parts: Vec<_> = cluster.parts.iter().zip(&boxes).collect();
        parts.sort_by(|(one, _), (other, _)| one.key.cmp(&other.key));
        let ((width, height), notes) = (self.surface.size, self.drawing.notes());
        let field = self.typing().and_then(|typing| match typing {
            Typing::Name(key) => {
                parts.iter().find(|(part, _)| part.key == *key).map(|(_, place)| self.name_field(key, place))
            }
            Typing::Note(number) | Typing::NewNote(number) => {
                notes.get(*number).map(|note| self.note_field(*number, note))
            }
        });
        // A single design needs no highlight.
        let is_marked = self.is_touched && self.props.layout.clusters.len() > 1;
        html! {
            <div class={classes!("board-layer", is_marked.then_some("touched"))}>
                if width > 0.0 && height > 0.0 {
                    <svg width={width.to_string()} height={height.to_string()} role="group" aria-label={text!("board.parts")}>
                        <g aria-hidden="true">{ for (0..cluster.wires.len()).zip(&plan.wires).map(|(number, wire)| self.wire(cluster, number, wire)) }</g>
                        <g aria-hidden="true">{ self.steps(self.editor, cluster) }</g>
                        <g>{ for parts.iter().map(|(part, place)| self.grip(part, place)) }</g>
                        <g>{ for notes.iter().enumerate().map(|note| self.note(note)) }</g>
                        <g class="board-hand">{ for self.drag().map(|drag| self.held(drag, &parts)) }</g>
                    </svg>
                }
                <>{ for field }</>
            </div>
        }
    }

    pub fn drag(&self) -> Option<&Drag> {
        self.editor.drag.as_ref().filter(|drag| drag.is_moved && self.is_touched)
    }

    pub fn typing(&self) -> Option<&Typing> {
        self.editor.typing.as_ref().filter(|_| self.is_touched)
    }

    /// Returns a callback that ends in-place editing and passes the text to `then`.
    pub fn when_typed(&self, then: Callback<String>) -> Callback<String> {
        let act = self.editor.act.clone();
        Callback::from(move |words| {
            act.emit(Act::Type(None));
            then.emit(words);
        })
    }

    fn name_field(&self, key: &str, place: &Placed) -> Html {
        let renamed = key.to_string();
        let paused = self.act.reform(move |name| Act::Rename(renamed.clone(), name));
        let done = self.when_typed(paused.clone());
        let corner = (place.at.0 - place.size.0 / 2.0 + 4.0, place.at.1 - place.size.1 / 2.0 + 4.0);
        html! {
            <InPlace key={key.to_string()} at={corner} width={place.size.0 - 8.0} label={text!("board.new-name")} text={self.drawing.name(key)}
                chars_max={NAME_CHARS_MAX} back_to={grip_id(self.props.cluster, key)} {paused} {done} />
        }
    }

    /// Renders the click target of a connection. Keyboard users reach the connection in the calling
    /// component's panel.
    fn wire(&self, cluster: &ClusterLayout, number: usize, wire: &Wire) -> Html {
        let (from, to) = cluster.wires[number];
        let key = |part: u8| cluster.parts[usize::from(part)].key.clone();
        let selected = Selected::Wire(key(from), key(to));
        let class = classes!(
            "board-wire-hold",
            (self.is_touched && self.editor.selected == selected).then_some("selected")
        );
        html! {
            <path {class} d={Curve::through(wire.path.iter().copied()).path()} onclick={self.act.reform(move |_| Act::Select(selected.clone()))}>
                <title>{ Vec::from_iter(Label::words(cluster, number)).join(separator()) }</title>
            </path>
        }
    }

    /// Renders a part's handle, which takes clicks, drags and keys.
    fn grip(&self, part: &PartLayout, place: &Placed) -> Html {
        let is_selected = self.is_touched && self.editor.selected.has(&part.key);
        let is_blamed = self
            .editor
            .toast
            .as_ref()
            .is_some_and(|toast| toast.cluster == self.props.cluster && toast.at == part.key);
        let (half_width, half_height) = (place.size.0 / 2.0, place.size.1 / 2.0);
        let onclick = self.part_callback(part, |key, event: MouseEvent| {
            if event.shift_key() || event.ctrl_key() || event.meta_key() {
                Act::Toggle(key)
            } else {
                Act::Select(Selected::part(key))
            }
        });
        let ondblclick = self.part_callback(part, |key, _| Act::BoardCommand(BoardCommand::Rename(key)));
        let oncontextmenu = self.part_callback(part, |key, event: MouseEvent| {
            event.prevent_default();
            Act::Menu(key, (f64::from(event.client_x()), f64::from(event.client_y())))
        });
        let onpointerdown = self.part_callback(part, |key, event| Act::Press(DragItem::Part(key), event));
        let onkeydown = self.part_callback(part, |key, event| Act::Key(Some(DragItem::Part(key)), event));
        let has_count = part.kind == "users" || self.drawing.count(&part.key).is_some();
        // An expanded part is dragged by its title, so that its nodes stay clickable.
        let height = if part.is_open && !part.nodes.is_empty() { CARD_HEIGHT } else { place.size.1 };
        html! {
            <g key={part.key.clone()} class={classes!("grip", is_selected.then_some("selected"), is_blamed.then_some("blamed"))}
                transform={format!("translate({:.1},{:.1})", place.at.0, place.at.1)}>
                { outline("outline", Placed { at: (0.0, 0.0), size: (place.size.0 + 8.0, place.size.1 + 8.0) }) }
                <rect id={grip_id(self.props.cluster, &part.key)} class="hold" x={(-half_width).to_string()} y={(-half_height).to_string()}
                    width={place.size.0.to_string()} height={height.to_string()} rx="8"
                    tabindex="0" role="button" aria-pressed={is_selected.to_string()} aria-label={self.editor.cluster(self.props).map(|cluster| describe_part(cluster, part, &self.props.parts))}
                    {onclick} {ondblclick} {oncontextmenu} {onpointerdown} {onkeydown} />
                if has_count {
                    { self.sign(part, "M-3.5 0H3.5", -1, (-half_width + 16.0, half_height + 4.0)) }
                    { self.sign(part, "M-3.5 0H3.5M0 -3.5V3.5", 1, (half_width - 16.0, half_height + 4.0)) }
                }
                { self.wire_handle(part, half_width) }
            </g>
        }
    }

    /// Returns a callback that turns a DOM event on a part into an editor action.
    fn part_callback<E: 'static>(&self, part: &PartLayout, act: fn(String, E) -> Act) -> Callback<E> {
        let key = part.key.clone();
        self.act.reform(move |event| act(key.clone(), event))
    }

    /// Renders the + or − button that changes a part's node count. Keys and the side panel offer the same
    /// action.
    fn sign(&self, part: &PartLayout, path: &'static str, step: i64, (x, y): Pair) -> Html {
        let key = part.key.clone();
        let onclick = self.act.reform(move |event: MouseEvent| {
            event.stop_propagation();
            Act::Count(key.clone(), step)
        });
        html! {
            <g class="sign" aria-hidden="true" transform={format!("translate({x:.1},{y:.1})")} {onclick}>
                <circle class="hit" r="13" /><circle r="9" /><path d={path} />
            </g>
        }
    }

    /// Renders the handle from which a new wire is dragged.
    fn wire_handle(&self, part: &PartLayout, half_width: f32) -> Html {
        let key = part.key.clone();
        let onpointerdown =
            self.act.reform(move |event: PointerEvent| Act::Press(DragItem::Wire(key.clone()), event));
        html! {
            <g class="sign wire-handle" aria-hidden="true" transform={format!("translate({half_width:.1},0)")} {onpointerdown}>
                <circle class="hit" r="14" /><circle r="7" /><path d="M-2.5 -3L1.5 0L-2.5 3" />
            </g>
        }
    }

    /// Renders the dragged item and highlights the drop targets.
    fn held(&self, drag: &Drag, parts: &[(&PartLayout, &Placed)]) -> Html {
        let (own, offset) = (
            |key: &str| parts.iter().find(|(part, _)| part.key == key).map(|(_, place)| **place),
            drag.offset(),
        );
        let targets = |area: Placed, but: &str| -> Html {
            parts
                .iter()
                .filter(|(part, place)| part.key != but && touches(place, &area))
                .map(|(_, place)| outline("board-target", **place))
                .collect()
        };
        let tip = Placed { at: drag.at, size: (0.0, 0.0) };
        let (targets, shown) = match &drag.held {
            DragItem::Note(_) => return Html::default(),
            DragItem::Area => (targets(drag.area(), ""), outline("board-area", drag.area())),
            DragItem::New(..) => (targets(tip, ""), outline("board-ghost", Placed { size: NEW, ..tip })),
            DragItem::Wire(key) => {
                let line = |from: Placed| {
                    format!(
                        "M{:.0} {:.0}L{:.0} {:.0}",
                        from.at.0 + from.size.0 / 2.0,
                        from.at.1,
                        drag.at.0,
                        drag.at.1
                    )
                };
                (targets(tip, key), html! { <path class="board-wire" d={own(key).map(line)} /> })
            }
            DragItem::Part(key) => {
                let moved = self.editor.selected.with(key);
                let ghost = |place: Placed| {
                    outline(
                        "board-ghost",
                        Placed { at: (place.at.0 + offset.0, place.at.1 + offset.1), ..place },
                    )
                };
                (
                    if moved.len() == 1 { targets(tip, key) } else { Html::default() },
                    moved.iter().filter_map(|key| own(key)).map(ghost).collect(),
                )
            }
        };
        html! { <>{ targets }{ shown }</> }
    }
}

fn outline(class: &'static str, Placed { at, size }: Placed) -> Html {
    html! {
        <rect {class} x={(at.0 - size.0 / 2.0).to_string()} y={(at.1 - size.1 / 2.0).to_string()} width={size.0.to_string()} height={size.1.to_string()} rx="11" />
    }
}
