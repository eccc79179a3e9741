//! Translates the wires of a counting service, whose files state no meanings, into the meanings of other designs.

use crate::design::{Design, Wire};
use crate::kind::Kind;
use crate::meaning::Meaning;

impl Design {
    /// Gives each plain wire of a counting service its meaning, and marks those that its settings leave unused.
    pub(super) fn translate_counting_service(&mut self) {
        let (Some(service), records) = (self.service(), self.records()) else { return };
        let translate = |wire: &Wire| match self.ends(wire) {
            (Kind::Workers, Kind::EventLog) => Some((Meaning::Reads, true)),
            (Kind::Workers, Kind::ObjectStore) => Some((Meaning::Archives, true)),
            (Kind::Workers, _) if records.contains(&wire.to) => Some((Meaning::Writes, true)),
            (Kind::Workers, _) => Some((Meaning::Consults, service.workers.enrichment.is_some())),
            (Kind::Readers, Kind::ObjectStore) => {
                Some((Meaning::Asks, service.workers.hot_windows.is_some()))
            }
            (Kind::Readers, _) if !records.contains(&wire.to) => Some((Meaning::Consults, true)),
            _ => None,
        };
        let translated = Vec::from_iter(self.wires.iter().map(translate));
        for (wire, translated) in self.wires.iter_mut().zip(translated) {
            if let Some((meaning, is_used)) = translated.filter(|_| !wire.is_stated) {
                (wire.meaning, wire.is_unused) = (meaning, !is_used);
            }
        }
    }
}
