//! Price sheets: what a machine, a gigabyte stored and a gigabyte moved cost.
//!
//! A sheet is a file in `static/prices/`, dated, each item with its source and
//! whether it was read there, recalled or computed. Costs that the simulator
//! shows are counted usage times these prices, nothing else. The sheets are
//! built into the program, so that the same scenario costs the same everywhere.
//! A scenario changes sheets by one word, so every sheet prices the same items
//! under the same names, and it may set single items to a price of its own.
//!
//! What one owns has no price by the hour: its item says what it costs to buy, the watts that it draws and the
//! hours that somebody looks after it ([`Own`]), and the sheet what is made of these ([`Ownership`]):
//!
//! ```text
//! USD a month = bought * (1 + spares) / (12 * years)
//!             + kilowatts * (hosting + power * hours a month * power usage effectiveness)
//!             + hours of staff a month * staff
//! ```
//!
//! Left out: taxes, interest, what a commitment costs that is not used, requests to
//! object storage, traffic to the internet, load balancers, network hardware, licences.
//!
//! **To add a price sheet.** A file in `static/prices/` with every item of the others, a line in this file, a choice in
//! `crates/scenario/src/offered.rs`. Test: `crates/scenario/tests/suite/prices.rs`.

use super::document::{parse_tree, read};
use super::schema::MachineSection;
use super::schema::{PriceOverride, Scenario};
use serde::{Deserialize, Serialize};
use std::sync::OnceLock;
use thiserror::Error;

/// Name and text of every sheet that comes with the program.
const BUNDLED: [(&str, &str); 3] = [
    ("aws-us-east-1-on-demand", include_str!("../../../static/prices/aws-us-east-1-on-demand.json")),
    ("aws-us-east-1-three-years", include_str!("../../../static/prices/aws-us-east-1-three-years.json")),
    ("own-hardware", include_str!("../../../static/prices/own-hardware.json")),
];

/// Items that one sheet may have.
const ITEMS_MAX: usize = 10_000;

/// From this size on, RDS for MySQL stripes a gp3 volume over four, which include four times the IOPS and throughput. Below it,
/// none can be bought: whoever needs more pays for this size.
const STRIPED_FROM_GB: f64 = 400.0;
const STRIPES: f64 = 4.0;

/// Of a machine's own volume, and of a managed database's.
const STORAGE: [&str; 2] = ["EBS gp3 storage", "RDS gp3 storage Single-AZ"];
const IOPS: [&str; 2] = ["EBS gp3 IOPS", "RDS gp3 IOPS"];
const THROUGHPUT: [&str; 2] = ["EBS gp3 throughput", "RDS gp3 throughput"];
const BACKUPS: &str = "Backup storage";
/// What is put into an object store, and what is got from it.
const OBJECTS: [&str; 2] = ["Object storage puts", "Object storage gets"];
/// What a CDN sends to users, and the requests that it gets.
const CDN: [&str; 2] = ["CDN traffic", "CDN requests"];
const CROSS_ZONE: &str = "Cross-zone transfer";
const CROSS_REGION: &str = "Cross-region transfer";
/// An item that no sheet has, because each provider has a fee of its own. An override of it holds for all providers.
pub const PROVIDER_CALL: &str = "Provider call";
/// What a sheet needs that prices what one owns.
const POWER: &str = "Power";
const HOSTING: &str = "Hosting";
const STAFF: &str = "Staff";

const WHOLE: &str = "validated: the sheet has every price";

/// A machine type that is managed (and stores on managed volumes) begins with this.
pub const MANAGED_PREFIX: &str = "RDS ";

/// A dated list of prices.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PriceSheet {
    /// As scenarios name it.
    pub name: String,
    pub title: String,
    /// Date of the newest source, year-month-day.
    pub date: String,
    pub currency: String,
    pub region: String,
    /// Hours that a month is counted with.
    pub hours_per_month: f64,
    /// Whether a machine costs the same while it is switched off: reserved beforehand, or one's own.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub pays_while_off: bool,
    /// What the reader should know about these figures.
    pub note: String,
    pub sources: Vec<String>,
    /// How what one owns is written off; none where everything is rented.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ownership: Option<Ownership>,
    pub items: Vec<PriceItem>,
    /// The override of [`PROVIDER_CALL`].
    #[serde(skip)]
    pub provider_call_usd: Option<f64>,
}

/// How what one owns is written off and housed.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Ownership {
    /// After which it is worth nothing.
    pub years: f64,
    /// Watts drawn for each watt that a server uses: cooling and losses.
    pub power_usage_effectiveness: f64,
    /// Bought beyond what runs, as a share of it.
    pub spares: f64,
    pub source: String,
}

/// What something costs that one owns.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Own {
    pub purchase_usd: f64,
    pub watts: f64,
    /// For which somebody looks after it.
    pub staff_hours_per_month: f64,
}

