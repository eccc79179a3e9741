//! Editable scenario settings. The control for one setting is called a switch.
//!
//! The switches are data: `static/switches.json` is generated from the settings' declarations
//! (`crates/scenario/src/switches.rs`) and loaded on first use. [`scope`] and [`switch`] locate a switch's
//! value in a scenario, [`state`] tracks edits that are not running yet, and [`row`] renders a switch. Both
//! [`board`](crate::board) and live figures show switches. The worker decides whether a scenario can run.

mod differences;
mod row;
mod scope;
mod state;
mod switch;

use crate::site;
use faultline_texts::{language, text};
use serde_json::Value;
use std::cell::RefCell;
use std::rc::Rc;

pub use differences::Differences;
pub use row::{SettingRows, focus};
pub use scope::Scope;
pub use state::{Change, Design};
pub use switch::{Switch, SwitchId};

const FILE: &str = "static/switches.json";

/// Loads the definitions of all editable settings, in display order.
pub async fn read_switches() -> Result<Rc<Vec<Value>>, String> {
    type Switches = Rc<Vec<Value>>;
    thread_local! {
        /// The parsed file and its language, cached because it is large and every board and figure needs it.
        static READ: RefCell<Option<(&'static str, Switches)>> = const { RefCell::new(None) };
    }
    if let Some((_, switches)) = READ.with_borrow(Clone::clone).filter(|(read_in, _)| *read_in == language())
    {
        return Ok(switches);
    }
    let text = site::read(FILE).await?;
    match faultline_scenario::document::parse_tree(&text) {
        Ok(Value::Array(switches)) => {
            let switches = Rc::new(switches);
            READ.set(Some((language(), switches.clone())));
            Ok(switches)
        }
        _ => Err(text!("design.no-switches", file = FILE)),
    }
}
