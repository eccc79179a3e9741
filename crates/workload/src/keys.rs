//! The keys of a run: their names, and what the clusters derive from the names.

use super::operation::KeyId;
use super::sums::{SumTable, subject_of};
use faultline_engine::order::places_by;
use faultline_engine::random::mix;
use std::iter::repeat_n;
use std::rc::Rc;

/// All keys of a run, shared by everything in it.
///
/// Generated keys are named by a letter and a number (`K00042`), the letter
/// scattered by a hash, so that popularity and shard are unrelated. Recorded
/// keys have the names of the recording.
#[derive(Clone)]
pub struct KeySpace {
    names: Names,
    /// The names of the last keys, which only a script uses.
    scripted: Rc<[String]>,
    /// The rows of sums, which come after those.
    sums: Rc<[SumTable]>,
    /// By key: the value of its shard key, which places it as its name would. Empty if no key has one.
    shard_values: Rc<[Option<u32>]>,
    /// By key: the beginning of its name, by which it is ordered.
    prefixes: Rc<[u64]>,
    tokens: Rc<[i64]>,
    /// All keys in the order of their names, and the place of each in it.
    order: Rc<[KeyId]>,
    ranks: Rc<[u32]>,
}

#[derive(Clone)]
enum Names {
    Generated,
    Recorded(Rc<[String]>),
    Grouped(Rc<[Group]>),
}

/// Rows that stand together: in one shard, in one partition of a ring, one after the other.
#[derive(Clone, Debug)]
pub struct Group {
    pub name: String,
    pub first: KeyId,
    pub rows: u32,
}

impl KeySpace {
    /// `count` keys with generated names.
    pub fn generated(count: u32) -> KeySpace {
        KeySpace::new(Names::Generated, count as usize)
    }

    /// Keys as a recording names them.
    pub fn recorded(names: Vec<String>) -> KeySpace {
        let count = names.len();
        KeySpace::new(Names::Recorded(names.into()), count)
    }

    /// The rows of several tables, group by group: name and rows of each.
    pub fn grouped(groups: impl Iterator<Item = (String, u32)>) -> KeySpace {
        let mut next = 0;
        let place = |(name, rows): (String, u32)| {
            let first = next;
            next += rows;
            Group { name, first, rows }
        };
        let groups: Rc<[Group]> = groups.map(place).collect();
        KeySpace::new(Names::Grouped(groups), next as usize)
    }

    /// The same keys, and after them more with these names.
    pub fn with_scripted(&self, scripted: Vec<String>) -> KeySpace {
        KeySpace::of(self.names.clone(), self.drawn(), scripted, Rc::clone(&self.shard_values))
    }

    /// The same keys, where those with the same value of a shard key stand together. Grouped keys stay in their groups.
    pub fn with_shard_key(&self, value_of: impl FnMut(KeyId) -> Option<u32>) -> KeySpace {
        let values = (0..self.drawn() as KeyId).map(value_of).collect();
        KeySpace::of(self.names.clone(), self.drawn(), self.scripted.to_vec(), values)
    }

    /// The same keys, and after them the rows of these tables.
    pub fn with_sums(&self, sums: &[SumTable]) -> KeySpace {
        let (mut prefixes, mut tokens) = (self.prefixes.to_vec(), self.tokens.to_vec());
        for table in sums {
            let rows = table.rows_per_subject() as usize;
            prefixes.extend(self.prefixes.iter().flat_map(|prefix| repeat_n(*prefix, rows)));
            tokens.extend(self.tokens.iter().flat_map(|token| repeat_n(*token, rows)));
        }
        let (order, ranks) = ranked(&prefixes);
        let (prefixes, tokens, order, ranks) = (prefixes.into(), tokens.into(), order.into(), ranks.into());
        KeySpace { sums: sums.into(), prefixes, tokens, order, ranks, ..self.clone() }
    }

    /// The tables of sums among its keys.
    pub fn sums(&self) -> &[SumTable] {
        &self.sums
    }

