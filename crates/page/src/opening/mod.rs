//! Opens files that the user picks with *Open a file* or drops anywhere on the page.
//!
//! [`file_kind`](faultline_file_kind) detects a file's type from its content, and this module routes it:
//!
//! ```text
//! plan ────────────────▶ a URL that encodes it
//! scenario, saved run ─▶ a URL that encodes it (session::link)
//! URL ─────────────────▶ that URL
//! lesson, lab, interview ▶ stored for this tab (site::override_file), then its page
//! history, submission ─▶ a dialog above the current page
//! Compose file ────────▶ a dialog that summarises the import and links to the scenario
//! folder, submissions ─▶ the teacher's page, as does every file opened there
//! traffic ─────────────▶ replayed in place of the open run's generated workload
//! ```
//!
//! Of several other files, only one is opened. Scenarios opened together with a lesson are stored for it, as
//! if they were on the site.
//!
//! Opening a file loses nothing: it adds a browser history entry or shows a dialog. An unusable file is
//! rejected before anything changes.
//!
//! The module is loaded when the first file is opened.

mod imported;

use crate::app::{Message, Replay};
use crate::evidence::HistoryPanel;
use crate::gallery;
use crate::in_later_part;
use crate::learn::hand_in_panel;
use crate::site;
use crate::teach::{self, folders::is_folder, inbox};
use crate::view::draw;
use faultline_file_kind::{Kind, Opened, Other, recognise};
use faultline_guided as guided;
use faultline_interview::question::{Question, is_guided};
use faultline_learn::files::name_of;
use faultline_learn::lab;
use faultline_learn::lesson::Lesson;
use faultline_learn::plan::Plan;
use faultline_learn::plan::submission::is_submission;
use faultline_page_state::route::Route;
use faultline_scenario::{self as scenario, Scenario, document};
use faultline_session::link::ShareLink;
use faultline_texts::{text, with_readable_error};
use faultline_workload::recorded;
use gloo::events::EventListener;
use js_sys::Uint8Array;
use wasm_bindgen::JsCast;
use wasm_bindgen_futures::JsFuture;
use wasm_split_helpers::SplitLoaderError;
use web_sys::{File, FileList, HtmlInputElement};
use yew::Callback;

/// Maximum size of a file that can be opened, in bytes.
const BYTES_MAX: f64 = 64.0 * 1024.0 * 1024.0;
/// Maximum size of a traffic file that is validated before opening, so that an invalid file changes nothing.
const TRIED_BYTES_MAX: usize = 4 << 20;

/// Opens the browser's file picker.
pub fn choose(send: &Callback<Message>) {
    let document = web_sys::window().and_then(|window| window.document());
    let Some(input) = document.and_then(|document| document.create_element("input").ok()) else { return };
    let input: HtmlInputElement = input.unchecked_into();
    input.set_type("file");
    input.set_multiple(true);
    let (send, chosen) = (send.clone(), input.clone());
    let listener = EventListener::once(&input, "change", move |_| {
        send.emit(Message::OpenFiles(all_of(chosen.files())));
    });
    // The listener must outlive the file picker.
    listener.forget();
    input.click();
}

/// Copies the files out of a `FileList`, which the browser empties when a drop event ends.
pub fn all_of(list: Option<FileList>) -> Vec<File> {
    list.map_or_else(Vec::new, |list| (0..list.length()).filter_map(|place| list.get(place)).collect())
}

/// The entry point for opening files. It sends the page a message to navigate or to show an error.
pub type Open = fn(Vec<File>, Callback<Message>);

in_later_part! {
    files,
    pub fn load() -> Result<Open, SplitLoaderError> {
        Ok(|files, send| {
            yew::platform::spawn_local(async move {
                let done = open(&files, &send).await;
                send.emit(done.unwrap_or_else(Message::Refuse));
            });
        })
    }
}

