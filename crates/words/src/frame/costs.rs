//! The bill of a design, as text for the page.

use serde::{Deserialize, Serialize};

/// A cluster's bill for the page: its cost, a forecast for more load, and the operational effort.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Bill {
    pub cluster: u8,
    /// A summary of the bill, in a sentence or two.
    pub sentence: String,
    /// The cost of every design of the run, for comparison.
    pub bars: Vec<CostBar>,
    pub tables: Vec<BillTable>,
    /// The prices on which the bill is based.
    pub prices: Vec<PriceLine>,
}

/// One bar of the cost chart: a design's cost, broken down by role.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct CostBar {
    pub name: String,
    /// The formatted monthly cost in USD.
    pub usd: String,
    /// Each role's name and cost, as a share of the most expensive design's total, from 0 to 1.
    pub parts: Vec<(String, f32)>,
}

/// One table of a bill. The first cell of each row is the row's label.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct BillTable {
    pub title: String,
    /// The column headings. Empty if the rows explain themselves.
    pub head: Vec<String>,
    pub rows: Vec<Vec<String>>,
    pub note: String,
    /// The assumptions behind the table, which are the same for every cluster.
    pub assumes: String,
}

/// One item of the price sheet.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct PriceLine {
    pub item: String,
    /// The formatted price in USD, without trailing zeros.
    pub usd: String,
    pub unit: String,
    /// The price's provenance: read from a source, recalled, computed, or set by the user.
    pub origin: String,
}
