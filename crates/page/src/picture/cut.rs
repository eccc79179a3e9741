//! A network partition in one picture.

use faultline_engine::fault::GROUP_NONE;
use faultline_picture::{Cards, CutMarks};

#[derive(Clone, PartialEq, Debug)]
pub struct Cut {
    pub marks: CutMarks,
    /// The side of the partition that each node is on.
    groups: Vec<u8>,
}

impl Cut {
    pub fn new(picture: &Cards, groups: &[u8], one_way: bool) -> Cut {
        Cut { marks: picture.cut(groups, one_way), groups: groups.to_vec() }
    }

    /// Returns whether two nodes are on different sides of the partition. A path within one side may still
    /// cross the drawn line.
    pub fn parts(&self, (one, other): (u16, u16)) -> bool {
        let side = |node: u16| self.groups.get(usize::from(node)).filter(|side| **side != GROUP_NONE);
        side(one).zip(side(other)).is_some_and(|(one, other)| one != other)
    }
}
