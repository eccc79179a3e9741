//! What lies above the picture: something to hold each part by, notes, and words at the place that they are about.

use super::BoardEditor;
use super::compared::Said;
use super::hand::{Hand, Held};
use super::state::{Act, Editor};
use crate::icon::icon;
use crate::number;
use crate::picture::boxes;
use crate::playground::marked;
use faultline_board::layout::{Pair, Placed};
use faultline_board::{BOARD, Drawing, Note};
use faultline_session::frame::{ClusterLayout, PartLayout};
use faultline_texts::text;
use web_sys::{KeyboardEvent, MouseEvent, PointerEvent};
use yew::prelude::*;

/// Room for a sentence at a part.
const SENTENCE: Pair = (250.0, 92.0);

/// What lies above one picture.
pub struct Layer<'l> {
    editor: &'l Editor,
    props: &'l BoardEditor,
    drawing: Drawing,
    /// Tells the editor which board it is about, and then what happened there.
    act: Callback<Act>,
    /// Of the picture, in pixels.
    size: Pair,
    is_touched: bool,
}

impl<'l> Layer<'l> {
    pub fn new(editor: &'l Editor, props: &'l BoardEditor) -> Layer<'l> {
        let is_touched = props.cluster == editor.touched;
        let (drawing, act, size) =
            (editor.drawing(props), editor.on(props.cluster), editor.size(props.cluster));
        Layer { editor, props, drawing, act, size, is_touched }
    }

    pub fn view(&self) -> Html {
        let Some(cluster) = self.editor.cluster(self.props) else { return Html::default() };
        let placed = boxes(cluster, self.size);
        let parts = || cluster.parts.iter().zip(&placed);
        // Whatever comes and goes stands apart from the grips, and they keep their order, though the run has parts in another
        // one than the drawing: an element that is made anew or moved loses the focus, and the pointer that holds it.
        let mut by_key: Vec<_> = parts().collect();
        by_key.sort_by(|(one, _), (other, _)| one.key.cmp(&other.key));
        let (width, height) = self.size;
        let notes = self.drawing.notes();
        let said = self.said().filter(|said| !said.at.is_empty());
        let said = said.and_then(|said| Some((said, parts().find(|(part, _)| part.key == said.at)?.1)));
        let hand = self.editor.hand.as_ref().filter(|hand| hand.is_moved && self.is_touched);
        // Where there is one design, everybody knows which one is meant.
        let is_marked = self.is_touched && self.props.layout.clusters.len() > 1;
        html! {
            <div class={classes!("board-layer", is_marked.then_some("touched"))}>
                if width > 0.0 && height > 0.0 {
                    <svg width={width.to_string()} height={height.to_string()} role="group" aria-label={text!("board.parts")}>
                        <g>{ for notes.iter().map(|note| self.note(note)) }</g>
                        <g>{ for by_key.into_iter().map(|(part, place)| self.grip(part, place)) }</g>
                        <g>{ for hand.map(|hand| held(hand, cluster, &placed)) }</g>
                        <g>{ for said.map(|(said, place)| self.sentence(&said.words, place)) }</g>
                    </svg>
                }
                if cluster.parts.is_empty() { { self.editor.start(&self.act) } }
                { self.toast() }
                { self.progress() }
            </div>
        }
    }

    /// What is said of this design.
    fn said(&self) -> Option<&Said> {
        self.editor.said.as_ref().filter(|said| said.cluster == self.props.cluster)
    }

    /// A part can be pressed, dragged, and changed by keys.
    fn grip(&self, part: &PartLayout, place: &Placed) -> Html {
        let drawing = &self.drawing;
        let is_selected = self.is_touched && self.editor.selected.as_ref() == Some(&part.key);
        let (half_width, half_height) = (place.size.0 / 2.0, place.size.1 / 2.0);
        let name = drawing.name(&part.key);
        let (select, press, hears) = (part.key.clone(), part.key.clone(), part.key.clone());
        let onclick = self.act.reform(move |_: MouseEvent| Act::Select(Some(select.clone())));
        let onpointerdown =
            self.act.reform(move |event: PointerEvent| Act::Press(Held::Part(press.clone()), event));
        let onkeydown = self.act.reform(move |event: KeyboardEvent| Act::Key(Some(hears.clone()), event));
        let is_users = part.kind == "users";
        let has_count = is_users || drawing.count(&part.key).is_some();
        let is_open = part.is_open && !part.nodes.is_empty();
        // Within an open part, its nodes can be pressed: it is held by its title.
        let height = if is_open { 26.0 } else { half_height * 2.0 };
        html! {
            <g key={part.key.clone()} class={classes!("grip", is_selected.then_some("selected"))}
                transform={format!("translate({:.1},{:.1})", place.at.0, place.at.1)}>
                <rect class="outline" x={(-half_width).to_string()} y={(-half_height).to_string()}
                    width={(half_width * 2.0).to_string()} height={(half_height * 2.0).to_string()} rx="11" />
                <rect class="hold" x={(-half_width).to_string()} y={(-half_height).to_string()}
                    width={(half_width * 2.0).to_string()} height={height.to_string()} rx="11"
                    tabindex="0" role="button" aria-pressed={is_selected.to_string()} aria-label={text!("board.grip", part = name)}
                    {onclick} {onpointerdown} {onkeydown} />
                if has_count {
                    { self.sign(part, "M-3.5 0H3.5", -1, (-half_width + 16.0, half_height)) }
                    { self.sign(part, "M-3.5 0H3.5M0 -3.5V3.5", 1, (half_width - 16.0, half_height)) }
                }
                { self.wire_handle(part, half_width) }
            </g>
        }
    }

    /// + or − at the foot of a part. Keys and the part's settings do the same.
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

    /// From here a wire is drawn to whom the part is to call.
    fn wire_handle(&self, part: &PartLayout, half_width: f32) -> Html {
        let key = part.key.clone();
        let onpointerdown =
            self.act.reform(move |event: PointerEvent| Act::Press(Held::Wire(key.clone()), event));
        html! {
            <g class="sign wire-handle" aria-hidden="true" transform={format!("translate({half_width:.1},0)")} {onpointerdown}>
                <circle class="hit" r="14" /><circle r="7" /><path d="M-2.5 -3L1.5 0L-2.5 3" />
            </g>
        }
    }

    fn note(&self, note: &Note) -> Html {
        let (x, y) = (note.at.0 * self.size.0 / BOARD.0, note.at.1 * self.size.1 / BOARD.1);
        html! { <text class="board-note" x={x.to_string()} y={y.to_string()}>{ note.text.clone() }</text> }
    }

    /// Why something can't be, at the part that it is about.
    fn sentence(&self, words: &str, place: &Placed) -> Html {
        let (width, height) = (SENTENCE.0.min(self.size.0 - 8.0), SENTENCE.1);
        let x = (place.at.0 - width / 2.0).clamp(4.0, (self.size.0 - width - 4.0).max(4.0));
        let below = place.at.1 + place.size.1 / 2.0 + 8.0;
        let is_below = below + height <= self.size.1;
        let y = if is_below { below } else { (place.at.1 - place.size.1 / 2.0 - 8.0 - height).max(2.0) };
        let class = if is_below { "board-sentence" } else { "board-sentence above" };
        html! {
            <foreignObject x={x.to_string()} y={y.to_string()} width={width.to_string()} height={height.to_string()}>
                <div xmlns="http://www.w3.org/1999/xhtml" {class}>
                    <p role="alert">{ words.to_string() }</p>
                </div>
            </foreignObject>
        }
    }

    /// What the last change did, with the way back.
    fn toast(&self) -> Html {
        let Some(said) = self.said().filter(|said| said.at.is_empty()) else { return Html::default() };
        let undo = self.act.reform(|_: MouseEvent| Act::Undo);
        let dismiss = self.act.reform(|_: MouseEvent| Act::Dismiss);
        html! {
            <div class={classes!("board-toast", said.is_refusal.then_some("refusal"))}>
                <p role={if said.is_refusal { "alert" } else { "status" }}>{ marked(&said.words) }</p>
                if !said.is_refusal && self.editor.history.can_undo() { <button class="plain" onclick={undo}>{ text!("board.take-back") }</button> }
                <button class="plain" aria-label={text!("app.dismiss")} onclick={dismiss}>{ icon("close") }</button>
            </div>
        }
    }

    /// How far a run is that goes to the moment where the one before was.
    fn progress(&self) -> Html {
        let Some((moment_ns, percent)) = self.props.progress.filter(|_| self.is_touched) else {
            return Html::default();
        };
        html! {
            <label class="board-progress">
                { text!("board.runs-up-to", moment = number::seconds(moment_ns), percent) }
                <progress max="100" value={percent.to_string()}></progress>
            </label>
        }
    }
}

