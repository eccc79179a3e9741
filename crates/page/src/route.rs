//! What the address bar says: the part after `#`.

use faultline_session::packed::BY_HAND;

const FIRST: &str = "/first";
const SIZING: &str = "/right-size";
const INTERVIEW: &str = "/interview";
const LEARN: &str = "/learn";
const PLAN: &str = "/plan";
const EXERCISE: &str = "/exercise";
const WALKTHROUGH: &str = "/walkthrough";
const ON_CALL: &str = "/on-call";
pub const BUILD: &str = "/build";
const PRACTISE: &str = "/practise";
const ISOLATION: &str = "/isolation";
const CHALLENGES: &str = "/challenges";
const CHALLENGE: &str = "/challenge/";
const TRAFFIC: &str = "/traffic/";

/// Where in the page somebody is.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Route {
    /// No hash: the first minute for newcomers, and else the first scenario, playing.
    Start,
    /// `#/first`: the first minute.
    First,
    /// `#/`: all scenarios.
    Gallery,
    /// `#/s/<name>`: one scenario.
    Scenario(String),
    /// `#/right-size`: many runs, to find a cheaper design.
    Sizing,
    /// `#/build`: a board of one's own.
    Build,
    /// `#/practise`: the ways to practise.
    Practise,
    /// `#/isolation`: the table of anomalies.
    Anomalies,
    /// `#/challenges`: designs to mend.
    Challenges,
    /// `#/challenge/<name>`: one of them, on the board.
    Challenge(String),
    /// `#/interview/<question>/<step>/<answers>`, each of which may be missing: the rest behind `interview/`.
    Interview(String),
    /// `#/learn`, `#/learn/<lesson>`: what stands behind `learn/`.
    Learn(String),
    /// `#/plan/…`, `#/exercise/…`: what stands behind `#/`.
    Study(String),
    /// `#/walkthrough`, `#/walkthrough/<question>/<step>`: what stands behind `walkthrough/`.
    Walkthrough(String),
    /// `#/on-call`, `#/on-call/<incident>/<seed>`: what stands behind `on-call/`.
    OnCall(String),
    /// `#/traffic/<link>`: the run of a link, in which recorded traffic takes the place of its clients.
    Traffic(String),
    /// `#/by-hand/<link>`: requests by hand, in the designs of a link.
    ByHand(String),
    /// Anything else is somebody's run.
    Link(String),
}

impl Route {
    /// Of the page's address as it is.
    pub fn current() -> Route {
        Route::parse(&hash())
    }

    /// Whether the browser's storage keeps the board here. Elsewhere the address does.
    pub fn keeps_board(&self) -> bool {
        matches!(self, Route::Build | Route::Challenge(_) | Route::Interview(_))
    }

    /// Of a hash, with or without its `#`.
    pub fn parse(hash: &str) -> Route {
        let hash = hash.strip_prefix('#').unwrap_or(hash);
        if hash.is_empty() {
            return Route::Start;
        }
        let below = |section: &str| {
            let rest = hash.strip_prefix(section).filter(|rest| rest.is_empty() || rest.starts_with('/'))?;
            Some(rest.trim_matches('/').to_string())
        };
        let with_path = below(INTERVIEW)
            .map(Route::Interview)
            .or_else(|| below(LEARN).map(Route::Learn))
            .or_else(|| below(WALKTHROUGH).map(Route::Walkthrough))
            .or_else(|| {
                below(PLAN).or(below(EXERCISE)).map(|_| Route::Study(hash.trim_matches('/').to_string()))
            })
            .or_else(|| below(ON_CALL).map(Route::OnCall));
        if let Some(route) = with_path {
            return route;
        }
        if let Some(link) = hash.strip_prefix(TRAFFIC) {
            return Route::Traffic(link.to_string());
        }
        if let Some(link) = hash.strip_prefix(BY_HAND) {
            return Route::ByHand(link.to_string());
        }
        if let Some(name) = hash.strip_prefix(CHALLENGE) {
            return Route::Challenge(name.to_string());
        }
        match hash.strip_prefix("/s/") {
            None if hash == FIRST => Route::First,
            None if hash == SIZING => Route::Sizing,
            None if hash == BUILD => Route::Build,
            None if hash == PRACTISE => Route::Practise,
            None if hash == ISOLATION => Route::Anomalies,
            None if hash == CHALLENGES => Route::Challenges,
            Some(name) if !name.is_empty() => Route::Scenario(name.to_string()),
            _ if hash.starts_with('/') => Route::Gallery,
            _ => Route::Link(hash.to_string()),
        }
    }
}

/// Puts a share link into the address without leaving the page or adding to its history.
pub fn replace_with_link(link: &str) {
    if let Some(history) = web_sys::window().and_then(|window| window.history().ok()) {
        let _ = history.replace_state_with_url(&wasm_bindgen::JsValue::NULL, "", Some(&format!("#{link}")));
    }
}

/// Shows the link of a board that the browser keeps. The board's own address goes into the state of the history's entry and
/// still counts as the [`hash`], so neither sharing nor a reload after it leaves an interview, a challenge or one's own board.
pub fn show_link(link: &str) {
    if let Some(history) = web_sys::window().and_then(|window| window.history().ok()) {
        let _ = history.replace_state_with_url(&hash().into(), "", Some(&format!("#{link}")));
    }
}

/// Takes away what [`show_link`] has shown, if it is still there.
pub fn hide_link() {
    if let Some(own) = behind_link() {
        keep(own.trim_start_matches('#'));
    }
}

fn behind_link() -> Option<String> {
    web_sys::window()?.history().ok()?.state().ok()?.as_string()
}

/// Puts what has changed on a page into its address, without adding to the history.
pub fn keep(hash: &str) {
    if let Some(history) = web_sys::window().and_then(|window| window.history().ok()) {
        let _ = history.replace_state_with_url(&wasm_bindgen::JsValue::TRUE, "", Some(&format!("#{hash}")));
    }
}

/// Whether the address was put there by [`keep`]: it is one that we came back to, not one that somebody opened.
pub fn is_kept() -> bool {
    let state = web_sys::window().and_then(|window| window.history().ok()?.state().ok());
    state.is_some_and(|state| state.is_truthy())
}

/// Goes to the page that right-sizes, so that Back leads to where we are.
pub fn go_to_sizing() {
    go_to(SIZING);
}

/// Goes to another address of the page, so that Back leads to where we are. False where we are there already: then nothing happens.
pub fn go_to(address: &str) -> bool {
    let is_another = shown_hash().strip_prefix('#') != Some(address);
    if let Some(location) = location() {
        let _ = location.set_hash(address);
    }
    is_another
}

/// The address of a link's run with recorded traffic.
pub fn traffic_over(link: &str) -> String {
    format!("{TRAFFIC}{link}")
}

/// The address of what is open, from its `#` on.
pub fn hash() -> String {
    behind_link().unwrap_or_else(shown_hash)
}

fn shown_hash() -> String {
    location().and_then(|location| location.hash().ok()).unwrap_or_default()
}

/// The whole address, to be copied.
pub fn address() -> String {
    location().and_then(|location| location.href().ok()).unwrap_or_default()
}

fn location() -> Option<web_sys::Location> {
    web_sys::window().map(|window| window.location())
}
