//! The front page: the first minute's heading and picture.

use crate::figure::Still;
use crate::page::Content;
use crate::site::Site;
use faultline_learn::figure::Figure;
use faultline_learn::first_minute::FirstMinute;
use faultline_texts::text;
use maud::html;

/// The size of the live picture on a laptop, before the style sheet enlarges it.
const SIZE: (f32, f32) = (627.0, 270.0);

pub fn render(site: &Site) -> Result<Content, String> {
    let minute =
        FirstMinute::parse(&site.text("static/first-minute.json")?).map_err(|error| error.to_string())?;
    let clusters = minute.steps.iter().take(1).map(|step| step.design.clone()).collect();
    let still = Still::of(site, &Figure { clusters, ..Figure::of(&minute.scenario) })?;
    let main = html! {
        main.minute {
            div { p.tag { (text!("first.about")) } h1 { (minute.say) } }
            div class={ "minute-picture k" (still.shown[0].0 % 4) } { (still.picture(0, SIZE)) }
            div.act { p.tag.with-scripts role="status" { (text!("plain.loading")) } }
        }
    };
    let description = text!("first.about").to_string();
    Ok(Content { title: "Faultline".to_string(), description, language: None, main, still: Some(still) })
}
