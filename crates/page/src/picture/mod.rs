//! The picture of one design: the SVG layer that draws its [cards](faultline_picture::Cards) ([`view`]), and
//! the [`viewport`] that pans and zooms it.

mod card_mark;
mod curve;
mod cut;
mod layers;
mod node_words;
mod stroke;
mod view;
mod viewport;
mod wire_marks;

pub use curve::{Curve, Point};
pub use cut::Cut;
pub use view::Picture;
pub use viewport::{Viewport, point_in};