/// One price.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PriceItem {
    pub item: String,
    /// Computed, where it is one's own.
    #[serde(default)]
    pub usd: f64,
    pub unit: PriceUnit,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub own: Option<Own>,
    /// So many of the unit come with the volume; only what is above is paid for.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub included: Option<f64>,
    /// Virtual cores, for machines where the source gives them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub vcpu: Option<u32>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub ram_gib: Option<u32>,
    pub source: String,
    pub read_or_recalled: Provenance,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum PriceUnit {
    #[serde(rename = "hour")]
    Hour,
    #[serde(rename = "GB-month")]
    GbMonth,
    /// Charged on leaving one zone, and again on arriving in the other.
    #[serde(rename = "GB each direction")]
    GbEachDirection,
    /// Charged on leaving a region.
    #[serde(rename = "GB out")]
    GbOut,
    /// Reads, writes and fsyncs a second.
    #[serde(rename = "IOPS-month")]
    IopsMonth,
    #[serde(rename = "MB/s-month")]
    MbPerSecondMonth,
    #[serde(rename = "kWh")]
    KilowattHour,
    #[serde(rename = "kW-month")]
    KilowattMonth,
    #[serde(rename = "staff hour")]
    StaffHour,
    #[serde(rename = "million requests")]
    MillionRequests,
}

impl PriceUnit {
    pub const ALL: [PriceUnit; 10] = [
        PriceUnit::Hour,
        PriceUnit::GbMonth,
        PriceUnit::GbEachDirection,
        PriceUnit::GbOut,
        PriceUnit::IopsMonth,
        PriceUnit::MbPerSecondMonth,
        PriceUnit::KilowattHour,
        PriceUnit::KilowattMonth,
        PriceUnit::StaffHour,
        PriceUnit::MillionRequests,
    ];

    /// As sheets write it.
    pub fn words(self) -> &'static str {
        match self {
            PriceUnit::Hour => "hour",
            PriceUnit::GbMonth => "GB-month",
            PriceUnit::GbEachDirection => "GB each direction",
            PriceUnit::GbOut => "GB out",
            PriceUnit::IopsMonth => "IOPS-month",
            PriceUnit::MbPerSecondMonth => "MB/s-month",
            PriceUnit::KilowattHour => "kWh",
            PriceUnit::KilowattMonth => "kW-month",
            PriceUnit::StaffHour => "staff hour",
            PriceUnit::MillionRequests => "million requests",
        }
    }
}

/// How a figure came into the sheet.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Provenance {
    Read,
    Recalled,
    Computed,
}

/// Why a price sheet cannot be used.
#[derive(Clone, Debug, PartialEq, Error)]
pub enum PriceSheetError {
    #[error("the price sheet cannot be read: {0}")]
    Unreadable(String),
    #[error("the price sheet has {0} items; at most {ITEMS_MAX} are allowed")]
    TooMany(usize),
    #[error("{item} costs {usd}; a price must be a number of 0 or more")]
    Price { item: String, usd: f64 },
    #[error("hours_per_month is {0}; it must be a number from 1 to 744")]
    HoursPerMonth(f64),
    #[error("currency is {0:?}; only \"USD\" is known")]
    Currency(String),
    #[error("the item {0:?} stands twice; each must stand once")]
    Double(String),
    #[error("the item {item:?} in {unit} is missing; every sheet must have it")]
    Missing { item: &'static str, unit: &'static str },
    #[error("{0:?} is one's own, and the sheet has no `ownership`; it must say how that is written off")]
    NoOwnership(String),
    #[error("ownership: {field} is {value}; it must be a number from {least} to {most}")]
    Ownership { field: &'static str, value: f64, least: f64, most: f64 },
}

impl PriceSheet {
    /// The names of all sheets that come with the program.
    pub fn bundled_names() -> impl Iterator<Item = &'static str> {
        BUNDLED.iter().map(|(name, _)| *name)
    }

    /// The sheet that comes with the program under this name.
    pub fn bundled(name: &str) -> Option<PriceSheet> {
        // Every scenario that is read names one.
        static READ: [OnceLock<PriceSheet>; BUNDLED.len()] = [const { OnceLock::new() }; BUNDLED.len()];
        let number = BUNDLED.iter().position(|(bundled, _)| *bundled == name)?;
        let read = || {
            let sheet = PriceSheet::parse(BUNDLED[number].1);
            let mut sheet: PriceSheet = sheet.expect("what is bundled can be read");
            sheet.compute();
            sheet
        };
        Some(READ[number].get_or_init(read).clone())
    }

    /// The sheet of a scenario that was checked, with the prices that it sets itself.
    pub fn of(scenario: &Scenario) -> PriceSheet {
        let mut sheet =
            PriceSheet::bundled(&scenario.prices).expect("the scenario was checked to name a price sheet");
        sheet.set(&scenario.price_overrides);
        sheet
    }

