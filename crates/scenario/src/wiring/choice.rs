//! The things that a wire can be told to do, in words about requests.

use crate::kind::Kind;
use crate::meaning::{Meaning, Operations};
use crate::schema::WireSection;
use faultline_texts_core::text;

/// The share of the reads that are searches, as a search index has by default.
const SEARCH_SHARE: f64 = 0.1;
/// The number of followers whose feeds get each event at first.
const FOLLOWERS: u32 = 10;

/// A meaning of a wire, together with the fields that commonly go with it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Choice {
    /// The meaning alone.
    As(Meaning),
    /// The target gets only the reads.
    Reads,
    /// The target gets only the writes. For a store beside another, that is a dual write.
    Writes,
    /// The target gets the share of the reads that are searches.
    Searches,
    /// The target is notified of each read.
    NotifiesOfReads,
    /// Workers write several derived rows for each event, which users read from the target.
    FanOut,
}

impl Choice {
    /// Returns the identifier of the choice.
    pub fn name(self) -> &'static str {
        match self {
            Choice::As(meaning) => meaning.name(),
            Choice::Reads => "reads",
            Choice::Writes => "writes",
            Choice::Searches => "searches",
            Choice::NotifiesOfReads => "notify_reads",
            Choice::FanOut => "fan_out",
        }
    }

    /// Writes the choice into a wire. `is_to_memory` says that the wire leads to a cache that has no store behind it.
    pub(super) fn write(self, wire: &mut WireSection, is_to_memory: bool) {
        let asks = if is_to_memory { Meaning::Stores } else { Meaning::Asks };
        let (meaning, on, share) = match self {
            Choice::As(meaning) => (meaning, None, None),
            Choice::Reads => (asks, Some(Operations::Reads), None),
            Choice::Writes => (asks, Some(Operations::Writes), None),
            Choice::Searches => (asks, Some(Operations::Reads), Some(SEARCH_SHARE)),
            Choice::NotifiesOfReads => (Meaning::Notifies, Some(Operations::Reads), None),
            Choice::FanOut => (Meaning::Derives, None, None),
        };
        (wire.meaning, wire.on, wire.share) = (Some(meaning), on, share);
        wire.cache = wire.cache.filter(|_| meaning == Meaning::Caches);
        (wire.fan_out, wire.into) = match self {
            Choice::FanOut => (wire.fan_out.or(Some(FOLLOWERS)), Some(wire.to.clone())),
            _ => (None, None),
        };
    }

    /// Returns what the choice does between two kinds of part: a short phrase, and a sentence of help.
    pub fn words(self, from: Kind, to: Kind) -> (&'static str, &'static str) {
        use Meaning::*;
        let is_to_store = !matches!(to, Kind::Service | Kind::LoadBalancer | Kind::Cdn);
        let phrase = match self {
            Choice::Reads => return (text!("wiring.reads"), text!("wiring.reads.help")),
            Choice::Writes if is_to_store && from == Kind::Service => {
                return (text!("wiring.dual-write"), text!("wiring.dual-write.help"));
            }
            Choice::Writes => return (text!("wiring.writes"), text!("wiring.writes.help")),
            Choice::Searches => return (text!("wiring.searches"), text!("wiring.searches.help")),
            Choice::NotifiesOfReads => {
                return (text!("wiring.notify-reads"), text!("wiring.notify-reads.help"));
            }
            Choice::FanOut => return (text!("wiring.fan-out"), text!("wiring.fan-out.help")),
            Choice::As(Asks) => return (text!("wiring.ask"), text!("wiring.ask.help")),
            Choice::As(OwnData) => text!("wiring.own-data"),
            Choice::As(Consults) if from == Kind::Workers => text!("wiring.consult-workers"),
            Choice::As(Consults) => text!("wiring.consult"),
            Choice::As(Caches) => text!("wiring.cache"),
            Choice::As(Stores) => text!("wiring.store"),
            Choice::As(Counts) => text!("wiring.count"),
            Choice::As(WritesBehind) => text!("wiring.write-behind"),
            Choice::As(ReadsThrough) => text!("wiring.read-through"),
            Choice::As(Instead) => text!("wiring.instead"),
            Choice::As(Notifies) => text!("wiring.notify"),
            Choice::As(Searches) => text!("wiring.search"),
            Choice::As(Indexes) => text!("wiring.index"),
            Choice::As(Reads) => text!("wiring.read"),
            Choice::As(Writes) => text!("wiring.write"),
            Choice::As(Derives) => text!("wiring.derive"),
            Choice::As(Invalidates) => text!("wiring.invalidate"),
            Choice::As(Deduplicates) => text!("wiring.deduplicate"),
            Choice::As(Requeues) => text!("wiring.requeue"),
            Choice::As(Archives) => text!("wiring.archive"),
            Choice::As(meaning @ (Captures | Replicates)) => meaning.words().0,
        };
        (phrase, if let Choice::As(meaning) = self { meaning.words().1 } else { "" })
    }
}