    /// The number of keys that are no sums.
    pub fn subjects(&self) -> usize {
        self.sums.first().map_or(self.len(), |table| table.first as usize)
    }

    fn new(names: Names, count: usize) -> KeySpace {
        KeySpace::of(names, count, Vec::new(), Rc::default())
    }

    fn of(names: Names, count: usize, scripted: Vec<String>, shard_values: Rc<[Option<u32>]>) -> KeySpace {
        let mut prefixes = Vec::with_capacity(count);
        let mut tokens = Vec::with_capacity(count);
        let mut stand = |name: &[u8], rows: usize| {
            prefixes.extend(repeat_n(prefix_of(name), rows));
            tokens.extend(repeat_n(token_of(name), rows));
        };
        match &names {
            Names::Grouped(groups) => {
                groups.iter().for_each(|group| stand(group.name.as_bytes(), group.rows as usize))
            }
            Names::Generated if shard_values.is_empty() => {
                (0..count as u32).for_each(|key| stand(generated_name(key, &mut [0; _]), 1))
            }
            names => {
                (0..count as u32).for_each(|key| stand(placing_name(names, &shard_values, key).as_bytes(), 1))
            }
        }
        scripted.iter().for_each(|name| stand(name.as_bytes(), 1));
        let (order, ranks) = ranked(&prefixes);
        KeySpace {
            names,
            scripted: scripted.into(),
            sums: Rc::default(),
            shard_values,
            prefixes: prefixes.into(),
            tokens: tokens.into(),
            order: order.into(),
            ranks: ranks.into(),
        }
    }

    /// The same keys, where so many neighbours in the order of their names form one partition and have
    /// the token of its first key.
    pub fn in_partitions(&self, rows: u32) -> KeySpace {
        if rows == 1 {
            return self.clone();
        }
        let first = |rank: &u32| self.order[(rank / rows * rows) as usize];
        let rank = |key: KeyId| self.rank(subject_of(&self.sums, key).unwrap_or(key));
        let tokens = (0..self.len() as KeyId).map(|key| self.token(first(&rank(key)))).collect();
        KeySpace { tokens, ..self.clone() }
    }

    pub fn len(&self) -> usize {
        self.prefixes.len()
    }

    pub fn is_empty(&self) -> bool {
        self.prefixes.is_empty()
    }

    /// How many keys traffic draws from: all but those of a script.
    pub fn drawn(&self) -> usize {
        self.subjects() - self.scripted.len()
    }

    pub fn name(&self, key: KeyId) -> String {
        if let Some(subject) = subject_of(&self.sums, key) {
            return format!("{}/sums", self.name(subject));
        }
        match (key as usize).checked_sub(self.drawn()) {
            Some(index) => self.scripted[index].clone(),
            None => name_of(&self.names, key),
        }
    }

    /// The name by which a drawn key is placed: that of its shard key's value, or else its own.
    pub fn placing_name(&self, key: KeyId) -> String {
        placing_name(&self.names, &self.shard_values, key)
    }

    /// The key with this name.
    pub fn find(&self, name: &str) -> Option<KeyId> {
        let drawn = match &self.names {
            Names::Generated => name.get(1..).and_then(|digits| digits.parse().ok()),
            Names::Recorded(names) => names.iter().position(|known| known == name),
            Names::Grouped(_) => None,
        };
        let drawn = drawn.filter(|key| *key < self.drawn() && self.name(*key as KeyId) == name);
        let scripted = || Some(self.drawn() + self.scripted.iter().position(|known| known == name)?);
        drawn.or_else(scripted).map(|key| key as KeyId)
    }

    /// The beginning of its name as a number: four characters from its first letter on, in capitals.
    #[inline]
    pub fn name_point(&self, key: KeyId) -> u32 {
        (self.prefixes[key as usize] >> 32) as u32
    }

    /// A hash of its name, spread over all numbers.
    #[inline]
    pub fn hash_point(&self, key: KeyId) -> u32 {
        (self.tokens[key as usize] as u64 >> 32) as u32
    }

