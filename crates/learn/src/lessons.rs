//! The bundled lessons in course order, for the command line, the grader and the tests.

use super::lesson::{Block, Lesson};
use super::mistake::Mistake;
use super::task::Task;

/// The name and source text of a bundled file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Bundled {
    pub name: &'static str,
    pub text: &'static str,
}

macro_rules! bundled {
    ($name:literal, $text:expr) => {
        Bundled { name: $name, text: $text }
    };
}

pub const LESSONS: &[Bundled] = faultline_content::lessons!(bundled);

/// Hashes of earlier texts of each lesson, keyed by lesson name. See [`Lesson::earlier`].
const EARLIER: &[(&str, &[&str])] = &[
    ("latency-and-queues", &["5bc917d04b1fe997", "00d4285f46eddc3a"]),
    ("replication-and-lag", &["0ee5be359c084979", "f70bfc949436e947", "701902cbd1957c40"]),
    ("failover-and-lost-writes", &["8cf2f17b624af597"]),
    ("split-brain-and-fencing", &["fd5c54f67db87177", "afc94e032f9c3a58"]),
    (
        "caching-and-staleness",
        &[
            "f2eccfccbf29aa0d",
            "de62be95c39df192",
            "1b0ed70b88f76121",
            "35ed129a64541c8d",
            "45641d7db94f280f",
            "ce11d02de0816c4c",
            "647203d610432703",
        ],
    ),
    ("sharding-and-hot-keys", &["a9b8bfd8af78c475", "bd27430d577587c9", "2d173d159b31587f"]),
    (
        "consistent-hashing",
        &[
            "d9f4613730107ed2",
            "bcc4d927183b6ee3",
            "0d7cf3369fb5e457",
            "a2ca71740d100ccf",
            "bd06c3e805dbeb20",
            "d2bfb49d4981959f",
            "732e05b606a5209e",
        ],
    ),
    ("gossip-with-three-neighbours", &["18c9772433749db0", "50bee72f671fd2e2", "7a7e44d942ec815b"]),
    ("failure-detection", &["e75f75b7e2d64a7f", "0445200b97f9881c", "251a6d8b76298397", "018351f2b1231535"]),
    (
        "quorums",
        &["b1ed400a356b02b2", "4049acd1d313f82e", "0ed7cd11e7ffb8cb", "d6d3f4f5d92846a0", "30471bed35be7de4"],
    ),
    (
        "hinted-handoff-and-read-repair",
        &["5aa98bcde86dfcda", "69adb9350f93964f", "8651cf9516104196", "41f6fa9e50ac0374", "9f86f6796486a70a"],
    ),
    (
        "clocks-and-last-write-wins",
        &["93383482fc472d06", "e1e5e01951eb55da", "7d4f22658af3db66", "ed0a45e0004bb0ec", "b626118198dc66fb"],
    ),
    ("lost-updates-and-isolation", &["03709ad2dfdb4319", "091dadc09e9f875f"]),
    ("write-skew-and-deadlock", &["991703f2a7d1d032"]),
    ("two-phase-commit", &["9db69247c33cf3eb", "36a278eb0bb766a0"]),
    ("when-an-entry-is-committed", &["62c206a1666fb0ca", "aa2c2d96160aeac8"]),
    ("finding-what-breaks-it", &["c5dd9e51d7409700"]),
    ("cdn", &["5625b8c1a6742f28"]),
    ("queues", &["7813edd9b60bbad8"]),
    ("outbox", &["72eaaa819c417469"]),
    ("retries-and-metastable-failure", &["31f1db8f1ef136c2", "cc56214c599b3765"]),
    ("rate-limits", &["13a5001948ba083a"]),
    ("counting-exactly-once", &["3e4169c9ce895e61", "d0b78b7df093dbf9"]),
    ("cost", &["20c6e441ad2bdaa5"]),
    ("raft-figure-8", &["81082d82e161f397", "edbc4debaf0a0941"]),
    ("sequential-consistency", &["52996a7e88cd0519", "e1d921f8981583e8"]),
    ("remote-calls", &["9a8c1ffb66fe09fe"]),
    ("causal-consistency", &["7fd95be30b133d0e"]),
    ("distributed-file-systems", &["63b96f0886f052c9"]),
    ("optimistic-concurrency", &["7b9649faaa4fa35c"]),
    ("chain-replication", &["b866b1e3ed5e80ea"]),
    ("broadcast-order", &["168fd0a40e0bb2f4"]),
    ("bully-and-ring", &["e132bb1cecc2fb47"]),
    ("cap-and-pacelc", &["7e810fb2176f2685"]),
    ("consistency-models", &["5b8d97f06649f5db"]),
    ("coordination-services", &["dc6d995f8f78dd64"]),
    ("logging-and-recovery", &["385a529f178f0be2"]),
    ("losing-a-region", &["02b02a2b88d8492a"]),
    ("sagas", &["24d29448601824ee"]),
    ("synchronising-clocks", &["335abc3238788726"]),
    ("vector-clocks-and-counters", &["773c8f32182f92be"]),
    ("managed-or-self-hosted", &["13e83d26805a6f6f"]),
    ("erasing-data", &["5c5e5e57dd2c7fed"]),
];