/// What a pointer holds, and the part over which it would let go.
fn held(hand: &Hand, cluster: &ClusterLayout, placed: &[Placed]) -> Html {
    let (x, y) = hand.at;
    let is_over = |place: &&Placed| {
        (x - place.at.0).abs() <= place.size.0 / 2.0 && (y - place.at.1).abs() <= place.size.1 / 2.0
    };
    let part = |key: &String| cluster.parts.iter().position(|part| part.key == *key).map(|part| placed[part]);
    let own = match &hand.held {
        Held::New(_) => None,
        Held::Part(key) | Held::Wire(key) => part(key),
    };
    let target = placed.iter().find(is_over).filter(|target| Some(**target) != own);
    let outline = |class: &'static str, at: Pair, size: Pair| {
        html! {
            <rect {class} x={(at.0 - size.0 / 2.0).to_string()} y={(at.1 - size.1 / 2.0).to_string()}
                width={size.0.to_string()} height={size.1.to_string()} rx="11" />
        }
    };
    let shown = match (&hand.held, own) {
        (Held::Wire(_), Some(from)) => {
            let begin = from.at.0 + from.size.0 / 2.0;
            html! { <path class="board-wire" d={format!("M{begin:.0} {:.0}L{x:.0} {y:.0}", from.at.1)} /> }
        }
        (_, own) => outline("board-ghost", hand.at, own.map_or((110.0, 66.0), |own| own.size)),
    };
    html! {
        <g class="board-hand">
            { for target.map(|target| outline("board-target", target.at, target.size)) }
            { shown }
        </g>
    }
}
