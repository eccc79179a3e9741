//! Renders the introduction: a sentence, the rows of each node, the statements so far, and one large button.

use super::{Act, First};
use crate::markup;
use crate::playground::marked;
use crate::rows::console::statement;
use faultline_row_view::cards::{self, Choice};
use faultline_texts::text;
use yew::prelude::*;

impl First {
    pub(super) fn draw(&self) -> Html {
        let skip = html! { <a class="skip" href="#/s/videos">{ text!("first.skip") }</a> };
        let Some(recording) = &self.recording else {
            let problem = self.problem.clone();
            return html! {
                <main class="minute">
                    <p role="status">{ problem.unwrap_or_else(|| text!("page.loading").to_string()) }</p>{ skip }
                </main>
            };
        };
        let (step, next) = (&recording.steps[self.step], recording.steps.get(self.step + 1));
        let (view, is_playing) = (&step.views[self.shown].1, self.timer.is_some());
        let (tag, class) = (recording.tag(self.step), recording.button_class(self.step));
        html! {
            <main class="minute">
                <div role="status"><p class="tag">{ tag }</p><h1>{ marked(if is_playing { &step.meanwhile } else { &step.say }) }</h1></div>
                <div class="rows">
                    { markup::render(cards::draw(view, Choice::Off)) }
                    if let Some(loss) = &view.loss { <p class="rows-loss"><b>{ text!("first.why") }</b>{ " " }{ marked(loss) }</p> }
                    <ol class="console-log">{ for view.clients.iter().flat_map(|client| &client.statements).map(statement) }</ol>
                </div>
                <div class="act">
                    // It is never removed or disabled, so that it keeps the focus.
                    <button {class} aria-disabled={is_playing.to_string()} onclick={self.send.reform(|_: MouseEvent| Act::Press)}>
                        { if is_playing { text!("first.playing") } else { &step.press } }
                    </button>
                    if !is_playing && !step.note.is_empty() { <p class="tag">{ step.note.clone() }</p> }
                    if self.step == 0 || !is_playing && next.is_none() { <a class="button next" href="#/campaign">{ text!("first.campaign") }</a> }
                    if self.step == 0 { { skip } }
                </div>
            </main>
        }
    }
}
