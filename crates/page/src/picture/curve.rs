//! Points, and the curves that messages travel on.

use faultline_board::layout::Pair;
use faultline_board::routes;
use std::rc::Rc;

/// A point of a picture, in CSS pixels from its upper left corner.
#[derive(Clone, Copy, PartialEq, Debug, Default)]
pub struct Point {
    pub x: f32,
    pub y: f32,
}

impl From<Pair> for Point {
    fn from((x, y): Pair) -> Point {
        Point { x, y }
    }
}

impl From<Point> for Pair {
    fn from(point: Point) -> Pair {
        (point.x, point.y)
    }
}

impl Point {
    pub fn new(x: f32, y: f32) -> Point {
        Point { x, y }
    }

    pub fn plus(self, dx: f32, dy: f32) -> Point {
        Point::new(self.x + dx, self.y + dy)
    }

    pub fn distance(self, other: Point) -> f32 {
        (self.x - other.x).hypot(self.y - other.y)
    }

    pub fn between(self, other: Point, share: f32) -> Point {
        Point::new(self.x + (other.x - self.x) * share, self.y + (other.y - self.y) * share)
    }

    /// Returns the unit vector towards another point, or to the right if the points coincide.
    pub fn towards(self, other: Point) -> Point {
        let length = self.distance(other);
        if length < 0.01 {
            return Point::new(1.0, 0.0);
        }
        Point::new((other.x - self.x) / length, (other.y - self.y) / length)
    }
}

/// A polyline whose points are close enough together to look smooth.
#[derive(Clone, PartialEq, Debug)]
pub struct Curve(Rc<[Pair]>);

impl Curve {
    pub fn through(points: impl IntoIterator<Item = Pair>) -> Curve {
        Curve(points.into_iter().collect())
    }

    /// Returns the point at a fraction of the curve's length, from 0 to 1.
    pub fn at(&self, share: f32) -> Point {
        routes::point_on(&self.0, share).into()
    }

    /// Returns the curve shifted `by` pixels to its right, so that opposite directions do not overlap.
    pub fn beside(&self, by: f32) -> Curve {
        let forward = self.at(0.0).towards(self.at(1.0));
        Curve::through(self.0.iter().map(|(x, y)| (x - forward.y * by, y + forward.x * by)))
    }

    pub fn length(&self) -> f32 {
        routes::length(&self.0)
    }

    /// Returns the curve as SVG path data.
    pub fn path(&self) -> String {
        faultline_picture::marks::polyline(&self.0)
    }
}

/// Returns the sine and cosine, using the simulation's `f64` functions so that no second pair is downloaded.
pub fn sine_and_cosine(angle: f32) -> (f32, f32) {
    (libm::sin(f64::from(angle)) as f32, libm::cos(f64::from(angle)) as f32)
}