async fn open(files: &[File], send: &Callback<Message>) -> Result<Message, String> {
    if files.iter().any(is_folder) || crate::route::current() == Route::Learn(teach::PATH.to_string()) {
        return for_teacher(files).await;
    }
    let mut read_files = Vec::new();
    for file in files {
        read_files.push((file.name(), recognise(read(file).await?)));
    }
    let is = |kind: Kind| move |(_, opened): &(String, Opened)| opened.kind == kind;
    let count_of = |kind: Kind| read_files.iter().filter(|(_, opened)| opened.kind == kind).count();
    match (count_of(Kind::HandIn), count_of(Kind::Lesson)) {
        (0, 0) => {}
        (1.., _) | (_, 2..) if files.len() > 1 => return for_teacher(files).await,
        // A single lesson or submission opens directly, and is also queued on the teacher's page.
        _ => drop(inbox::add(files).await),
    }
    let lesson = read_files.iter().position(is(Kind::Lesson));
    let (file, opened) = read_files.swap_remove(lesson.unwrap_or(0));
    let count = read_files.len();
    if lesson.is_some() {
        read_files.retain(|(_, other)| other.kind == Kind::Scenario);
        for (file, scenario) in &read_files {
            keep(&gallery::file_of(&name_of(file)), file, &scenario.text)?;
        }
    }
    let is_all = count == 0 || (lesson.is_some() && count == read_files.len());
    let mut message = open_by_kind(&file, opened, send).await?;
    if let Message::GoTo { arrival_notice, .. } = &mut message
        && !is_all
    {
        arrival_notice.push_str(&format!(" {}", text!("open.one")));
    }
    Ok(message)
}

async fn for_teacher(files: &[File]) -> Result<Message, String> {
    let files = inbox::add(files).await?;
    Ok(Message::GoTo { hash: format!("/learn/{}", teach::PATH), arrival_notice: text!("teach.read", files) })
}

pub async fn read(file: &File) -> Result<Vec<u8>, String> {
    let name = file.name();
    if file.size() > BYTES_MAX {
        let megabytes = (file.size() / 1024.0 / 1024.0).round();
        return Err(text!("open.too-large", file = name, megabytes));
    }
    // Reading fails for a folder, or for a file that has been moved.
    let content = JsFuture::from(file.array_buffer()).await;
    content.map(|buffer| Uint8Array::new(&buffer).to_vec()).map_err(|_| text!("open.not-read", file = name))
}

/// Returns the message that opens a file, according to the file's type.
async fn open_by_kind(file: &str, opened: Opened, send: &Callback<Message>) -> Result<Message, String> {
    let text = opened.text;
    let broken = |kind: &str, why: &dyn ToString| text!("open.broken", file, kind, why = why.to_string());
    Ok(match opened.kind {
        Kind::Scenario => {
            let kind = text!("open.a-scenario");
            let scenario =
                with_readable_error(|| scenario::parse(&text)).map_err(|error| broken(kind, &error))?;
            let hash = address_of(scenario).map_err(|error| broken(kind, &error))?;
            Message::GoTo { hash, arrival_notice: text!("open.opened", file, kind) }
        }
        Kind::Run => {
            let kind = text!("open.a-run");
            let run = with_readable_error(|| {
                ShareLink::from_json(&text).and_then(|(run, behaviour)| run.encode_as_made(behaviour))
            });
            let hash = run.map_err(|error| broken(kind, &error))?;
            Message::GoTo { hash, arrival_notice: text!("open.opened", file, kind) }
        }
        Kind::Address(hash) => {
            let kind = match hash.split('/').nth(1) {
                None => text!("open.an-address-of-a-run"),
                Some("interview") => text!("open.an-address-of-an-interview"),
                Some(_) => text!("open.an-address"),
            };
            Message::GoTo { hash, arrival_notice: text!("open.opened", file, kind) }
        }
        Kind::Lesson if lab::is_lab(&text) => {
            let kind = text!("open.a-lab");
            lab::LabFile::parse(&text).map_err(|mistake| broken(kind, &mistake))?;
            let name = free_name(lab::FOLDER, &name_of(file)).await;
            keep(&format!("{}/{name}.md", lab::FOLDER), file, &text)?;
            Message::GoTo { hash: format!("/lab/{name}"), arrival_notice: text!("open.kept", file, kind) }
        }
        Kind::Lesson => {
            let kind = text!("open.a-lesson");
            let name = free_name(LESSONS, &name_of(file)).await;
            keep(&format!("{LESSONS}/{name}.md"), file, &text)?;
            // A lesson with mistakes gets no confirmation, which would cover the list of them.
            let arrival_notice = Lesson::parse(&text)
                .map(|_| format!("{} {}", text!("open.kept", file, kind), text!("open.check")));
            Message::GoTo {
                hash: format!("/learn/{name}"),
                arrival_notice: arrival_notice.unwrap_or_default(),
            }
        }
        Kind::Interview => {
            let kind = text!("open.an-interview");
            let name = with_readable_error(|| {
                if is_guided(&text) {
                    guided::question::Question::parse(&text).map(|question| question.name)
                } else {
                    Question::parse(&text).map(|question| question.name)
                }
            });
            let name = name.map_err(|error| broken(kind, &error))?;
            if !gallery::is_name(&name) {
                return Err(broken(kind, &text!("open.no-name", name)));
            }
            let name = free_name(INTERVIEWS, &name).await;
            // The URL is built from the name inside the file, so update that name.
            let mut tree = document::parse_tree(&text).unwrap_or_default();
            tree["name"] = name.as_str().into();
            keep(&format!("{INTERVIEWS}/{name}.json"), file, &tree.to_string())?;
            Message::GoTo {
                hash: format!("/interview/{name}"),
                arrival_notice: text!("open.kept", file, kind),
            }
        }
        Kind::History => Message::ShowPanel(draw(HistoryPanel {
            file_name: file.to_string(),
            history: text.into(),
            send: send.clone(),
        })),
        Kind::Plan => {
            let kind = text!("open.a-plan");
            let plan = with_readable_error(|| Plan::parse(&text)).map_err(|error| broken(kind, &error))?;
            let link = with_readable_error(|| plan.to_link()).map_err(|error| broken(kind, &error))?;
            crate::plan::own::adopt(&plan, None);
            let is_editing = matches!(crate::route::current(), Route::Study(path) if path == "plan/new" || path.ends_with("/edit"));
            Message::GoTo {
                hash: format!("/plan/{link}{}", if is_editing { "/edit" } else { "" }),
                arrival_notice: text!("open.opened", file, kind),
            }
        }
        Kind::HandIn if is_submission(&text) => Message::GoTo {
            hash: format!("/learn/{}", teach::PATH),
            arrival_notice: text!("teach.read", files = 1),
        },
        Kind::HandIn => {
            let panel = hand_in_panel(&text, send).await;
            Message::ShowPanel(panel.map_err(|why| broken(text!("open.a-hand-in"), &why))?)
        }
        Kind::Traffic => {
            if text.len() <= TRIED_BYTES_MAX {
                let tried = with_readable_error(|| recorded::parse(&text, 1.0));
                tried.map_err(|error| broken(text!("open.traffic"), &error))?;
            }
            Message::Replay(Replay {
                file_name: file.to_string(),
                text: text.into(),
                link: first_run().await?,
            })
        }
        Kind::Compose => {
            let panel = imported::panel(file, &text, send);
            Message::ShowPanel(panel.map_err(|why| broken(text!("open.a-compose-file"), &why))?)
        }
        Kind::Progress => {
            crate::progress_file::restore(&text)?;
            Message::GoTo { hash: "/learn".to_string(), arrival_notice: text!("progress.restored", file) }
        }
        Kind::Other(other) => return Err(refusal(file, other)),
    })
}

