//! Divides a figure's space among its designs, so that a picture, *Next* and the narration fit on one screen.

use faultline_by_hand::fitting::{Fitted, fit};
use faultline_by_hand::playback::Played;
use web_sys::Element;

/// Minimum width, in px, at which the panel goes beside the pictures. This and the panel's width must match
/// the style sheet.
const PANEL_FROM: i32 = 760;
const PANEL_WIDTH: i32 = 316;
/// Width, in px, below which several designs are always shown as tabs.
const NARROW: i32 = 560;
const PADDING: f64 = 20.0;
/// Height reserved for the task line, *Next* and the narration, in px: on a wide screen and on a narrow
/// screen.
const AROUND: (i32, i32) = (220, 330);
/// Height of a design's name, in px. The next constant has the heights of a Raft log table's header (with
/// legend) and of each row.
const NAME_HEIGHT: f64 = 24.0;
const LOG_HEIGHTS: (f64, f64) = (60.0, 38.0);
/// Height of the task line that sticks to the top of the window, in px.
const TASK_HEIGHT: f64 = 56.0;

#[derive(Clone, Copy, PartialEq)]
pub enum Arrangement {
    Beside,
    Above,
    Tabs,
}

impl Arrangement {
    pub fn class(self) -> &'static str {
        match self {
            Arrangement::Beside => "beside",
            Arrangement::Above => "above",
            Arrangement::Tabs => "in-tabs",
        }
    }
}

/// Chooses how to arrange the designs and fits each picture, given the figure's width and the window's
/// height.
pub fn arrange(designs: &[Played], (width, height): (i32, i32)) -> (Arrangement, Vec<Fitted>) {
    let is_narrow = width < NARROW;
    let width = f64::from(if width >= PANEL_FROM { width - PANEL_WIDTH } else { width });
    let height = f64::from(height - if is_narrow { AROUND.1 } else { AROUND.0 });
    let (count, name) = (designs.len() as f64, if designs.len() > 1 { NAME_HEIGHT } else { 0.0 });
    let fitted = |across: f64, down: f64| -> Vec<Fitted> {
        let room = |design: &Played| (width / across - PADDING, height / down - name - logs_height(design));
        designs.iter().map(|design| fit(design, room(design))).collect()
    };
    let together = [(Arrangement::Beside, count, 1.0), (Arrangement::Above, 1.0, count)];
    let mut together = together.into_iter().filter(|_| !is_narrow && designs.len() > 1);
    let fitting = together.find_map(|(arrangement, across, down)| {
        Some((arrangement, fitted(across, down))).filter(|(_, all)| all.iter().all(|one| one.fits))
    });
    fitting.unwrap_or_else(|| (Arrangement::Tabs, fitted(1.0, 1.0)))
}

fn logs_height(design: &Played) -> f64 {
    let groups = design.scenes.first().into_iter().flat_map(|scene| &scene.groups);
    groups.map(|group| LOG_HEIGHTS.0 + LOG_HEIGHTS.1 * group.servers.len() as f64).sum()
}

/// Scrolls a figure's pictures out from under the bar with *Next*, which sticks to the bottom of the window.
pub fn uncover_pictures(figure: &Element) {
    let rect = |selector: &str| Some(figure.query_selector(selector).ok()??.get_bounding_client_rect());
    if let (Some(pictures), Some(bar), Some(window)) =
        (rect(".hand-pictures"), rect(".hand-foot"), web_sys::window())
    {
        let covered = pictures.bottom() - bar.top();
        window.scroll_by_with_x_and_y(0.0, covered.min(pictures.top() - TASK_HEIGHT).max(0.0));
    }
}
