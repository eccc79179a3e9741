//! Handles browser events: URL changes, dropped files, keys, full screen and the system theme.

use super::{App, Message};
use crate::teach::folders::dropped;
use crate::theme::Theme;
use gloo::events::{EventListener, EventListenerOptions};
use wasm_bindgen::JsCast;
use web_sys::{Event, EventTarget, KeyboardEvent};
use yew::Callback;

/// Registers the window's event listeners. Dropping the result removes them.
pub(super) fn listen(send: &Callback<Message>) -> Vec<EventListener> {
    let Some(window) = web_sys::window() else { return Vec::new() };
    let on = |target: &EventTarget, name: &'static str, handler: Box<dyn Fn(&web_sys::Event)>| {
        // Some events need their default action prevented.
        let options = EventListenerOptions::enable_prevent_default();
        EventListener::new_with_options(target, name, options, move |event| handler(event))
    };
    let mut listeners = Vec::new();
    let sender = send.clone();
    listeners.push(on(&window, "hashchange", Box::new(move |_| sender.emit(Message::RouteChanged))));
    let sender = send.clone();
    listeners.push(on(
        &window,
        "keydown",
        Box::new(move |event| {
            if let Some(event) = event.dyn_ref::<KeyboardEvent>() {
                sender.emit(Message::Key(event.clone()));
            }
        }),
    ));
    let sender = send.clone();
    listeners.push(on(
        &window,
        "faultline-leave",
        Box::new(move |event| {
            // Makes offline.js wait until the run has been written to the URL.
            event.prevent_default();
            sender.emit(Message::Leave);
        }),
    ));
    let sender = send.clone();
    listeners.push(on(
        &window,
        crate::language::CHANGED,
        Box::new(move |_| sender.emit(Message::LanguageChanged)),
    ));
    listeners.push(on(&window, "dragover", Box::new(|event| event.prevent_default())));
    let sender = send.clone();
    listeners.push(on(
        &window,
        "drop",
        Box::new(move |event| {
            event.prevent_default();
            sender.emit(Message::OpenFiles(dropped(wasm_bindgen::JsCast::unchecked_ref(event))));
        }),
    ));
    if let Some(document) = window.document() {
        let sender = send.clone();
        // Escape exits full screen without sending the page a key event.
        listeners.push(on(
            &document.clone(),
            "fullscreenchange",
            Box::new(move |_| {
                if document.fullscreen_element().is_none() {
                    sender.emit(Message::Present(false));
                }
            }),
        ));
    }
    if let Ok(Some(query)) = window.match_media("(prefers-color-scheme: light)") {
        let sender = send.clone();
        listeners.push(on(&query, "change", Box::new(move |_| sender.emit(Message::SystemThemeChanged))));
    }
    listeners
}

/// Signals to `offline.js` that the page can be reloaded.
pub(super) fn signal_ready_to_reload() {
    if let (Some(window), Ok(event)) = (web_sys::window(), Event::new("faultline-left")) {
        let _ = window.dispatch_event(&event);
    }
}

impl App {
    /// Enters or leaves presentation mode. If the browser denies full screen, the run fills the window.
    pub(super) fn present(&mut self, is_presented: bool) -> bool {
        let document = web_sys::window().and_then(|window| window.document());
        if let Some(document) = document.filter(|_| self.stage.is_presented != is_presented) {
            if is_presented {
                let _ = document.document_element().map(|root| root.request_fullscreen());
            } else if document.fullscreen_element().is_some() {
                document.exit_fullscreen();
            }
        }
        std::mem::replace(&mut self.stage.is_presented, is_presented) != is_presented
    }

    pub(super) fn follow_system_theme(&mut self) -> bool {
        if Theme::is_remembered() {
            return false;
        }
        self.theme = Theme::of_system();
        self.apply_theme()
    }
}