/// Looks up a bundled lesson by name.
pub fn find(name: &str) -> Option<Bundled> {
    LESSONS.iter().copied().find(|lesson| lesson.name == name)
}

/// Former versions of lessons, oldest first. A lesson's hashes in `EARLIER` belong to its oldest version. A later
/// version that differed only in wording is listed if its submissions did not yet record the hash of what it asks.
const FORMER: [(&str, &str); 30] = [
    ("latency-and-queues", include_str!("former/latency-and-queues.md")),
    ("replication-and-lag", include_str!("former/replication-and-lag.md")),
    ("replication-and-lag", include_str!("former/replication-and-lag-2.md")),
    ("replication-and-lag", include_str!("former/replication-and-lag-3.md")),
    ("failover-and-lost-writes", include_str!("former/failover-and-lost-writes.md")),
    ("failover-and-lost-writes", include_str!("former/failover-and-lost-writes-2.md")),
    ("failover-and-lost-writes", include_str!("former/failover-and-lost-writes-3.md")),
    ("failover-and-lost-writes", include_str!("former/failover-and-lost-writes-4.md")),
    ("split-brain-and-fencing", include_str!("former/split-brain-and-fencing.md")),
    ("split-brain-and-fencing", include_str!("former/split-brain-and-fencing-2.md")),
    ("split-brain-and-fencing", include_str!("former/split-brain-and-fencing-3.md")),
    ("failure-detection", include_str!("former/failure-detection.md")),
    ("hinted-handoff-and-read-repair", include_str!("former/hinted-handoff-and-read-repair.md")),
    ("quorums", include_str!("former/quorums.md")),
    ("quorums", include_str!("former/quorums-2.md")),
    ("locks-and-fencing-tokens", include_str!("former/locks-and-fencing-tokens.md")),
    ("cost", include_str!("former/cost.md")),
    ("finding-what-breaks-it", include_str!("former/finding-what-breaks-it.md")),
    ("finding-what-breaks-it", include_str!("former/finding-what-breaks-it-2.md")),
    ("lamport-clocks", include_str!("former/lamport-clocks.md")),
    ("paxos", include_str!("former/paxos.md")),
    ("clocks-and-last-write-wins", include_str!("former/clocks-and-last-write-wins.md")),
    ("clocks-and-last-write-wins", include_str!("former/clocks-and-last-write-wins-2.md")),
    ("lost-updates-and-isolation", include_str!("former/lost-updates-and-isolation.md")),
    ("lost-updates-and-isolation", include_str!("former/lost-updates-and-isolation-2.md")),
    ("write-skew-and-deadlock", include_str!("former/write-skew-and-deadlock.md")),
    ("write-skew-and-deadlock", include_str!("former/write-skew-and-deadlock-2.md")),
    ("choosing-a-shard-key", include_str!("former/choosing-a-shard-key.md")),
    ("indexes", include_str!("former/indexes.md")),
    ("indexes", include_str!("former/indexes-2.md")),
];

impl Bundled {
    pub fn lesson(&self) -> Result<Lesson, Vec<Mistake>> {
        let earlier =
            EARLIER.iter().find(|(name, _)| *name == self.name).map_or(&[][..], |(_, hashes)| hashes);
        let former = FORMER.iter().filter(|(name, _)| *name == self.name).map(|(_, text)| *text);
        let mut texts = former.chain([self.text]);
        let mut previous = texts.next().unwrap_or(self.text);
        let mut lesson = Lesson { earlier, ..Lesson::parse(previous)? };
        for text in texts {
            let former = Box::new(as_it_was_graded(lesson, previous));
            lesson = Lesson { former: Some(former), ..Lesson::parse(text)? };
            previous = text;
        }
        Ok(lesson)
    }
}

/// Makes an old version of a lesson grade as it used to, by disabling the fault search's newer pass over all
/// single faults. Submissions identify the text by its hash, so the option cannot be added to the text.
fn as_it_was_graded(mut former: Lesson, text: &str) -> Lesson {
    if !text.contains("single_faults") {
        for block in &mut former.blocks {
            if let Block::Task(Task { survives: Some(attack), .. }) = block {
                attack.single_faults = false;
            }
        }
    }
    former
}