    /// Sets items to other prices; what is computed from them follows. Unknown ones do nothing.
    pub fn set(&mut self, overrides: &[PriceOverride]) {
        for new in overrides {
            if new.item == PROVIDER_CALL {
                self.provider_call_usd = Some(new.usd);
            }
            if let Some(price) = self.items.iter_mut().find(|price| price.item == new.item) {
                price.usd = new.usd;
                price.own = None;
            }
        }
        self.compute();
    }

    /// Computes what one's own things cost.
    fn compute(&mut self) {
        let Some(ownership) = &self.ownership else { return };
        let rate = |item, unit| self.usd(item, unit).unwrap_or(0.0);
        let power_usd = rate(POWER, PriceUnit::KilowattHour);
        let kilowatt_usd = rate(HOSTING, PriceUnit::KilowattMonth)
            + power_usd * self.hours_per_month * ownership.power_usage_effectiveness;
        let staff_usd = rate(STAFF, PriceUnit::StaffHour);
        let bought = (1.0 + ownership.spares) / (12.0 * ownership.years);
        for price in &mut self.items {
            if let Some(own) = price.own {
                let usd_per_month = own.purchase_usd * bought
                    + own.watts / 1_000.0 * kilowatt_usd
                    + own.staff_hours_per_month * staff_usd;
                let hours = if price.unit == PriceUnit::Hour { self.hours_per_month } else { 1.0 };
                price.usd = usd_per_month / hours;
            }
        }
    }

    /// Reads a sheet and checks that it has every item that a cost is counted with.
    pub fn parse(json: &str) -> Result<PriceSheet, PriceSheetError> {
        let mut sheet: PriceSheet = parse_tree(json)
            .map_err(|error| PriceSheetError::Unreadable(error.to_string()))
            .and_then(|tree| read(&tree).map_err(|error| PriceSheetError::Unreadable(error.to_string())))?;
        sheet.validate()?;
        sheet.compute();
        Ok(sheet)
    }

    fn validate(&self) -> Result<(), PriceSheetError> {
        if self.items.len() > ITEMS_MAX {
            return Err(PriceSheetError::TooMany(self.items.len()));
        }
        if self.currency != "USD" {
            return Err(PriceSheetError::Currency(self.currency.clone()));
        }
        if !(1.0..=744.0).contains(&self.hours_per_month) {
            return Err(PriceSheetError::HoursPerMonth(self.hours_per_month));
        }
        let names = || self.items.iter().map(|price| price.item.as_str());
        if let Some((_, double)) =
            names().enumerate().find(|(at, name)| names().skip(at + 1).any(|other| other == *name))
        {
            return Err(PriceSheetError::Double(double.to_string()));
        }
        if let Some(price) = self.items.iter().find(|price| !(price.usd >= 0.0 && price.usd.is_finite())) {
            return Err(PriceSheetError::Price { item: price.item.clone(), usd: price.usd });
        }
        let mut needed = vec![
            (BACKUPS, PriceUnit::GbMonth),
            (CROSS_ZONE, PriceUnit::GbEachDirection),
            (CROSS_REGION, PriceUnit::GbOut),
        ];
        for at in 0..2 {
            needed.push((STORAGE[at], PriceUnit::GbMonth));
            needed.push((IOPS[at], PriceUnit::IopsMonth));
            needed.push((THROUGHPUT[at], PriceUnit::MbPerSecondMonth));
        }
        if self.ownership.is_some() {
            needed.push((POWER, PriceUnit::KilowattHour));
            needed.push((HOSTING, PriceUnit::KilowattMonth));
            needed.push((STAFF, PriceUnit::StaffHour));
        }
        if let Some((item, unit)) = needed.into_iter().find(|(item, unit)| self.usd(item, *unit).is_none()) {
            return Err(PriceSheetError::Missing { item, unit: unit.words() });
        }
        self.validate_ownership()
    }

    fn validate_ownership(&self) -> Result<(), PriceSheetError> {
        let own = self.items.iter().filter_map(|price| Some((price, price.own?)));
        for (price, own) in own {
            if self.ownership.is_none() {
                return Err(PriceSheetError::NoOwnership(price.item.clone()));
            }
            for usd in [own.purchase_usd, own.watts, own.staff_hours_per_month] {
                if !(usd >= 0.0 && usd.is_finite()) {
                    return Err(PriceSheetError::Price { item: price.item.clone(), usd });
                }
            }
        }
        let Some(ownership) = &self.ownership else { return Ok(()) };
        for (field, value, least, most) in [
            ("years", ownership.years, 1.0, 20.0),
            ("power_usage_effectiveness", ownership.power_usage_effectiveness, 1.0, 10.0),
            ("spares", ownership.spares, 0.0, 10.0),
        ] {
            if !(least..=most).contains(&value) {
                return Err(PriceSheetError::Ownership { field, value, least, most });
            }
        }
        Ok(())
    }

