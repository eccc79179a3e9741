//! The dialog that saves a stretch of the run as a GIF. A worker of its own replays the run, so the playground is not
//! disturbed.

use crate::app::Message;
use crate::dialog::Dialog;
use crate::download::download_bytes;
use crate::view::View;
use crate::worker_link::WorkerLink;
use faultline_driver::protocol::{FromWorker, ToWorker};
use faultline_film::{Film, Moment, Stretch};
use faultline_row_view::{Question, RowsView};
use faultline_session::frames::Frame;
use faultline_texts::text;
use faultline_words::frame::FaultFrame;
use std::rc::Rc;
use wasm_bindgen::{JsCast, JsValue};
use wasm_bindgen_futures::JsFuture;
use web_sys::{
    Blob, BlobPropertyBag, CanvasRenderingContext2d, HtmlCanvasElement, HtmlImageElement, HtmlInputElement,
    Url,
};
use yew::prelude::*;

#[derive(PartialEq, Clone, Properties)]
pub struct FilmDialog {
    /// The run's share link.
    pub link: AttrValue,
    /// The scenario's name, which the file gets.
    pub name: String,
    /// The key that the user has typed, or nothing.
    pub key_name: String,
    pub faults: Rc<Vec<FaultFrame>>,
    pub now_ns: u64,
    pub end_ns: u64,
    pub send: Callback<Message>,
}

impl View for FilmDialog {
    fn view(&self) -> Html {
        html! { <Studio ..self.clone() /> }
    }
}

enum Act {
    /// The user has typed the beginning (0) or the end (1).
    Type(usize, String),
    Choose(Stretch),
    Begin,
    Hear(Box<FromWorker>),
    /// The pixels of the next frame, or `None` if the browser could not draw it.
    Drawn(Option<Vec<u8>>),
    Fail(String),
}

struct Studio {
    /// The beginning and the end in seconds, as typed.
    typed: [String; 2],
    problem: Option<String>,
    shoot: Option<Shoot>,
}

/// A film that is being made.
struct Shoot {
    worker: WorkerLink,
    stretch: Stretch,
    /// `None` until the worker has opened the run.
    film: Option<Film>,
    /// The state at the next frame's time, and the answers about its rows so far, until that frame has been added.
    frame: Option<Box<Frame>>,
    rows: Vec<Option<RowsView>>,
}

impl Drop for Shoot {
    fn drop(&mut self) {
        self.worker.stop();
    }
}

fn in_seconds(Stretch { from_ns, to_ns }: Stretch) -> [String; 2] {
    [from_ns, to_ns].map(|ns| ((ns / 100_000_000) as f64 / 10.0).to_string())
}

impl Component for Studio {
    type Message = Act;
    type Properties = FilmDialog;

    fn create(context: &Context<Self>) -> Studio {
        Studio {
            typed: in_seconds(Stretch::of_fault(&context.props().faults, context.props().end_ns)),
            problem: None,
            shoot: None,
        }
    }

    fn update(&mut self, context: &Context<Self>, act: Act) -> bool {
        let outcome = match act {
            Act::Type(end, typed) => {
                self.typed[end] = typed;
                Ok(())
            }
            Act::Choose(stretch) => {
                self.typed = in_seconds(stretch);
                Ok(())
            }
            Act::Begin => self.begin(context),
            Act::Hear(response) => self.hear(context, *response),
            Act::Drawn(pixels) => self.add(context, pixels),
            Act::Fail(why) => Err(why),
        };
        if let Err(why) = outcome {
            (self.problem, self.shoot) = (Some(why), None);
        }
        true
    }

    fn view(&self, context: &Context<Self>) -> Html {
        let (props, link) = (context.props(), context.link());
        let field = |end: usize, label: &'static str| {
            let oninput = link.callback(move |event: InputEvent| {
                Act::Type(end, event.target_unchecked_into::<HtmlInputElement>().value())
            });
            html! {
                <label><span>{ label }</span>
                    <input type="text" inputmode="decimal" maxlength="12" value={self.typed[end].clone()} disabled={self.shoot.is_some()} {oninput} />
                </label>
            }
        };
        let onsubmit = link.callback(|event: SubmitEvent| {
            event.prevent_default();
            Act::Begin
        });
        let progress = self.shoot.as_ref().map(|shoot| shoot.film.as_ref().map_or((0, 1), Film::progress));
        let first = Stretch::of_fault(&props.faults, props.end_ns);
        let latest =
            Stretch::of_latest_fault(&props.faults, props.now_ns, props.end_ns).filter(|own| *own != first);
        let offer = |stretch: Stretch, label: &'static str| {
            html! {
                <button aria-pressed={(self.typed == in_seconds(stretch)).to_string()} disabled={self.shoot.is_some()}
                    onclick={link.callback(move |_| Act::Choose(stretch))}>{ label }</button>
            }
        };
        html! {
            <Dialog title={text!("film.title")} class="film" on_close={props.send.reform(|()| Message::ClosePopup)}>
                <p>{ text!("film.about") }</p>
                if let Some(latest) = latest {
                    <p>{ offer(first, text!("film.first-fault")) }{ " " }{ offer(latest, text!("film.latest-fault")) }</p>
                }
                <form {onsubmit}>
                    { field(0, text!("film.from")) }{ field(1, text!("film.to")) }
                    <button type="submit" class="primary" disabled={self.shoot.is_some()}>{ text!("film.save") }</button>
                </form>
                if let Some((done, all)) = progress {
                    <label>{ text!("film.progress", percent = 100 * done / all) }<progress max={all.to_string()} value={done.to_string()}></progress></label>
                } else if let Some(problem) = &self.problem {
                    <p class="refusal" role="alert">{ problem.clone() }</p>
                }
            </Dialog>
        }
    }
}

