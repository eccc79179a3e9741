//! Shares a study plan with a class as a link, a file, a SCORM package or a printout.

use super::own;
use crate::download::download;
use crate::icon::icon;
use crate::teach::package::save_plan;
use crate::{clipboard, language};
use faultline_learn::plan::Plan;
use faultline_learn::scorm;
use faultline_texts::text;
use web_sys::{HtmlInputElement, HtmlSelectElement};
use yew::prelude::*;

#[derive(Properties, PartialEq)]
pub struct Props {
    pub plan: Plan,
    /// Called when the plan is shared in any form.
    pub on_share: Callback<()>,
}

#[component]
pub fn Share(Props { plan, on_share }: &Props) -> Html {
    let status = use_state(String::new);
    let pass_mark = use_state(|| None::<u8>);
    let link = match plan.to_link() {
        _ if plan.title.trim().is_empty() || plan.items().next().is_none() => {
            Err(text!("editor.incomplete").to_string())
        }
        link => link.map_err(|why| text!("editor.cannot-share", why)),
    };
    let hash = match link {
        Ok(link) => format!("#/plan/{link}"),
        Err(why) => {
            return html! { <section class="plan-share"><h2>{ text!("editor.share") }</h2><p>{ why }</p></section> };
        }
    };
    let address = language::link_to(&hash);
    let copy = {
        let (address, status) = (address.clone(), status.setter());
        move |_| {
            let (address, status) = (address.clone(), status.clone());
            yew::platform::spawn_local(async move {
                let is_copied = clipboard::write(&address).await;
                status.set(
                    if is_copied { text!("editor.copied") } else { text!("editor.not-copied") }.to_string(),
                );
            });
        }
    };
    let save = {
        let (plan, status) = (plan.clone(), status.setter());
        move |_| {
            let file = format!("{}.json", plan.name);
            status.set(
                download(&file, &plan.to_text())
                    .map_or(text!("learn.not_saved").to_string(), |()| text!("editor.saved", file)),
            );
        }
    };
    let pack = {
        let (plan, status, pass_mark) = (plan.clone(), status.setter(), *pass_mark);
        move |_| {
            status.set(text!("teach.packing").to_string());
            let (plan, status) = (plan.clone(), status.clone());
            yew::platform::spawn_local(async move {
                status.set(match save_plan(&plan, pass_mark).await {
                    Ok(()) => text!("teach.packed-as", file = scorm::file_name(&plan.name)),
                    Err(why) => text!("teach.not-packed", why),
                });
            });
        }
    };
    let setter = pass_mark.setter();
    let onchange = move |event: Event| {
        setter.set(event.target_unchecked_into::<HtmlSelectElement>().value().parse().ok())
    };
    let mark = |mark: u8| html! { <option value={mark.to_string()} selected={*pass_mark == Some(mark)}>{ format!("{mark} %") }</option> };
    html! {
        <section class="plan-share" onclick={on_share.reform(|_| ())} onfocusin={on_share.reform(|_| ())}>
            <h2>{ text!("editor.share") }</h2>
            <div class="editor-row">
                <input type="text" readonly=true aria-label={text!("editor.link")} value={address}
                    onfocus={|event: FocusEvent| event.target_unchecked_into::<HtmlInputElement>().select()} />
                <button class="primary" onclick={copy}>{ icon("share") }{ text!("editor.copy") }</button>
            </div>
            <p class="hint">{ text!("editor.link-about") }</p>
            <div class="editor-row">
                <a class="button" href={hash.clone()}>{ text!("editor.preview") }</a>
                <button onclick={save}>{ icon("save") }{ text!("editor.save") }</button>
                if !plan.exercises(0).is_empty() && own::has_answers(plan) { <a class="button" href={format!("{hash}/answers")}>{ text!("editor.print") }</a> }
            </div>
            if plan.is_homework { <p class="hint">{ text!("editor.keep-file") }</p> }
            <div class="editor-row">
                <button onclick={pack}>{ icon("save") }{ text!("teach.pack") }</button>
                <label>
                    { text!("teach.pass-mark") }{ " " }
                    <select {onchange}>
                        <option value="" selected={pass_mark.is_none()}>{ text!("teach.pass-mark-none") }</option>
                        { for (5..=100).step_by(5).map(mark) }
                    </select>
                </label>
            </div>
            <p role="status">{ (*status).clone() }</p>
            <p class="hint">{ text!("editor.grading") }{ " " }<a href="#/learn/for-teachers">{ text!("teach.link") }</a></p>
        </section>
    }
}
