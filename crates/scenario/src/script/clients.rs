//! Which client nodes play the clients of a script, in a design with one or several parts of users.

use super::{Label, Script};
use crate::design::Design;
use crate::kind::Kind;
use crate::schema::WorkloadSection;

/// A client of a script in one design.
#[derive(Clone, Copy)]
#[non_exhaustive]
pub struct Player<'s> {
    pub label: &'s Label,
    /// The number of its node among all clients, from 1.
    pub number: u32,
    /// The part of users that the node belongs to.
    pub users: usize,
}

impl Script {
    /// A client that is named after a part of users gets the first node of that part. The others get the remaining nodes in their order.
    #[doc(hidden)]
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