impl Studio {
    fn begin(&mut self, context: &Context<Self>) -> Result<(), String> {
        let (props, link) = (context.props(), context.link());
        let [from_s, to_s] =
            self.typed.each_ref().map(|typed| typed.trim().replace(',', ".").parse().unwrap_or(f64::NAN));
        let stretch = Stretch::between(from_s, to_s, props.end_ns)?;
        let hear = link.callback(|response| Act::Hear(Box::new(response)));
        let worker = WorkerLink::start(hear, link.callback(Act::Fail))?;
        worker.send(ToWorker::OpenLink { link: props.link.to_string(), play: false });
        worker.send(ToWorker::FollowKey(props.key_name.clone()));
        self.problem = None;
        self.shoot = Some(Shoot { worker, stretch, film: None, frame: None, rows: Vec::new() });
        Ok(())
    }

    fn hear(&mut self, context: &Context<Self>, response: FromWorker) -> Result<(), String> {
        let Some(shoot) = &mut self.shoot else { return Ok(()) };
        let drawn = match response {
            FromWorker::Opened(layout) => {
                shoot.film = Some(Film::new(*layout, &context.props().faults, shoot.stretch));
                shoot.seek();
                None
            }
            FromWorker::Frame(frame) => shoot.take(frame).and_then(|()| shoot.draw()),
            FromWorker::Rows(answer) => {
                shoot.rows.push(postcard::from_bytes(&answer).ok().flatten());
                shoot.draw()
            }
            FromWorker::Refused(why) => return Err(why),
            _ => None,
        };
        if let Some((svg, size)) = drawn {
            context.link().send_future(async move { Act::Drawn(pixels_of(&svg, size).await) });
        }
        Ok(())
    }

    fn add(&mut self, context: &Context<Self>, pixels: Option<Vec<u8>>) -> Result<(), String> {
        let Some(shoot) = self.shoot.as_mut().filter(|shoot| shoot.frame.is_some()) else { return Ok(()) };
        let pixels = pixels.ok_or_else(|| text!("film.not-drawn"))?;
        shoot.film.iter_mut().for_each(|film| film.add(&pixels));
        (shoot.frame, shoot.rows) = (None, Vec::new());
        match shoot.film.take_if(|film| film.next_time_ns().is_none()) {
            Some(film) => {
                download_bytes(&format!("{}.gif", context.props().name), &film.finish())
                    .ok_or_else(|| text!("files.not-saved"))?;
                context.props().send.emit(Message::ClosePopup);
            }
            None => shoot.seek(),
        }
        Ok(())
    }
}

impl Shoot {
    fn seek(&self) {
        if let Some(time_ns) = self.film.as_ref().and_then(Film::next_time_ns) {
            self.worker.send(ToWorker::Seek { time_ns });
        }
    }

    /// Keeps the state of the run if it has reached the next frame's time. Returns `None` otherwise.
    fn take(&mut self, frame: Box<Frame>) -> Option<()> {
        self.worker.send(ToWorker::Drawn);
        let film = self.film.as_mut()?;
        film.update(&frame.clusters);
        if self.frame.is_some() || frame.time_ns < film.next_time_ns()? {
            return None;
        }
        self.frame = Some(frame);
        Some(())
    }

    /// Returns the SVG of the next frame and its size, or asks for rows that it still needs.
    fn draw(&self) -> Option<(String, (u16, u16))> {
        let (film, frame) = (self.film.as_ref()?, self.frame.as_deref()?);
        if let Some(design) = film.designs_with_rows().get(self.rows.len()) {
            self.worker.send(ToWorker::Rows(*design, postcard::to_vec(&Question::default()).ok()?));
            return None;
        }
        let Frame { time_ns, clusters, faults, explanations, keys, .. } = frame;
        let rows = &Vec::from_iter(self.rows.iter().flatten().cloned());
        Some((
            film.draw(&Moment { time_ns: *time_ns, clusters, faults, explanations, keys, rows }),
            film.size(),
        ))
    }
}

/// Lets the browser draw an SVG document, and returns its red, green, blue and alpha bytes.
async fn pixels_of(svg: &str, (width, height): (u16, u16)) -> Option<Vec<u8>> {
    let kind = BlobPropertyBag::new();
    kind.set_type("image/svg+xml");
    let blob =
        Blob::new_with_str_sequence_and_options(&js_sys::Array::of1(&JsValue::from_str(svg)), &kind).ok()?;
    let (image, address) = (HtmlImageElement::new().ok()?, Url::create_object_url_with_blob(&blob).ok()?);
    image.set_src(&address);
    let decoded = JsFuture::from(image.decode()).await;
    Url::revoke_object_url(&address).ok().and(decoded.ok())?;
    let canvas: HtmlCanvasElement =
        web_sys::window()?.document()?.create_element("canvas").ok()?.unchecked_into();
    canvas.set_width(width.into());
    canvas.set_height(height.into());
    let context: CanvasRenderingContext2d = canvas.get_context("2d").ok()??.unchecked_into();
    context.draw_image_with_html_image_element(&image, 0.0, 0.0).ok()?;
    Some(context.get_image_data(0.0, 0.0, width.into(), height.into()).ok()?.data().0)
}
