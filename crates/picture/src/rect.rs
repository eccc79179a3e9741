//! Rectangles, in pixels from the upper left corner of a picture.

use faultline_board::layout::{Pair, Placed};

#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub struct Rect {
    pub x: f32,
    pub y: f32,
    pub width: f32,
    pub height: f32,
}

impl Rect {
    pub fn right(&self) -> f32 {
        self.x + self.width
    }

    pub fn bottom(&self) -> f32 {
        self.y + self.height
    }

    pub fn centre(&self) -> Pair {
        (self.x + self.width / 2.0, self.y + self.height / 2.0)
    }

    pub fn overlaps(&self, other: Rect) -> bool {
        self.x < other.right() && other.x < self.right() && self.y < other.bottom() && other.y < self.bottom()
    }

    pub fn grown(self, by: f32) -> Rect {
        Rect { x: self.x - by, y: self.y - by, width: self.width + 2.0 * by, height: self.height + 2.0 * by }
    }

    pub(crate) fn moved(self, (x, y): Pair) -> Rect {
        Rect { x: self.x + x, y: self.y + y, ..self }
    }

    pub(crate) fn joined(self, other: Rect) -> Rect {
        let (x, y) = (self.x.min(other.x), self.y.min(other.y));
        Rect {
            x,
            y,
            width: self.right().max(other.right()) - x,
            height: self.bottom().max(other.bottom()) - y,
        }
    }

    /// Returns the distance from a point to the rectangle's farthest corner.
    pub(crate) fn farthest(&self, (x, y): Pair) -> f32 {
        let (across, down) = ((x - self.x).max(self.right() - x), (y - self.y).max(self.bottom() - y));
        (across * across + down * down).sqrt()
    }

    /// Returns the distance from a point to the rectangle, which is zero for a point inside.
    pub fn distance(&self, (x, y): Pair) -> f32 {
        let outside = |at: f32, from: f32, to: f32| (from - at).max(at - to).max(0.0);
        let (across, down) = (outside(x, self.x, self.right()), outside(y, self.y, self.bottom()));
        (across * across + down * down).sqrt()
    }
}

impl From<Placed> for Rect {
    fn from(Placed { at, size: (width, height) }: Placed) -> Rect {
        Rect { x: at.0 - width / 2.0, y: at.1 - height / 2.0, width, height }
    }
}

impl From<Rect> for Placed {
    fn from(rect: Rect) -> Placed {
        Placed { at: rect.centre(), size: (rect.width, rect.height) }
    }
}
