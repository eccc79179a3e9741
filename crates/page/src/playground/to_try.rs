//! Shows a scenario's suggested experiments, one at a time.

use faultline_texts::text;
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub things: Vec<String>,
}

#[component]
pub fn ToTry(props: &Props) -> Html {
    let presses = use_state(|| 0);
    let Some(place) = (*presses as usize).checked_rem(props.things.len()) else { return Html::default() };
    let count = props.things.len();
    html! {
        <section class="to-try" aria-label={text!("app.try")}>
            <div class="section-head">
                <h3>{ text!("app.try") }</h3>
                if count > 1 {
                    <button class="plain more" onclick={move |_| presses.set(*presses + 1_u32)}>{ text!("app.try-next", place = place + 1, count) }</button>
                }
            </div>
            <p aria-live="polite">{ props.things[place].clone() }</p>
        </section>
    }
}
