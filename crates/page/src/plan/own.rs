//! The homework that this browser's user has written, or has opened from its file. Only for that does the page show solutions.
//!
//! This keeps solutions out of a student's way. It is no secrecy: a link holds the whole plan.

use crate::storage::{self, keys::OWN_PLANS};
use faultline_learn::plan::Plan;

const NAMES_MAX: usize = 200;

/// Returns whether the page may show the solutions of a plan's exercises.
pub fn has_answers(plan: &Plan) -> bool {
    !plan.is_homework || is_own(&plan.name)
}

pub fn is_own(plan: &str) -> bool {
    storage::read::<Vec<String>>(OWN_PLANS).unwrap_or_default().iter().any(|name| name == plan)
}

/// Records a plan as the user's own. `former` is a name that it no longer has.
pub fn adopt(plan: &Plan, former: Option<&str>) {
    storage::update(OWN_PLANS, |names: &mut Vec<String>| {
        names.retain(|name| *name != plan.name && Some(name.as_str()) != former);
        names.insert(0, plan.name.clone());
        names.truncate(NAMES_MAX);
    });
}