    /// A hash of the row's own key, for caches, which know no shard key.
    #[inline]
    pub fn row_point(&self, key: KeyId) -> u32 {
        if self.shard_values.is_empty() {
            return self.hash_point(key);
        }
        (mix(subject_of(&self.sums, key).unwrap_or(key).into()) >> 32) as u32
    }

    /// The key's place on a token ring.
    #[inline]
    pub fn token(&self, key: KeyId) -> i64 {
        self.tokens[key as usize]
    }

    /// All keys in the order of their names.
    pub fn order(&self) -> &[KeyId] {
        &self.order
    }

    /// The key's place in that order.
    #[inline]
    pub fn rank(&self, key: KeyId) -> u32 {
        self.ranks[key as usize]
    }
}

fn placing_name(names: &Names, shard_values: &[Option<u32>], key: KeyId) -> String {
    match shard_values.get(key as usize) {
        Some(Some(value)) => name_of(&Names::Generated, *value),
        _ => name_of(names, key),
    }
}

fn name_of(names: &Names, key: KeyId) -> String {
    match names {
        Names::Generated => generated_name(key, &mut [0; _]).iter().copied().map(char::from).collect(),
        Names::Recorded(names) => names[key as usize].clone(),
        Names::Grouped(groups) => {
            let group = &groups[groups.partition_point(|group| group.first <= key) - 1];
            format!("{}.{}", group.name, key - group.first)
        }
    }
}

/// A letter and at least five digits. Every run names all its keys, for which `format!` is slow.
fn generated_name(key: KeyId, room: &mut [u8; 11]) -> &[u8] {
    let (name, mut left) = (&mut room[..key.max(10_000).ilog10() as usize + 2], key);
    for digit in name.iter_mut().rev() {
        (*digit, left) = (b'0' + (left % 10) as u8, left / 10);
    }
    name[0] = b'A' + (mix(u64::from(key)) % 26) as u8;
    name
}

/// All keys in the order of their prefixes, and the place of each key in that order.
fn ranked(prefixes: &[u64]) -> (Vec<KeyId>, Vec<u32>) {
    let order = ordered(prefixes);
    let mut ranks = vec![0; prefixes.len()];
    for (rank, key) in order.iter().enumerate() {
        ranks[*key as usize] = rank as u32;
    }
    (order, ranks)
}

/// All keys in the order of their prefixes. Under one letter, generated keys are mostly in order already.
fn ordered(prefixes: &[u64]) -> Vec<KeyId> {
    let mut by_letter: [Vec<KeyId>; 26] = Default::default();
    for (key, prefix) in (0..).zip(prefixes) {
        by_letter[usize::from(prefix.to_be_bytes()[0] - b'A')].push(key);
    }
    let mut order = Vec::with_capacity(prefixes.len());
    for keys in &by_letter {
        let places = places_by(keys.len(), |place| prefixes[keys[place] as usize]);
        order.extend(places.iter().map(|place| keys[*place as usize]));
    }
    order
}

/// Eight characters of a name from its first ASCII letter on, in capitals, padded with zeros;
/// a name without a letter stands under A.
fn prefix_of(bytes: &[u8]) -> u64 {
    let start = bytes.iter().position(u8::is_ascii_alphabetic);
    let from_letter = start.map_or(&b"A"[..], |start| &bytes[start..]);
    let mut prefix = [0; 8];
    for (place, byte) in prefix.iter_mut().zip(from_letter) {
        *place = byte.to_ascii_uppercase();
    }
    u64::from_be_bytes(prefix)
}

/// Murmur3 (x64, 128 bits, seed 0; Appleby 2008), its first 64 bits as a signed
/// number, as Cassandra's `Murmur3Partitioner` takes them. Cassandra's own
/// implementation sign-extends bytes above 127, which ASCII names never have.
pub fn token_of(name: &[u8]) -> i64 {
    fastmurmur3::murmur3_x64_128(name, 0) as u64 as i64
}