pub const LESSONS: &str = "static/lessons";
const INTERVIEWS: &str = "static/interviews";

pub fn address_of(scenario: Scenario) -> Result<String, faultline_session::link::LinkError> {
    ShareLink { seed: scenario.seed, scenario, commands: Vec::new(), trace_hash: None, at: None }.encode()
}

/// Returns the share link of the first bundled scenario.
async fn first_run() -> Result<String, String> {
    let names = gallery::read_names().await?;
    let text = site::read(&gallery::file_of(&names[0])).await?;
    let link = scenario::parse(&text).map_err(|error| error.to_string());
    link.and_then(|scenario| address_of(scenario).map_err(|error| error.to_string()))
}

fn keep(name: &str, file: &str, text: &str) -> Result<(), String> {
    site::override_file(name, text).ok_or_else(|| text!("open.not-kept", file))
}

/// Returns `name`, with a suffix if the site already has a file of that name, so that the site's file is not
/// shadowed.
async fn free_name(folder: &str, name: &str) -> String {
    let index = site::read(&format!("{folder}/index.json")).await.unwrap_or_default();
    let is_taken = ["", ".md"].iter().any(|ending| index.contains(&format!("\"{name}{ending}\"")));
    if is_taken { format!("{name}-opened") } else { name.to_string() }
}

/// Returns the error for an unsupported file: the detected type and the supported types.
fn refusal(file: &str, other: Other) -> String {
    let arrival_notice = match other {
        Other::Empty => text!("open.is-empty", file),
        Other::Report => return text!("open.is-report", file),
        Other::Series => return text!("open.is-series", file),
        Other::Table => text!("open.is-table", file),
        Other::Picture => text!("open.is-picture", file),
        Other::Packed => text!("open.is-packed", file),
        Other::Pdf => text!("open.is-pdf", file),
        Other::WebPage => text!("open.is-web-page", file),
        Other::Json => text!("open.is-json", file),
        Other::Text => text!("open.is-text", file),
        Other::Encoding { line } => return text!("open.is-in-another-encoding", file, line),
        Other::Binary => text!("open.is-binary", file),
    };
    format!("{arrival_notice} {}", text!("open.kinds"))
}
