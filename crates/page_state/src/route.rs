//! Routing by the URL fragment, the part after `#`.

use faultline_session::packed::{BY_HAND, without_punctuation};

const FIRST: &str = "/first";
pub const SIZING: &str = "/right-size";
const INTERVIEW: &str = "/interview";
const LEARN: &str = "/learn";
const PLAN: &str = "/plan";
const EXERCISE: &str = "/exercise";
const LAB: &str = "/lab";
const WALKTHROUGH: &str = "/walkthrough";
const ON_CALL: &str = "/on-call";
pub const BUILD: &str = "/build";
const PRACTISE: &str = "/practise";
const ISOLATION: &str = "/isolation";
const CHALLENGES: &str = "/challenges";
const CHALLENGE: &str = "/challenge/";
const CAMPAIGN: &str = "/campaign";
const OUTAGE: &str = "/outage/";
pub const TRAFFIC: &str = "/traffic/";

/// A location within the site, parsed from the URL fragment.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub enum Route {
    /// No fragment: the introduction on a first visit, and otherwise the first scenario.
    #[default]
    Start,
    /// `#/first`: the first-visit introduction.
    First,
    /// `#/`: all scenarios.
    Gallery,
    /// `#/s/<name>`: one scenario.
    Scenario(String),
    /// `#/outage/<name>`: the scenario of a real outage, at first without the team's fix.
    Outage(String),
    /// `#/right-size`: the search for a cheaper design.
    Sizing,
    /// `#/build`: the editor with the user's own design.
    Build,
    /// `#/practise`: the ways to practise.
    Practise,
    /// `#/isolation`: the table of anomalies.
    Anomalies,
    /// `#/challenges`: the list of challenges.
    Challenges,
    /// `#/campaign`: the campaign's levels.
    Campaign,
    /// `#/challenge/<name>` or `#/campaign/<name>`: one challenge or level, on the board.
    Task(Task, String),
    /// `#/interview/<question>/<step>/<answers>`, with every segment optional. Holds the path after
    /// `interview/`.
    Interview(String),
    /// `#/learn` or `#/learn/<lesson>`. Holds the path after `learn/`.
    Learn(String),
    /// `#/plan/…`, `#/exercise/…` or `#/lab/…`. Holds the path after `#/`.
    Study(String),
    /// `#/walkthrough` or `#/walkthrough/<question>/<step>`. Holds the path after `walkthrough/`.
    Walkthrough(String),
    /// `#/on-call` or `#/on-call/<incident>/<seed>`. Holds the path after `on-call/`.
    OnCall(String),
    /// `#/traffic/<link>`: a share link's run, with recorded traffic in place of its generated workload.
    Traffic(String),
    /// `#/by-hand/<link>`: requests sent by hand to a share link's designs.
    ByHand(String),
    /// Any other fragment: the share link of a run.
    Link(String),
}

/// A kind of task that is solved on the board.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Task {
    Challenge,
    Level,
}

impl Route {
    /// Returns whether the design edited at this route is saved in browser storage rather than in the URL.
    pub fn keeps_board(&self) -> bool {
        matches!(self, Route::Build | Route::Task(..) | Route::Interview(_))
    }

    /// Returns whether proposing fixes here would do the user's task for them.
    pub fn is_graded(&self) -> bool {
        matches!(
            self,
            Route::Interview(_) | Route::Task(..) | Route::Learn(_) | Route::Study(_) | Route::OnCall(_)
        )
    }

    /// Parses a URL fragment, with or without its `#`.
    pub fn parse(hash: &str) -> Route {
        let hash = without_punctuation(hash.strip_prefix('#').unwrap_or(hash));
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
                below(PLAN)
                    .or(below(EXERCISE))
                    .or(below(LAB))
                    .map(|_| Route::Study(hash.trim_matches('/').to_string()))
            })
            .or_else(|| {
                below(CAMPAIGN).map(|name| {
                    if name.is_empty() { Route::Campaign } else { Route::Task(Task::Level, name) }
                })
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
            return Route::Task(Task::Challenge, name.to_string());
        }
        if let Some(name) = hash.strip_prefix(OUTAGE) {
            return Route::Outage(name.to_string());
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
