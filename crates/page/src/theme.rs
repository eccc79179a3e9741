//! The light and dark themes, and their colours for canvases.
//!
//! All colours are custom properties in `styles.css`. A canvas cannot use those by name, so they are read
//! once per theme.

use crate::storage;
use gloo::events::EventListener;
use web_sys::{Element, Event, Window};
use yew::Callback;

/// Storage key of the user's chosen theme.
const STORAGE_KEY: &str = "faultline-theme";
/// Name of the window event that announces a theme change to figures.
const CHANGED: &str = "faultline-theme";

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Theme {
    Light,
    Dark,
}

impl Theme {
    /// Returns the current theme, which `boot.js` set before the first render.
    pub fn current() -> Theme {
        match root().and_then(|root| root.get_attribute("data-theme")).as_deref() {
            Some("light") => Theme::Light,
            _ => Theme::Dark,
        }
    }

    /// Returns the operating system's preferred theme.
    pub fn of_system() -> Theme {
        let query =
            window().and_then(|window| window.match_media("(prefers-color-scheme: light)").ok().flatten());
        if query.is_some_and(|query| query.matches()) { Theme::Light } else { Theme::Dark }
    }

    pub fn other(self) -> Theme {
        match self {
            Theme::Light => Theme::Dark,
            Theme::Dark => Theme::Light,
        }
    }

    pub fn name(self) -> &'static str {
        match self {
            Theme::Light => "light",
            Theme::Dark => "dark",
        }
    }

    pub fn apply(self) {
        if let Some(root) = root() {
            let _ = root.set_attribute("data-theme", self.name());
        }
        if let (Some(window), Ok(event)) = (window(), Event::new(CHANGED)) {
            let _ = window.dispatch_event(&event);
        }
    }

    /// Saves the theme for the next visit, if storage is available.
    pub fn remember(self) {
        if let Some(storage) = storage::local() {
            let _ = storage.set_item(STORAGE_KEY, self.name());
        }
    }

    /// Returns whether the user has saved a theme, which overrides the system's preference.
    pub fn is_remembered() -> bool {
        storage::local().and_then(|storage| storage.get_item(STORAGE_KEY).ok().flatten()).is_some()
    }
}

/// Calls a callback on every theme change, until the returned listener is dropped.
pub fn on_change(handler: Callback<()>) -> EventListener {
    let window = window().expect("the page has a window");
    EventListener::new(&window, CHANGED, move |_| handler.emit(()))
}

/// Returns whether the system prefers reduced motion.
pub fn wants_little_motion() -> bool {
    window()
        .and_then(|window| window.match_media("(prefers-reduced-motion: reduce)").ok().flatten())
        .is_some_and(|query| query.matches())
}

/// A colour without transparency.
pub type Rgb = (u8, u8, u8);

/// The colours of one theme.
#[derive(Clone, PartialEq, Debug)]
pub struct Colours {
    /// Each cluster's colour for shapes. `cluster_words` has the variants for text.
    pub clusters: [Rgb; 4],
    pub cluster_words: [Rgb; 4],
    pub background: Rgb,
    pub panel: Rgb,
    pub line: Rgb,
    pub ink: Rgb,
    pub ink_soft: Rgb,
    pub bad: Rgb,
    pub warn: Rgb,
}

impl Colours {
    pub fn read() -> Colours {
        let style =
            window().zip(root()).and_then(|(window, root)| window.get_computed_style(&root).ok().flatten());
        let read = |name: &str| {
            let value = style.as_ref().and_then(|style| style.get_property_value(name).ok());
            value.as_deref().and_then(parse).unwrap_or((128, 128, 128))
        };
        Colours {
            clusters: ["--k0", "--k1", "--k2", "--k3"].map(read),
            cluster_words: ["--k0-ink", "--k1-ink", "--k2-ink", "--k3-ink"].map(read),
            background: read("--bg"),
            panel: read("--panel"),
            line: read("--line"),
            ink: read("--ink"),
            ink_soft: read("--ink3"),
            bad: read("--bad"),
            warn: read("--warn"),
        }
    }
}

/// Parses a colour written as `#rrggbb`.
fn parse(text: &str) -> Option<Rgb> {
    let digits = text.trim().strip_prefix('#')?;
    let value = u32::from_str_radix(digits, 16).ok().filter(|_| digits.len() == 6)?;
    Some(((value >> 16) as u8, (value >> 8) as u8, value as u8))
}

fn window() -> Option<Window> {
    web_sys::window()
}

fn root() -> Option<Element> {
    window()?.document()?.document_element()
}
