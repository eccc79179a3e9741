//! How many replicas have to answer an operation, and which.
//!
//! Dynamo's R and W (DeCandia et al., SOSP 2007, section 4.5), and the consistency
//! levels of Cassandra (4.1) by their names. A data centre is a region of the
//! scenario.

/// A consistency level: the replicas that must answer a read or a write.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum ConsistencyLevel {
    /// A fixed number of replicas, in any data centre.
    Count(u8),
    /// A majority of all replicas.
    Quorum,
    /// One replica in the coordinator's data centre.
    LocalOne,
    /// A majority of the replicas in the coordinator's data centre.
    LocalQuorum,
    /// A majority of the replicas in each data centre.
    EachQuorum,
    All,
}

/// A consistency level resolved for one key. Sets of replicas are bit masks, indexed by position in the key's
/// replica list.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Requirement {
    Count(u8),
    /// At least `count` of the replicas in the mask `these`.
    Of {
        these: u16,
        count: u8,
    },
    /// A majority in each data centre, plus every replica in the mask `and`.
    EachDataCentre {
        and: u16,
    },
}

fn majority(count: u32) -> u8 {
    (count / 2 + 1) as u8
}

impl Requirement {
    /// Resolves a consistency level, given each replica's data centre and the coordinator's (`own`). Each
    /// `pending` replica, added while the ring changes, raises the required count by one (Cassandra's
    /// `ConsistencyLevel.blockForWrite`).
    pub fn of(
        level: ConsistencyLevel,
        data_centres: impl Iterator<Item = u8>,
        own: u8,
        pending: u16,
    ) -> Requirement {
        let (mut all, mut local) = (0_u16, 0_u16);
        for (position, data_centre) in data_centres.enumerate() {
            all |= 1 << position;
            if data_centre == own {
                local |= 1 << position;
            }
        }
        let more = pending.count_ones() as u8;
        let (usual, usual_local) = ((all & !pending).count_ones(), (local & !pending).count_ones());
        let of_local =
            |count: u8| Requirement::Of { these: local, count: count + (local & pending).count_ones() as u8 };
        match level {
            ConsistencyLevel::Count(count) => Requirement::Count(count + more),
            ConsistencyLevel::Quorum => Requirement::Count(majority(usual) + more),
            ConsistencyLevel::All => Requirement::Count(usual as u8 + more),
            // A data centre with no replica of the key cannot meet a local level.
            ConsistencyLevel::LocalOne => of_local(1),
            ConsistencyLevel::LocalQuorum => of_local(majority(usual_local)),
            ConsistencyLevel::EachQuorum => Requirement::EachDataCentre { and: pending },
        }
    }

    /// Returns whether answers from the replicas in the mask `by` satisfy the consistency level.
    pub fn is_met(self, by: u16, data_centres: impl Iterator<Item = u8>) -> bool {
        match self {
            Requirement::Count(count) => by.count_ones() >= u32::from(count),
            Requirement::Of { these, count } => (by & these).count_ones() >= u32::from(count),
            Requirement::EachDataCentre { and } => {
                let (mut all, mut answered) = ([0_u32; 256], [0_u32; 256]);
                let usual = data_centres.enumerate().filter(|(position, _)| and >> position & 1 == 0);
                for (position, data_centre) in usual {
                    all[usize::from(data_centre)] += 1;
                    answered[usize::from(data_centre)] += u32::from(by >> position & 1);
                }
                by & and == and
                    && all
                        .iter()
                        .zip(answered)
                        .all(|(all, answered)| *all == 0 || answered >= u32::from(majority(*all)))
            }
        }
    }
}
