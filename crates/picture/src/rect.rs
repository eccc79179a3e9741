//! Rectangles, in pixels from the upper left corner of a picture.

use faultline_board::layout::Pair;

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

    /// Zero for a point inside.
    pub fn distance(&self, (x, y): Pair) -> f32 {
        let outside = |at: f32, from: f32, to: f32| (from - at).max(at - to).max(0.0);
        let (across, down) = (outside(x, self.x, self.right()), outside(y, self.y, self.bottom()));
        (across * across + down * down).sqrt()
    }
}
