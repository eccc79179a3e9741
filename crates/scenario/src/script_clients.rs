//! Maps the clients of a script to client nodes, in a design with one or more users parts.

use crate::design::Design;
use crate::kind::Kind;
use crate::schema::WorkloadSection;
use crate::script::{Label, Player, Script};

impl Script {
    /// Assigns a client node to each client of the script. A client named after a users part gets that part's
    /// first node. The other clients get the remaining nodes in order.
    pub fn players(&self, design: &Design, workload: &WorkloadSection) -> Vec<Player<'_>> {
        let parts: Vec<(usize, Vec<u32>)> =
            design.parts_of(Kind::Users).zip(design.clients(workload)).collect();
        let named = |label: &Label| {
            let part = parts.iter().find(|(users, _)| design.parts[*users].key == label.to_string());
            part.filter(|_| parts.len() > 1).and_then(|(_, numbers)| numbers.first().copied())
        };
        let labels = self.all_clients();
        let taken: Vec<u32> = labels.iter().filter_map(|label| named(label)).collect();
        let mut free = (1..).filter(|number| !taken.contains(number));
        let player = |label| {
            let number = named(label).or_else(|| free.next())?;
            let (users, _) = parts.iter().find(|(_, numbers)| numbers.contains(&number))?;
            Some(Player { label, number, users: *users })
        };
        labels.into_iter().filter_map(player).collect()
    }
}