    fn usd(&self, item: &str, unit: PriceUnit) -> Option<f64> {
        self.items.iter().find(|price| price.item == item && price.unit == unit).map(|price| price.usd)
    }

    /// What a machine of this type costs by the hour; none if the sheet has no such machine.
    pub fn usd_per_hour(&self, machine_type: &str) -> Option<f64> {
        self.usd(machine_type, PriceUnit::Hour)
    }

    /// Every machine type of the sheet.
    pub fn machine_types(&self) -> impl Iterator<Item = &str> {
        self.items.iter().filter(|price| price.unit == PriceUnit::Hour).map(|price| price.item.as_str())
    }

    /// Whether a machine of this type is run by a vendor, under this sheet: what one owns, one runs.
    pub fn is_run_by_vendor(&self, machine_type: &str) -> bool {
        is_managed(machine_type) && self.ownership.is_none()
    }

    /// What a provisioned gigabyte costs by the month, on a managed database's volume or a machine's own.
    pub fn storage_usd_per_gb_month(&self, is_managed: bool) -> f64 {
        self.usd(STORAGE[usize::from(is_managed)], PriceUnit::GbMonth).expect(WHOLE)
    }

    /// What a machine's volume costs by the month: its gigabytes, and what is provisioned beyond the reads, writes, fsyncs and
    /// megabytes a second that come with it.
    pub fn volume_usd_per_month(&self, machine: &MachineSection) -> (f64, f64) {
        let is_managed = is_managed(&machine.machine_type);
        let asked = [(IOPS, machine.provisioned_iops), (THROUGHPUT, machine.provisioned_mb_per_s)].map(
            |(item, asked)| {
                let price =
                    self.items.iter().find(|price| price.item == item[usize::from(is_managed)]).expect(WHOLE);
                (asked, price.included.unwrap_or(0.0), price.usd)
            },
        );
        let needs_more = asked.iter().any(|(asked, included, _)| asked > included);
        let is_striped = self.is_run_by_vendor(&machine.machine_type)
            && (needs_more || machine.storage_gb >= STRIPED_FROM_GB);
        let (gigabytes, stripes) = if is_striped {
            (machine.storage_gb.max(STRIPED_FROM_GB), STRIPES)
        } else {
            (machine.storage_gb, 1.0)
        };
        let io = asked.iter().map(|(asked, included, usd)| (asked - included * stripes).max(0.0) * usd).sum();
        (gigabytes * self.storage_usd_per_gb_month(is_managed), io)
    }

    /// What a gigabyte of backups costs by the month.
    pub fn backups_usd_per_gb_month(&self) -> f64 {
        self.usd(BACKUPS, PriceUnit::GbMonth).expect(WHOLE)
    }

    /// What a million requests to an object store cost: puts, then gets. A sheet from before they were counted has none.
    pub fn objects_usd_per_million(&self) -> [f64; 2] {
        OBJECTS.map(|item| self.usd(item, PriceUnit::MillionRequests).unwrap_or(0.0))
    }

    /// What a CDN costs: a gigabyte that it sends to users, and a million requests. A sheet from before there were CDNs has neither.
    pub fn cdn_usd(&self) -> (f64, f64) {
        (
            self.usd(CDN[0], PriceUnit::GbOut).unwrap_or(0.0),
            self.usd(CDN[1], PriceUnit::MillionRequests).unwrap_or(0.0),
        )
    }

    /// The items that a machine, its volume, backups and traffic are paid by; the machine's first.
    pub fn items_of<'a>(&'a self, machine_type: &'a str) -> impl Iterator<Item = &'a PriceItem> {
        let at = usize::from(is_managed(machine_type));
        let names = [machine_type, STORAGE[at], IOPS[at], THROUGHPUT[at], BACKUPS, CROSS_ZONE, CROSS_REGION];
        names.into_iter().filter_map(|name| self.items.iter().find(|price| price.item == name))
    }

    /// What a gigabyte between zones costs in each direction: it is charged on
    /// leaving the one zone, and again on arriving in the other.
    pub fn cross_zone_usd_per_gb(&self) -> f64 {
        self.usd(CROSS_ZONE, PriceUnit::GbEachDirection).expect(WHOLE)
    }

    /// What a gigabyte to another region costs: it is charged on leaving.
    pub fn cross_region_usd_per_gb(&self) -> f64 {
        self.usd(CROSS_REGION, PriceUnit::GbOut).expect(WHOLE)
    }
}

/// Whether a machine type is a managed database, which stores on managed volumes.
pub fn is_managed(machine_type: &str) -> bool {
    machine_type.starts_with(MANAGED_PREFIX)
}
