//! Many runs at once, to find a better design of one cluster: a search for the cheapest that keeps a target,
//! or every combination of some values.
//!
//! Workers of their own run the page's own module, each one run at a time; cancelling ends them.
//! [`state`] is what was asked for and what has come of it, [`work`] says which run is next, [`view`] and
//! [`plot`] show it. All of it is loaded when the first is opened: the page holds it as an [`AnySizing`].

mod plot;
mod state;
mod view;
mod work;

use crate::in_later_part;
use serde_json::Value;
use std::rc::Rc;
use wasm_split_helpers::SplitLoaderError;
use yew::{Callback, Html};

pub use state::Act;

/// The text of recorded traffic, and what its keys are made of.
type Traffic = (Rc<str>, faultline_workload::recorded::KeyParts);

/// A search or a sweep of one scenario.
pub trait AnySizing {
    /// Carries out what happened; whether there is something new to see.
    fn act(&mut self, act: Act) -> bool;
    fn view(&self) -> Html;
}

in_later_part! {
    sizing,
    /// Of a scenario as it runs in the playground; none where it is no scenario.
    pub fn open(
        running: Rc<Value>,
        traffic: Option<Traffic>,
        seed: u64,
        cluster: u8,
        send: Callback<Act>,
    ) -> Result<Option<Box<dyn AnySizing>>, SplitLoaderError> {
        let sizing = state::Sizing::new(&running, traffic, seed, cluster, send);
        Ok(sizing.map(|sizing| Box::new(sizing) as Box<dyn AnySizing>))
    }
}
