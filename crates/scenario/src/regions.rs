//! Assigns the parts of a design and the groups of users to regions.

use crate::design::Design;
use crate::kind::Kind;
use crate::names::{NodeRole, NodeSlot, zone_among};
use crate::schema::{ClusterSection, RegionSection, Scenario};

impl Scenario {
    /// Returns the index of a node's zone.
    pub fn zone_of(&self, design: &Design, slot: NodeSlot) -> u8 {
        zone_among(design, slot, &self.zones, self.zones_of_region(design, slot).as_deref())
    }

    pub fn region_of(&self, design: &Design, slot: NodeSlot) -> u8 {
        self.region_of_zone(self.zone_of(design, slot))
    }

    /// Adds the regions that designs and user groups name but the scenario does not define. The first region
    /// takes the existing zones, and each later one gets two new zones.
    pub(super) fn add_named_regions(&mut self) {
        let frames = self.clusters.iter().flat_map(|cluster| match cluster {
            ClusterSection::Design(design) => design.regions.as_slice(),
            _ => &[],
        });
        let groups = self.workload.groups.values().map(|group| &group.region);
        let named: Vec<String> =
            frames.map(|frame| &frame.name).chain(groups).filter(|name| !name.is_empty()).cloned().collect();
        for name in named {
            if self.regions.iter().any(|region| region.name == name) {
                continue;
            }
            let zones = if self.regions.is_empty() {
                self.zones.clone()
            } else {
                ["a", "b"].map(|zone| format!("{name}-{zone}")).to_vec()
            };
            if !self.regions.is_empty() {
                self.zones.extend(zones.iter().cloned());
            }
            self.regions.push(RegionSection { name, zones });
        }
    }

    /// Returns the zones over which a node is assigned round-robin, or `None` if no region applies to the
    /// node. In a design with regions, a part that no region names goes to the first region; users and CDN
    /// edges go to all regions.
    fn zones_of_region(&self, design: &Design, slot: NodeSlot) -> Option<Vec<u8>> {
        let part = usize::from(slot.part);
        let group = self.workload.clients_of_groups().find(
            |(.., clients)| matches!(slot.post, NodeRole::Client(number) if clients.contains(&(number - 1))),
        );
        let mut names: Vec<&String> =
            match group.map(|(_, group, _)| &group.region).filter(|name| !name.is_empty()) {
                Some(name) => vec![name],
                None => design
                    .regions
                    .iter()
                    .filter(|frame| frame.parts.contains(&design.parts[part].key))
                    .map(|frame| &frame.name)
                    .collect(),
            };
        if names.is_empty() {
            let is_everywhere = matches!(design.kind_of(part), Kind::Users | Kind::Cdn);
            names = design
                .regions
                .iter()
                .take(if is_everywhere { usize::MAX } else { 1 })
                .map(|frame| &frame.name)
                .collect();
        }
        let number = slot.post.numbers().1 as usize - 1;
        let name = names.get(number % names.len().max(1))?;
        let region = self.regions.iter().find(|region| region.name == **name)?;
        let mut zones: Vec<u8> = region
            .zones
            .iter()
            .filter_map(|zone| self.zones.iter().position(|other| other == zone))
            .map(|at| at as u8)
            .collect();
        // Of two regions, each gets every second node. That must not be every second zone too.
        let skipped = (number - number / names.len()) % zones.len().max(1);
        zones.rotate_right(skipped);
        Some(zones).filter(|zones| !zones.is_empty())
    }
}
